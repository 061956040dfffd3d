package home

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/allegro-p2p/allegro/internal/private"
)

// What root makes in the home of another user is given to that user, whose peer could not open
// it otherwise: the next start would fail, and each one after it.

// Own gives a file that this process has made for the home to whom the home belongs.
func (h *Home) Own(path string) error { return give(path, h.dir) }

// Inherit gives a file or folder that this process has made to whom the folder belongs that it is
// in: what belongs to homes, but is beside them.
func Inherit(path string) error { return give(path, filepath.Dir(path)) }

// InheritAll is [Inherit] for all that is in a folder.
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

// MakeFolder makes a folder for its owner alone, and those above it that are missing. They
// belong to whom the one belongs that they are in.
func MakeFolder(dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	var missing []string
	above := dir
	for ; ; above = filepath.Dir(above) {
		if _, err := os.Stat(above); !errors.Is(err, fs.ErrNotExist) {
			break // what else is wrong is told when the folder is made
		}
		missing = append(missing, above)
	}
	if err := private.MkdirAll(dir); err != nil {
		return err
	}
	for _, made := range missing {
		if err := give(made, above); err != nil {
			return err
		}
	}
	return nil
}
