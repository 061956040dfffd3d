//go:build unix

package testnet

import "syscall"

// errPortTaken is how the system says that another program listens on a port.
const errPortTaken = syscall.EADDRINUSE
