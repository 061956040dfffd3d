//go:build unix

package program

import (
	"os/exec"
	"syscall"
)

// startInSession starts a command in a new session. It therefore does not receive this terminal's interrupts, and
// cancellation stops both the program and any wrapper script of a package manager.
func startInSession(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	return cmd.Start()
}
