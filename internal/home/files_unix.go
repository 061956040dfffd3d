//go:build unix

package home

import (
	"errors"
	"os"
	"path/filepath"
)

// replace puts a file in the place of another one, so that it survives a crash.
func replace(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return syncDir(filepath.Dir(to))
}

// putNew is replace for a place that must be free. The file may keep its old name too.
func putNew(from, to string) error {
	// A link fails where a rename would overwrite.
	if err := os.Link(from, to); err != nil {
		return err
	}
	return syncDir(filepath.Dir(to))
}

// syncDir makes the names in a folder survive a crash: syncing a file does not.
func syncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// whenFree does something to a file that others may have open, which is no obstacle on Unix.
func whenFree(do func() error) error { return do() }

// holderPath is the file that says who has a lock: the lock itself.
func holderPath(lock string) string { return lock }

// keptMode is the mode with which a file is written again: its own.
func keptMode(info os.FileInfo) os.FileMode { return info.Mode().Perm() }
