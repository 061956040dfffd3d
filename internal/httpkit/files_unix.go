//go:build unix

package httpkit

import "syscall"

// maxFiles returns the number of files and sockets that the process may open.
func maxFiles() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 1_024 // the lowest common limit
	}
	return int(min(limit.Cur, 1<<30))
}
