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
	// syncTimeLimit ends the measurement early on a slow disk.
	syncTimeLimit = 2 * time.Second
	// syncSize is the size of each write in bytes, about one small batch of votes.
	syncSize = 4 << 10
	// A validator sends a vote only after a sync, so a payer waits for a sync at each validator in the quorum. A
	// solid-state disk stays far below slowSync. At stuckSync, certifying takes as long as a block on a fast chain.
	slowSync  = 20 * time.Millisecond
	stuckSync = 200 * time.Millisecond
)

// SyncTimes holds the durations of synced writes.
type SyncTimes struct {
	Dir   string
	Times []time.Duration
	Err   error
}

// tempFile lets tests simulate a slow disk.
type tempFile interface {
	io.WriteCloser
	Name() string
	Sync() error
}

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

// Sync evaluates the duration of synced writes.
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

// round rounds d to about three significant digits.
func round(d time.Duration) time.Duration {
	switch {
	case d >= time.Second:
		return d.Round(10 * time.Millisecond)
	case d >= time.Millisecond:
		return d.Round(10 * time.Microsecond)
	}
	return d.Round(time.Microsecond)
}

// FreeSpace is the space available on a directory's disk.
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

// Space evaluates the free disk space.
func Space(s FreeSpace) Finding {
	const check = "space"
	if s.Err != nil {
		return bad(Red, check, "check the disk that holds the data directory", "%v", s.Err)
	}
	return fromHealth(check, health.Space(s.Dir, s.Bytes, health.OK))
}
