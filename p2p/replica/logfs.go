package replica

import (
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// logFS is a file system that hides write-ahead log errors from Pebble. If such an error occurs during log rotation,
// Pebble unlocks a mutex twice, which crashes the process, but a peer with a broken disk must stay responsive. logFS
// reports the error to Store.fail instead. Every commit checks for that after Pebble returns, so no unwritten data is
// reported as durable.
//
// After the first error no log is written or removed, so a later start finds the logs as they were at that time.
type logFS struct {
	vfs.FS
	store *Store
}

func isLog(name string) bool { return strings.HasSuffix(name, ".log") }

// Create implements [vfs.FS]. It pauses after a background error, because Pebble retries writing a table without a
// delay.
func (f *logFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if !isLog(name) {
		if f.store.faults.Load() > 0 {
			time.Sleep(faultPause)
		}
		return f.FS.Create(name, category)
	}
	return f.open(func() (vfs.File, error) { return f.FS.Create(name, category) })
}

// ReuseForWrite implements [vfs.FS].
func (f *logFS) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if !isLog(newname) {
		return f.FS.ReuseForWrite(oldname, newname, category)
	}
	return f.open(func() (vfs.File, error) { return f.FS.ReuseForWrite(oldname, newname, category) })
}

// open opens a log. If the disk has failed, it returns a throwaway file in memory.
func (f *logFS) open(open func() (vfs.File, error)) (vfs.File, error) {
	if f.store.Failed() == nil {
		file, err := open()
		if err == nil {
			return &logFile{file, f}, nil
		}
		f.store.fail(err)
	}
	return vfs.NewMem().Create("log", vfs.WriteCategoryUnspecified)
}

// Remove implements [vfs.FS].
func (f *logFS) Remove(name string) error {
	if isLog(name) && f.store.Failed() != nil {
		return nil
	}
	return f.FS.Remove(name)
}

// logFile is a write-ahead log whose methods report errors to the store instead of returning them.
type logFile struct {
	vfs.File
	fs *logFS
}

// do runs op unless the store has failed, and fails the store if op fails.
func (f *logFile) do(op func() error) {
	if f.fs.store.Failed() != nil {
		return
	}
	if err := op(); err != nil {
		f.fs.store.fail(err)
	}
}

func (f *logFile) Write(p []byte) (int, error) {
	f.do(func() error {
		_, err := f.File.Write(p)
		return err
	})
	return len(p), nil
}

func (f *logFile) WriteAt(p []byte, offset int64) (int, error) {
	f.do(func() error {
		_, err := f.File.WriteAt(p, offset)
		return err
	})
	return len(p), nil
}

func (f *logFile) Preallocate(offset, length int64) error {
	f.do(func() error { return f.File.Preallocate(offset, length) })
	return nil
}

func (f *logFile) Sync() error {
	f.do(f.File.Sync)
	return nil
}

func (f *logFile) SyncData() error {
	f.do(f.File.SyncData)
	return nil
}

func (f *logFile) SyncTo(length int64) (full bool, err error) {
	f.do(func() error {
		full, err = f.File.SyncTo(length)
		return err
	})
	return full, nil
}

func (f *logFile) Close() error {
	if err := f.File.Close(); err != nil {
		f.fs.store.fail(err)
	}
	return nil
}
