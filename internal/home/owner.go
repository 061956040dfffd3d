package home

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/allegro-p2p/allegro/internal/private"
)

// When root creates a file in another user's home, the file is assigned to that user. Otherwise the user's peer could
// not open it and would fail on every start.

// Own assigns a file that this process has created to the home's owner.
func (h *Home) Own(path string) error { return chownLike(path, h.dir) }

// Inherit assigns a new file or directory to the owner of its parent. It is for files that are stored next to homes.
func Inherit(path string) error { return chownLike(path, filepath.Dir(path)) }

// InheritAll applies [Inherit] to everything below dir.
func InheritAll(dir string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || path == dir {
			return err
		}
		return Inherit(path)
	})
}

// MakeFolder creates a private directory and any missing parents. They are assigned to the owner of the nearest
// existing parent.
func MakeFolder(dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	var missing []string
	above := dir
	for ; ; above = filepath.Dir(above) {
		if _, err := os.Stat(above); !errors.Is(err, fs.ErrNotExist) {
			break // MkdirAll reports any other error
		}
		missing = append(missing, above)
	}
	if err := private.MkdirAll(dir); err != nil {
		return err
	}
	for _, made := range missing {
		if err := chownLike(made, above); err != nil {
			return err
		}
	}
	return nil
}
