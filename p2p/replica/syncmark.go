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
	// markFile is the name of the marker's file in the database directory.
	markFile = "synced"
	// markDelay limits how far the marker can lag after a power cut.
	markDelay = time.Second
)

// syncMark records in a separate file how far the database has been synced. Pebble treats a damaged end of its newest
// log as a torn write and silently drops it. A database that ends before its marker has therefore lost promises.
//
// The file is written after each database sync, and is itself synced within markDelay. So no commit waits for two
// syncs, and the marker is never ahead of the log.
type syncMark struct {
	file vfs.File
	fail func(error)

	mu      sync.Mutex // guards the fields below
	at      uint64     // sequence number of the first change that may not be synced
	timer   *time.Timer
	syncing sync.WaitGroup // waits for the timer's sync
}

// openMark opens the marker in dir, or creates an empty one. Later write errors are passed to fail.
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

// advance records that all changes before a sequence number are synced.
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

func (m *syncMark) sync() {
	defer m.syncing.Done()
	m.mu.Lock()
	m.timer = nil
	m.mu.Unlock()
	if err := m.file.SyncData(); err != nil {
		m.fail(err)
	}
}

// close syncs and closes the marker. It must not be advanced afterwards.
func (m *syncMark) close() error {
	m.mu.Lock()
	if m.timer != nil && m.timer.Stop() {
		m.syncing.Done()
	}
	m.mu.Unlock()
	m.syncing.Wait()
	return errors.Join(m.file.SyncData(), m.file.Close())
}
