package doctor

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// syncs is the number of synced writes that are timed.
	syncs = 16
	// syncPatience ends that early on a slow disk.
	syncTimeLimit = 2 * time.Second
	// syncSize is what is written each time, in bytes: a small batch of votes.
	syncSize = 4 << 10
	// A vote leaves only after a sync: the payer waits for one of each validator of the
	// quorum. slowSync is what a solid-state disk stays below by far, stuckSync what
	// makes certifying as slow as a fast block.
	slowSync  = 20 * time.Millisecond
	stuckSync = 200 * time.Millisecond
)

// SyncTimes is how long synced writes took.
type SyncTimes struct {
	Dir   string
	Times []time.Duration
	Err   error
}

// scratch is a file that is written to for a moment.
type tempFile interface {
	io.WriteCloser
	Name() string
	Sync() error
}

// newScratch makes one in a folder.
func createTempFile(dir string) (tempFile, error) { return os.CreateTemp(dir, ".doctor-*") }

func measureSync(dir string, create func(dir string) (tempFile, error)) (s SyncTimes) {
	s.Dir = dir
	f, err := create(dir)
	if err != nil {
		s.Err = err
		return s
	}
	defer func() { s.Err = errors.Join(s.Err, f.Close(), os.Remove(f.Name())) }()
	block := make([]byte, syncSize)
	for began := time.Now(); len(s.Times) < syncs && time.Since(began) < syncTimeLimit; {
		start := time.Now()
		if _, err := f.Write(block); err != nil {
			s.Err = err
			return s
		}
		if err := f.Sync(); err != nil {
			s.Err = err
			return s
		}
		s.Times = append(s.Times, time.Since(start))
	}
	return s
}

// Sync judges the time of a synced write.
func Sync(s SyncTimes) Finding {
	const check = "sync"
	if s.Err != nil {
		return bad(Red, check, "make the directory writable for the user that runs the peer, and check whether the disk is full", "%s cannot be written: %v", s.Dir, s.Err)
	}
	sorted := slices.Sorted(slices.Values(s.Times))
	median, worst := sorted[len(sorted)/2], sorted[len(sorted)-1]
	measured := fmt.Sprintf("%d synced writes of %d bytes took %s (median), %s (maximum)", len(sorted), syncSize, round(median), round(worst))
	remedy := "put the data directory on a local solid-state disk: every vote waits for a sync"
	switch {
	case median >= stuckSync:
		return bad(Red, check, remedy, "%s", measured)
	case median >= slowSync:
		return bad(Yellow, check, remedy, "%s", measured)
	}
	return green(check, "%s", measured)
}

// round leaves three digits or so.
func round(d time.Duration) time.Duration {
	switch {
	case d >= time.Second:
		return d.Round(10 * time.Millisecond)
	case d >= time.Millisecond:
		return d.Round(10 * time.Microsecond)
	}
	return d.Round(time.Microsecond)
}

// FreeSpace is what is left on the disk of a folder.
type FreeSpace struct {
	Dir   string
	Bytes uint64
	Err   error
}

func measureSpace(dir string) FreeSpace {
	usage, err := vfs.Default.GetDiskUsage(dir)
	if err != nil {
		return FreeSpace{Dir: dir, Err: fmt.Errorf("reading the free space of %s: %w", dir, err)}
	}
	return FreeSpace{Dir: dir, Bytes: usage.AvailBytes}
}

// Space judges the free space.
func Space(s FreeSpace) Finding {
	const check = "space"
	if s.Err != nil {
		return bad(Red, check, "check the disk that holds the data directory", "%v", s.Err)
	}
	return fromHealth(check, health.Space(s.Dir, s.Bytes, health.OK))
}
