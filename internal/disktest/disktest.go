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
	released atomic.Pointer[chan struct{}] // nil before the first Hold
}

// Wrap returns a Disk that stores its files in fs.
func Wrap(fs vfs.FS) *Disk {
	d := new(Disk)
	d.FS = errorfs.Wrap(fs, errorfs.InjectorFunc(d.beforeOp))
	return d
}

// Hold blocks all syncs until release is called.
func (d *Disk) Hold() (release func()) {
	released := make(chan struct{})
	d.released.Store(&released)
	return func() { close(released) }
}

func (d *Disk) beforeOp(op errorfs.Op) error {
	sync := op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData
	if released := d.released.Load(); released != nil && sync && strings.HasSuffix(op.Path, ".log") {
		<-*released
	}
	return nil
}
