package home

import (
	"errors"
	"io"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// ownedFS is a file system that assigns each new file to the home's owner. See [Home.Own].
type ownedFS struct {
	vfs.FS
	own func(path string) error
}

// Unwrap implements [vfs.FS].
func (f ownedFS) Unwrap() vfs.FS { return f.FS }

// Create implements [vfs.FS].
func (f ownedFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := f.FS.Create(name, category)
	return chownOpened(f, name, file, err)
}

// OpenReadWrite implements [vfs.FS].
func (f ownedFS) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	file, err := f.FS.OpenReadWrite(name, category, opts...)
	return chownOpened(f, name, file, err)
}

// Lock implements [vfs.FS].
func (f ownedFS) Lock(name string) (io.Closer, error) {
	lock, err := f.FS.Lock(name)
	return chownOpened(f, name, lock, err)
}

// MkdirAll implements [vfs.FS]. Only dir needs a new owner, because the store creates one level at a time.
func (f ownedFS) MkdirAll(dir string, mode os.FileMode) error {
	if err := f.FS.MkdirAll(dir, mode); err != nil {
		return err
	}
	return f.own(dir)
}

// chownOpened assigns an opened file to the home's owner, and closes the file if that fails.
func chownOpened[T io.Closer](f ownedFS, name string, opened T, err error) (T, error) {
	if err != nil {
		return opened, err
	}
	if err := f.own(name); err != nil {
		var none T
		return none, errors.Join(err, opened.Close())
	}
	return opened, nil
}
