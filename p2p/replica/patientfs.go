package replica

import (
	"errors"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// descriptorPatience is how long the store waits for a free file descriptor. Idle connections time out sooner.
const descriptorPatience = time.Minute

// patientFS waits while the process or the system has no free file descriptor. The error would fail the store, although
// the disk is intact.
type patientFS struct{ vfs.FS }

func awaitDescriptor[T any](open func() (T, error)) (T, error) {
	for waited := time.Duration(0); ; waited += faultPause {
		result, err := open()
		if !lacksDescriptor(err) || waited >= descriptorPatience {
			return result, err
		}
		if waited == 0 {
			logger.Warnw("the store is waiting for a file descriptor: raise the limit on open files", "error", err)
		}
		time.Sleep(faultPause)
	}
}

func lacksDescriptor(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

func (f patientFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return awaitDescriptor(func() (vfs.File, error) { return f.FS.Create(name, category) })
}

func (f patientFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	return awaitDescriptor(func() (vfs.File, error) { return f.FS.Open(name, opts...) })
}

func (f patientFS) OpenDir(name string) (vfs.File, error) {
	return awaitDescriptor(func() (vfs.File, error) { return f.FS.OpenDir(name) })
}

func (f patientFS) List(dir string) ([]string, error) {
	return awaitDescriptor(func() ([]string, error) { return f.FS.List(dir) })
}

func (f patientFS) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := f.FS.ReuseForWrite(oldname, newname, category)
	if lacksDescriptor(err) { // the file has been renamed already
		return f.Create(newname, category)
	}
	return file, err
}
