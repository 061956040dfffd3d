//go:build unix

package webhook

import (
	"os/exec"
	"syscall"
)

// runApart runs a command in a session of its own: an interrupt of this terminal is not for it, and
// its children are killed with it.
func runIsolated(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd.Run()
}
