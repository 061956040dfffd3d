//go:build unix

package private

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/allegro-p2p/allegro/internal/shell"
)

// Exposure describes how other users can access a path, as a phrase to print after the path. It returns "" if they
// cannot.
func Exposure(path string, mode fs.FileMode) (string, error) {
	if mode.Perm()&0o077 == 0 || mode.Perm()&0o007 == 0 && inOwnVolume(path) {
		return "", nil
	}
	return fmt.Sprintf("has mode %04o", mode.Perm()), nil
}

// inOwnVolume reports whether a path is in a setgid directory, and both belong to one of this process's groups. Kubernetes
// gives a pod its volumes and secrets in that way (fsGroup), and restores the group's access at each start.
func inOwnVolume(path string) bool {
	var file, dir syscall.Stat_t
	groups, err := os.Getgroups()
	if errors.Join(err, syscall.Stat(path, &file), syscall.Stat(filepath.Dir(path), &dir)) != nil {
		return false
	}
	return dir.Mode&syscall.S_ISGID != 0 && dir.Gid == file.Gid && slices.Contains(append(groups, os.Getegid()), int(file.Gid))
}

// Remedy returns the shell command that makes a file or directory private.
func Remedy(path string, folder bool) string {
	if folder {
		return "chmod 700 " + shell.Word(path)
	}
	return "chmod 600 " + shell.Word(path)
}

// CreateTemp creates a private file whose name begins with prefix.
func CreateTemp(dir, prefix string) (*os.File, error) { return os.CreateTemp(dir, prefix) }

// Mkdir creates a private directory. The error wraps [fs.ErrExist] if the path exists.
func Mkdir(dir string) error { return os.Mkdir(dir, 0o700) }

// MkdirAll creates a private directory and any missing parents.
func MkdirAll(dir string) error { return os.MkdirAll(dir, 0o700) }

// Adopt prepares an empty directory for private files. It does nothing on Unix, where files do not inherit permissions.
func Adopt(string) error { return nil }
