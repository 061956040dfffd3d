package replica

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// markFile is the mark's file, beside those of the database.
	markFile = "synced"
	// markDelay bounds how old the mark is that a power cut leaves.
	markDelay = time.Second
)

// mark says in a file of its own how far the database was synced. Pebble takes a damaged end
// of its newest log for one that a crash has torn, and drops it in silence: a database that
// does not come up to its mark has lost what was promised.
//
// The file is written after each sync, and itself synced within markDelay. So no commit waits
// for two syncs, and the mark is never ahead of the log.
type syncMark struct {
	file vfs.File
	fail func(error)

	mu      sync.Mutex // guards what follows
	at      uint64     // number of the first change that may not be synced
	timer   *time.Timer
	syncing sync.WaitGroup // until the timer's sync has ended
}

// openMark opens the mark in dir, or makes one that says nothing. fail hears if it cannot be
// written later.
func openMark(dir string, fs vfs.FS, fail func(error)) (*syncMark, error) {
	path := fs.PathJoin(dir, markFile)
	file, err := fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	m := &syncMark{file: file, fail: fail}
	var text [12]byte
	n, err := file.ReadAt(text[:], 0)
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return nil, errors.Join(err, file.Close())
	case n == len(text) && crc32.Checksum(text[:8], checksum) == binary.BigEndian.Uint32(text[8:]):
		m.at = binary.BigEndian.Uint64(text[:8])
	case n > 0:
		logger.Warnw("the sync marker is damaged: cannot check whether the store has lost data", "file", path)
	}
	return m, nil
}

// move notes that all changes before a number are synced.
func (m *syncMark) advance(to uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if to <= m.at {
		return
	}
	m.at = to
	text := binary.BigEndian.AppendUint64(nil, to)
	if _, err := m.file.WriteAt(binary.BigEndian.AppendUint32(text, crc32.Checksum(text, checksum)), 0); err != nil {
		m.fail(err)
		return
	}
	if m.timer == nil {
		m.syncing.Add(1)
		m.timer = time.AfterFunc(markDelay, m.sync)
	}
}

// sync makes the mark durable.
func (m *syncMark) sync() {
	defer m.syncing.Done()
	m.mu.Lock()
	m.timer = nil
	m.mu.Unlock()
	if err := m.file.SyncData(); err != nil {
		m.fail(err)
	}
}

// close makes the mark durable and closes it. It is not moved any more.
func (m *syncMark) close() error {
	m.mu.Lock()
	if m.timer != nil && m.timer.Stop() {
		m.syncing.Done()
	}
	m.mu.Unlock()
	m.syncing.Wait()
	return errors.Join(m.file.SyncData(), m.file.Close())
}
