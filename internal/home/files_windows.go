package home

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/windows"
)

// replace renames a file durably, overwriting the target.
func replace(from, to string) error { return move(from, to, windows.MOVEFILE_REPLACE_EXISTING) }

// renameNew is like replace, but fails if the target exists.
func renameNew(from, to string) error { return move(from, to, 0) }

// move renames a file with write-through, the equivalent of syncing the directory on Unix.
func move(from, to string, flags uint32) error {
	source, errFrom := windows.UTF16PtrFromString(from)
	target, errTo := windows.UTF16PtrFromString(to)
	err := errors.Join(errFrom, errTo)
	if err == nil {
		err = retryWhileBusy(func() error { return windows.MoveFileEx(source, target, flags|windows.MOVEFILE_WRITE_THROUGH) })
	}
	if err != nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
	}
	return nil
}

// Attempts and pause for a file that another process has open.
const (
	busyTries = 200
	busyPause = 10 * time.Millisecond
)

// retryWhileBusy retries a file operation while another process, such as a command or a virus scanner, has the file
// open. Windows rejects the operation during that time and offers no way to wait.
func retryWhileBusy(do func() error) error {
	for range busyTries {
		if err := do(); !errors.Is(err, windows.ERROR_SHARING_VIOLATION) && !errors.Is(err, windows.ERROR_ACCESS_DENIED) {
			return err
		}
		time.Sleep(busyPause)
	}
	return do()
}

// holderPath returns the file that records a lock's holder. It is a separate file because Windows does not allow
// reading a locked file.
func holderPath(lock string) string { return lock + ".holder" }

// keptMode returns the mode for rewriting a file. It is always private, because the mode that Windows reports says
// nothing about other users.
func keptMode(os.FileInfo) os.FileMode { return 0o600 }
