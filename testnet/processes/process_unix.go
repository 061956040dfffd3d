//go:build unix

package processes

import (
	"os/exec"
	"syscall"
)

// startApart starts a command in a session of its own: an interrupt of this terminal is not for it.
func startDetached(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd.Start()
}

// kill sends a signal to a process.
func kill(pid int, signal syscall.Signal) error { return syscall.Kill(pid, signal) }
