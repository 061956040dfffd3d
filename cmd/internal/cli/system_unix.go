//go:build unix

package cli

import "syscall"

// machineFaults are failures of the disk or shortages of resources. They may be temporary, so restarting a peer can
// help.
var machineFaults = []error{
	syscall.ENOSPC, syscall.EDQUOT, syscall.EIO, syscall.EROFS, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.EAGAIN,
}

// NeedsUnix returns an error on Windows, naming the unsupported feature.
func NeedsUnix(string) error { return nil }

// EnableColours enables escape sequences on a terminal, and reports whether it supports them.
func EnableColours(int) bool { return true }
