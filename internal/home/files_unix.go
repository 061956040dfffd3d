//go:build unix

package home

import (
	"errors"
	"os"
	"path/filepath"
)

// replace renames a file durably, overwriting the target.
func replace(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return syncDir(filepath.Dir(to))
}

// renameNew is like replace, but fails if the target exists. The caller must remove the old name.
func renameNew(from, to string) error {
	// A link fails where a rename would overwrite.
	if err := os.Link(from, to); err != nil {
		return err
	}
	return syncDir(filepath.Dir(to))
}

// syncDir makes a directory's entries durable, which syncing a file does not.
func syncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// retryWhileBusy calls do once. On Unix it does not matter whether another process has the file open.
func retryWhileBusy(do func() error) error { return do() }

// holderPath returns the file that records a lock's holder. On Unix it is the lock file itself.
func holderPath(lock string) string { return lock }

// keptMode returns the mode for rewriting a file.
func keptMode(info os.FileInfo) os.FileMode { return info.Mode().Perm() }
