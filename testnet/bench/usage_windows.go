package bench

import (
	"io/fs"
	"time"

	"golang.org/x/sys/windows"
)

// processTime is the CPU time that this process has used.
func processTime() time.Duration {
	var began, ended, kernel, own, zero windows.Filetime
	// It fails for a wrong argument alone.
	_ = windows.GetProcessTimes(windows.CurrentProcess(), &began, &ended, &kernel, &own)
	return time.Duration(kernel.Nanoseconds() + own.Nanoseconds() - 2*zero.Nanoseconds()) // which count from 1970
}

// roomOf is how much of the disk a file takes, in bytes. The store reserves no room ahead on Windows.
func roomOf(info fs.FileInfo) int64 { return info.Size() }
