package testnet

import "golang.org/x/sys/windows"

// errPortTaken is the system's error for a port that is in use.
const errPortTaken = windows.WSAEADDRINUSE
