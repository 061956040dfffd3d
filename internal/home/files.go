package home

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/allegro-p2p/allegro/internal/private"
)

// WriteFile writes a file so that it appears whole or not at all, and survives a
// crash once it has returned. A link stays one: the file that it leads to is written. What is
// no file, such as a device or a pipe, stays what it is and is written into. What is there keeps
// its owner.
func WriteFile(path string, data []byte, mode fs.FileMode) error {
	return write(path, data, mode, path)
}

// write is WriteFile with a file that belongs to whom like belongs, unless a link leads to one
// elsewhere.
func write(path string, data []byte, mode fs.FileMode, like string) error {
	at, replaced, err := behind(path)
	if at != path {
		like = at
	}
	switch {
	case err != nil:
	case replaced:
		err = place(at, data, mode, like, replace)
	default:
		err = writeInto(at, data)
	}
	if err != nil {
		return fmt.Errorf("writing %s: %w", path, err)
	}
	return nil
}

// maxLinks is how many links may lead to each other.
const maxLinks = 40

// behind follows links to where a file is or is to be, and reports whether that can be replaced.
func behind(path string) (at string, replaced bool, err error) {
	for range maxLinks {
		info, err := os.Lstat(path)
		if errors.Is(err, fs.ErrNotExist) {
			return path, true, nil
		}
		if err != nil || info.Mode()&fs.ModeSymlink == 0 {
			return path, err == nil && (info.Mode().IsRegular() || info.IsDir()), err // a folder says what is wrong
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

// writeInto writes to what is no file.
func writeInto(path string, data []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}

// WriteNew writes a private file that must not exist yet, whole or not at all, so
// that it survives a crash once it has returned. The error wraps [fs.ErrExist] if
// something is there.
func WriteNew(path string, data []byte) error {
	return writeNew(path, data, path) // which nobody owns yet
}

// writeNew is WriteNew with a file that belongs to whom like belongs.
func writeNew(path string, data []byte, like string) error {
	return place(path, data, 0o600, like, putNew)
}

// place writes a file beside its place, for whom like belongs to, and then puts it there.
func place(path string, data []byte, mode fs.FileMode, like string, put func(from, to string) error) error {
	create := os.CreateTemp
	if mode&0o077 == 0 {
		create = private.CreateTemp
	}
	f, err := create(filepath.Dir(path), ".new-")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.Write(data)
	if err == nil {
		err = f.Chmod(mode)
	}
	if err == nil {
		err = give(f.Name(), like)
	}
	if err == nil {
		err = f.Sync()
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	return put(f.Name(), path)
}

// maxPrivate bounds what is read of a private file, in bytes: a key or a password.
const maxPrivate = 64 << 10

// ReadPrivate reads a small file that nobody else may read: a key or a password. The
// error says how to close one that others can read.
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
