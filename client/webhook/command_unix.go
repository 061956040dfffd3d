//go:build unix

package webhook

import (
	"os/exec"
	"syscall"
)

// runIsolated runs a command in its own session, so that it does not receive the terminal's interrupts and its children
// can be killed with it.
func runIsolated(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd.Run()
}
