//go:build unix

package bench

import (
	"io/fs"
	"syscall"
	"time"
)

// processTime returns the CPU time that this process has used.
func processTime() time.Duration {
	var usage syscall.Rusage
	// It fails only for an invalid argument.
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// diskUsage returns the disk space that a file occupies, in bytes.
func diskUsage(info fs.FileInfo) int64 {
	const blockSize = 512 // of st_blocks
	return info.Sys().(*syscall.Stat_t).Blocks * blockSize
}
