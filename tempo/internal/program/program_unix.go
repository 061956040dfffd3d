//go:build unix

package program

import (
	"os/exec"
	"syscall"
)

// startInSession starts a command in a session of its own: an interrupt of this terminal is not for it, and a
// script that a package manager puts in front of the program is ended together with it.
func startInSession(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	return cmd.Start()
}
