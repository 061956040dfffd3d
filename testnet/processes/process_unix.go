//go:build unix

package processes

import (
	"os/exec"
	"syscall"
)

// startDetached starts a command in its own session, so that an interrupt from this terminal does not reach it.
func startDetached(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd.Start()
}

func kill(pid int, signal syscall.Signal) error { return syscall.Kill(pid, signal) }
