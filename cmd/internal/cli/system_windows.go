package cli

import "golang.org/x/sys/windows"

// machineFaults are failures of the disk or shortages of resources. They may be temporary, so restarting a peer can
// help.
var machineFaults = []error{
	windows.ERROR_DISK_FULL, windows.ERROR_HANDLE_DISK_FULL, windows.ERROR_DISK_QUOTA_EXCEEDED, windows.ERROR_IO_DEVICE, windows.ERROR_CRC,
	windows.ERROR_WRITE_PROTECT, windows.ERROR_TOO_MANY_OPEN_FILES, windows.ERROR_NOT_ENOUGH_MEMORY, windows.ERROR_OUTOFMEMORY,
	windows.ERROR_NO_SYSTEM_RESOURCES, windows.ERROR_SHARING_VIOLATION,
}

// NeedsUnix returns an error on Windows, naming the unsupported feature.
func NeedsUnix(what string) error {
	return Usagef("%s requires Unix signals to stop the processes that it starts: run it on Linux, on macOS or in WSL", what)
}

// EnableColours enables escape sequences on a terminal, and reports whether it supports them.
func EnableColours(fd int) bool {
	var mode uint32
	console := windows.Handle(fd)
	return windows.GetConsoleMode(console, &mode) == nil && windows.SetConsoleMode(console, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) == nil
}
