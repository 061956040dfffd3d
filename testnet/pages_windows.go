package testnet

import "golang.org/x/sys/windows"

// errPortTaken is how the system says that another program listens on a port.
const errPortTaken = windows.WSAEADDRINUSE
