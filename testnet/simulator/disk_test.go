package simulator

import (
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// disk is a file system in memory that can be slow or full, and that loses unsynced data in a crash.
type disk struct {
	syncing  wake.Broadcast // a sync of the database's log has begun
	repaired wake.Broadcast

	mu      sync.Mutex // guards the fields below
	files   *vfs.MemFS
	latency time.Duration // of a sync of the database's log
	changed time.Time     // when latency was set
	full    bool
	longest time.Duration // the highest latency so far
}

func newDisk() *disk { return &disk{files: vfs.NewCrashableMem()} }

func (d *disk) mount() vfs.FS {
	d.mu.Lock()
	defer d.mu.Unlock()
	return mounted{errorfs.Wrap(d.files, d), d}
}

type mounted struct {
	vfs.FS
	disk *disk
}

// ReuseForWrite extends the faults to recycled logs, which errorfs leaves out.
func (m mounted) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := m.FS.ReuseForWrite(oldname, newname, category)
	if err != nil {
		return nil, err
	}
	return errorfs.WrapFile(file, errorfs.InjectorFunc(func(op errorfs.Op) error {
		op.Path = newname
		return m.disk.MaybeError(op)
	})), nil
}

// MaybeError implements [errorfs.Injector].
func (d *disk) MaybeError(op errorfs.Op) error {
	repaired := d.repaired.Next()
	d.mu.Lock()
	latency, full := d.latency, d.full
	d.mu.Unlock()
	switch op.Kind {
	case errorfs.OpCreate, errorfs.OpFileWrite, errorfs.OpFilePreallocate:
		if full {
			return syscall.ENOSPC
		}
	case errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo:
		if latency > 0 && strings.HasSuffix(op.Path, ".log") {
			d.syncing.Notify()
			select {
			case <-time.After(latency):
			case <-repaired:
			}
		}
	}
	return nil
}

func (d *disk) String() string { return "simulated disk" }

func (d *disk) degrade(latency time.Duration, full bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.latency, d.changed, d.full = latency, time.Now(), full
	d.longest = max(d.longest, latency)
}

func (d *disk) longestSync() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.longest
}

// latencySince returns the time that every sync has taken since a moment.
func (d *disk) latencySince(t time.Time) time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.changed.Before(t) {
		return 0
	}
	return d.latency
}

// fullSince reports whether every write has failed since a moment.
func (d *disk) fullSince(t time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.full && d.changed.Before(t)
}

// repair ends the disk's faults, and completes the syncs that are waiting.
func (d *disk) repair() {
	d.degrade(0, false)
	d.repaired.Notify()
}

// backup returns a copy of the synced data and a random share of the rest.
func (d *disk) backup(unsyncedPercent int, random dice) *vfs.MemFS {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.files.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: unsyncedPercent, RNG: random.Rand})
}

// restore replaces the disk's content for the next mount.
func (d *disk) restore(files *vfs.MemFS) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.files = files
}

func (d *disk) crash(unsyncedPercent int, random dice) { d.restore(d.backup(unsyncedPercent, random)) }
