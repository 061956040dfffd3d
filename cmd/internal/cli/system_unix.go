//go:build unix

package cli

import "syscall"

// machineFaults are what a disk or a busy machine does: it may be over when a peer is started
// again.
var machineFaults = []error{
	syscall.ENOSPC, syscall.EDQUOT, syscall.EIO, syscall.EROFS, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.EAGAIN,
}

// NeedsUnix refuses what Windows cannot do.
func NeedsUnix(string) error { return nil }

// EnableColours makes a terminal follow escape sequences, and reports whether it does.
func EnableColours(int) bool { return true }
