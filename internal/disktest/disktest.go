// Package disktest provides a disk on which a test controls when a store's syncs end.
package disktest

import (
	"strings"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// Disk wraps a file system. It affects only the syncs of Pebble's write-ahead logs.
type Disk struct {
	vfs.FS
	hold atomic.Pointer[hold]
}

type hold struct {
	released chan struct{}
	err      error
}

// Wrap returns a Disk that stores its files in fs.
func Wrap(fs vfs.FS) *Disk {
	d := new(Disk)
	d.FS = errorfs.Wrap(fs, errorfs.InjectorFunc(d.beforeOp))
	return d
}

// Hold blocks all syncs until release is called. Those that were blocked then return err.
func (d *Disk) Hold() (release func(err error)) {
	h := &hold{released: make(chan struct{})}
	d.hold.Store(h)
	return func(err error) {
		h.err = err
		d.hold.Store(nil)
		close(h.released)
	}
}

func (d *Disk) beforeOp(op errorfs.Op) error {
	h := d.hold.Load()
	if h == nil || op.Kind != errorfs.OpFileSync && op.Kind != errorfs.OpFileSyncData || !strings.HasSuffix(op.Path, ".log") {
		return nil
	}
	<-h.released
	return h.err
}
