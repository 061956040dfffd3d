package bench

import (
	"io/fs"
	"time"

	"golang.org/x/sys/windows"
)

// processTime returns the CPU time that this process has used.
func processTime() time.Duration {
	var began, ended, kernel, own, zero windows.Filetime
	// It fails only for an invalid argument.
	_ = windows.GetProcessTimes(windows.CurrentProcess(), &began, &ended, &kernel, &own)
	return time.Duration(kernel.Nanoseconds() + own.Nanoseconds() - 2*zero.Nanoseconds()) // Nanoseconds counts from 1970
}

// diskUsage returns a file's size, because the store does not preallocate space on Windows.
func diskUsage(info fs.FileInfo) int64 { return info.Size() }
