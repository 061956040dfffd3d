//go:build unix

package main

import "syscall"

// machineFaults are what a disk or a busy machine does: it may be over when a peer is started
// again.
var machineFaults = []error{
	syscall.ENOSPC, syscall.EDQUOT, syscall.EIO, syscall.EROFS, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.EAGAIN,
}

// needsUnix refuses what Windows cannot do.
func needsUnix(string) error { return nil }

// enableColours makes a terminal follow escape sequences, and reports whether it does.
func enableColours(int) bool { return true }
