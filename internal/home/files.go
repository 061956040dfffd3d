package home

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/allegro-p2p/allegro/internal/private"
)

// WriteFile writes a file atomically and durably. It follows symbolic links and replaces their target. A special file,
// such as a device or pipe, is written in place. An existing file keeps its owner.
func WriteFile(path string, data []byte, mode fs.FileMode) error {
	return write(path, data, mode, path)
}

// write is like WriteFile, but assigns the file to the owner of ownerRef. The target of a symbolic link keeps its
// owner.
func write(path string, data []byte, mode fs.FileMode, ownerRef string) error {
	at, replaced, err := resolveLinks(path)
	if at != path {
		ownerRef = at
	}
	switch {
	case err != nil:
	case replaced:
		err = writeAtomic(at, data, mode, ownerRef, replace)
	default:
		err = writeSpecial(at, data)
	}
	if err != nil {
		return fmt.Errorf("writing %s: %w", path, err)
	}
	return nil
}

// maxLinks limits the length of a chain of symbolic links.
const maxLinks = 40

// resolveLinks follows symbolic links to a path that may not exist yet, and reports whether a rename can replace it.
func resolveLinks(path string) (at string, replaced bool, err error) {
	for range maxLinks {
		info, err := os.Lstat(path)
		if errors.Is(err, fs.ErrNotExist) {
			return path, true, nil
		}
		if err != nil || info.Mode()&fs.ModeSymlink == 0 {
			return path, err == nil && (info.Mode().IsRegular() || info.IsDir()), err // for a directory, let the rename fail
		}
		to, err := os.Readlink(path)
		if err != nil {
			return path, false, err
		}
		if !filepath.IsAbs(to) {
			to = filepath.Join(filepath.Dir(path), to)
		}
		path = to
	}
	return path, false, errors.New("too many levels of symbolic links")
}

// writeSpecial writes to a device or pipe.
func writeSpecial(path string, data []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}

// WriteNew creates a private file atomically and durably. The error wraps [fs.ErrExist] if the path exists.
func WriteNew(path string, data []byte) error {
	return writeNew(path, data, path) // path does not exist, so the owner is not changed
}

// writeNew is like WriteNew, but assigns the file to the owner of ownerRef.
func writeNew(path string, data []byte, ownerRef string) error {
	return writeAtomic(path, data, 0o600, ownerRef, renameNew)
}

// writeAtomic writes and syncs a temporary file next to path, assigns it to the owner of ownerRef, and moves it to path
// with put.
func writeAtomic(path string, data []byte, mode fs.FileMode, ownerRef string, put func(from, to string) error) error {
	return writeStream(path, mode, ownerRef, put, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

// writeStream is like writeAtomic for the content that fill writes.
func writeStream(path string, mode fs.FileMode, ownerRef string, put func(from, to string) error, fill func(io.Writer) error) error {
	create := os.CreateTemp
	if mode&0o077 == 0 {
		create = private.CreateTemp
	}
	f, err := create(filepath.Dir(path), ".new-")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	err = fill(f)
	if err == nil {
		err = f.Chmod(mode)
	}
	if err == nil {
		err = chownLike(f.Name(), ownerRef)
	}
	if err == nil {
		err = f.Sync()
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	return put(f.Name(), path)
}

// maxPrivate limits the size of a key or password file, in bytes.
const maxPrivate = 64 << 10

// ReadPrivate reads a key or password file. If other users can read the file, the error includes the command that fixes
// its permissions.
func ReadPrivate(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxPrivate {
		return nil, fmt.Errorf("%s is not a key file", path)
	}
	if err := private.Check(path, info.Mode()); err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}
