//go:build unix

package bench

import (
	"io/fs"
	"syscall"
	"time"
)

// processTime is the CPU time that this process has used.
func processTime() time.Duration {
	var usage syscall.Rusage
	// It fails for a wrong argument alone.
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// roomOf is how much of the disk a file takes, in bytes.
func diskUsage(info fs.FileInfo) int64 {
	const blockSize = 512 // of st_blocks
	return info.Sys().(*syscall.Stat_t).Blocks * blockSize
}
