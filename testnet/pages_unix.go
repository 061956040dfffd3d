//go:build unix

package testnet

import "syscall"

// errPortTaken is the system's error for a port that is in use.
const errPortTaken = syscall.EADDRINUSE
