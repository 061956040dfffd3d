package replica

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	log "github.com/ipfs/go-log/v2"
)

var logger = log.Logger("allegro/replica")

// ErrStoreFailed means that the disk refused a write or a sync. The store stays
// failed: what it would say afterwards cannot be relied on.
var ErrStoreFailed = errors.New("store failed: check the disk, then restart")

// ErrStoreDamaged means that a store lacks what was synced. What this peer has promised may be
// among it: it must not promise anything else.
var ErrStoreDamaged = errors.New("store is damaged: it may be missing votes or payments that this peer has signed, so do not use it")

const (
	// closeTimeout bounds how long a failed store is given to close: Pebble may wait
	// for a goroutine that the fault has ended.
	closeTimeout = time.Second
	// Pebble writes what its log holds into tables, beside the commits, and tries again when
	// that fails. It gets so many attempts with a pause before each: three seconds, in which
	// room may be made, and in which the log goes on to keep what is committed.
	faultPause = 100 * time.Millisecond
	maxFaults  = 30
)

// Store is a peer's database: one Pebble with one write-ahead log, so that a
// synced commit makes everything before it durable too. Safe for concurrent use.
type Store struct {
	db     *pebble.DB
	mark   *syncMark
	failed atomic.Pointer[error]
	broken chan struct{} // closed once it has failed
	faults atomic.Int32  // of Pebble's work beside the commits, in a row

	// turn is held while a write enters Pebble, but not while the disk syncs.
	// Pebble may panic with its own lock held if its disk has failed: whoever comes
	// next must find the store failed instead of waiting for that lock.
	applyMu sync.Mutex

	replica *Replica // the last that opened it, which saves what it holds before the store closes
}

// OpenStore opens or creates the database in dir of a file system: vfs.Default,
// or one that a test can crash. Folders on the way are made, and made durable: a
// synced file in a folder that a crash takes away is lost. The error wraps
// [ErrStoreDamaged] if the store has lost anything that was synced.
func OpenStore(dir string, fs vfs.FS) (*Store, error) {
	s := &Store{broken: make(chan struct{})}
	if err := s.open(dir, fs); err != nil {
		return nil, fmt.Errorf("opening store %s: %w", dir, wrapCorruption(err))
	}
	return s, nil
}

// named says of an error of Pebble's that the store is damaged, if that is why.
func wrapCorruption(err error) error {
	if pebble.IsCorruptionError(err) {
		return fmt.Errorf("%w (%w)", ErrStoreDamaged, err)
	}
	return err
}

func (s *Store) open(dir string, fs vfs.FS) (err error) {
	if err := makeDir(fs, dir); err != nil {
		return err
	}
	if s.mark, err = openMark(dir, fs, s.fail); err != nil {
		return err
	}
	err = s.runOrFail(func() error {
		db, err := s.openDatabase(dir, fs)
		if err == nil {
			err = errors.Join(s.Failed(), s.checkComplete(db))
			if err != nil {
				return errors.Join(err, db.Close())
			}
		}
		s.db = db
		return err
	})
	if err != nil {
		return errors.Join(err, s.mark.close())
	}
	return nil
}

// openDatabase opens the database itself.
func (s *Store) openDatabase(dir string, fs vfs.FS) (*pebble.DB, error) {
	older := false
	db, err := pebble.Open(dir, &pebble.Options{
		FS:     &logFS{fs, s},
		Logger: fatalLogger{s},
		EventListener: &pebble.EventListener{
			BackgroundError: s.onBackgroundError,
			DataCorruption:  func(info pebble.DataCorruptionInfo) { s.fail(info.Details) }, // whoever reads gets an error
			FlushEnd:        func(info pebble.FlushInfo) { s.onBackgroundDone(info.Err) },
			CompactionEnd:   func(info pebble.CompactionInfo) { s.onBackgroundDone(info.Err) },
			FormatUpgrade:   func(pebble.FormatMajorVersion) { older = true },
		},
		// From this format on the log says how far it was synced, which tells damage in it
		// from an end that a crash has torn.
		FormatMajorVersion: pebble.FormatWALSyncChunks,
		// A payment is about 1 KB: 16 MiB hold a burst without a stall, and a
		// restart replays them in well under a second.
		MemTableSize: 16 << 20,
	})
	if err == nil && older {
		err = db.Flush() // the log was begun before the format was raised
	}
	return db, err
}

// complete refuses a database that lacks what was synced. Pebble numbers all changes.
func (s *Store) checkComplete(db *pebble.DB) error {
	b := db.NewBatch()
	if err := errors.Join(b.LogData(nil, nil), db.Apply(b, pebble.NoSync)); err != nil {
		return err
	}
	if next := uint64(b.SeqNum()); next < s.mark.at {
		return fmt.Errorf("%w (it ends before change %d, but all changes before %d were synced)", ErrStoreDamaged, next, s.mark.at)
	}
	return b.Close()
}

// makeFolder makes a folder and those above it, and syncs each entry.
func makeDir(fs vfs.FS, dir string) error {
	if _, err := fs.Stat(dir); err == nil || !errors.Is(err, os.ErrNotExist) {
		return err
	}
	parent := fs.PathDir(dir)
	if parent != dir {
		if err := makeDir(fs, parent); err != nil {
			return err
		}
	}
	if err := fs.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return syncDir(fs, parent)
}

// syncFolder makes a folder's entries durable.
func syncDir(fs vfs.FS, dir string) error {
	f, err := fs.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// Close flushes and closes the database. It returns why the store failed if it
// has; what can still be closed then is.
func (s *Store) Close() error {
	var unsaved error
	if s.replica != nil {
		if err := s.replica.save(nil, false); s.Failed() == nil {
			unsaved = err
		}
	}
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	closed := guarded(s.db.Close)
	select {
	case err := <-closed:
		return errors.Join(s.Failed(), unsaved, err, s.mark.close())
	case <-s.broken:
	}
	timer := time.NewTimer(closeTimeout)
	defer timer.Stop()
	select {
	case <-closed:
	case <-timer.C:
	}
	return errors.Join(s.Failed(), s.mark.close())
}

// Failed returns why the store failed, or nil.
func (s *Store) Failed() error {
	if err := s.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// Broken is closed once the store has failed.
func (s *Store) Broken() <-chan struct{} { return s.broken }

// Write is a set of changes that become visible and durable together.
type Write struct {
	batch *pebble.Batch
}

// NewWrite returns an empty set of changes. End it with [Store.Commit].
func (s *Store) NewWrite() *Write { return &Write{s.db.NewBatch()} }

// Set stores a value.
func (w *Write) Set(key, value []byte) error { return w.batch.Set(key, value, nil) }

// Delete removes a key.
func (w *Write) Delete(key []byte) error { return w.batch.Delete(key, nil) }

// DeleteRange removes the keys from one on and below another one.
func (w *Write) DeleteRange(from, below []byte) error { return w.batch.DeleteRange(from, below, nil) }

// Empty reports whether nothing was changed.
func (w *Write) Empty() bool { return w.batch.Empty() }

// Commit applies the changes. With sync it returns once they, and all earlier
// commits, are on disk. An error is final for the store.
func (s *Store) Commit(w *Write, sync bool) error {
	if err := s.apply(w, sync); err != nil {
		return err
	}
	return s.await(w, sync)
}

// await returns once what was applied with sync is on disk.
func (s *Store) await(w *Write, sync bool) error {
	if sync {
		if err := w.batch.SyncWait(); err != nil {
			s.fail(err)
		}
	}
	if err := s.Failed(); err != nil {
		return err // Pebble was not told: see logFS
	}
	if sync {
		s.mark.advance(uint64(w.batch.SeqNum()) + uint64(w.batch.Count()))
	}
	return w.batch.Close()
}

// apply makes the changes visible and queues them for the disk.
func (s *Store) apply(w *Write, sync bool) error {
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	if err := s.Failed(); err != nil {
		return err
	}
	err := s.runOrFail(func() error {
		if sync {
			// Pebble syncs nothing for an empty batch, and earlier commits wait for this one.
			if w.batch.Empty() {
				if err := w.batch.LogData(nil, nil); err != nil {
					return err
				}
			}
			return s.db.ApplyNoSyncWait(w.batch, pebble.Sync)
		}
		return s.db.Apply(w.batch, pebble.NoSync)
	})
	if err != nil {
		s.fail(err)
		return s.Failed()
	}
	return nil
}

// attempt is guarded for who cannot wait if the store fails meanwhile: Pebble holds up writes
// for as long as it cannot make room in memory.
func (s *Store) runOrFail(f func() error) error {
	select {
	case err := <-guarded(f):
		return err
	case <-s.broken:
		return s.Failed()
	}
}

// guarded runs f in a goroutine of its own, which Pebble may end, by a panic or
// through its logger, and tells how that went.
func guarded(f func() error) <-chan error {
	done := make(chan error, 1)
	go func() {
		err := ErrStoreFailed
		defer func() {
			if p := recover(); p != nil {
				err = fmt.Errorf("%w (%v)", ErrStoreFailed, p)
			}
			done <- err
		}()
		err = f()
	}()
	return done
}

func (s *Store) fail(err error) {
	if !errors.Is(err, ErrStoreFailed) {
		err = fmt.Errorf("%w (%w)", ErrStoreFailed, err)
	}
	if s.failed.CompareAndSwap(nil, &err) {
		close(s.broken)
		logger.Errorw("store failed", "error", err)
	}
}

// fault hears from Pebble that its work beside the commits has failed. It would try for ever, and
// at once where a file is damaged.
func (s *Store) onBackgroundError(err error) {
	if pebble.IsCorruptionError(err) {
		s.fail(err)
		runtime.Goexit()
	}
	switch faults := s.faults.Add(1); {
	case faults == 1:
		logger.Warnw("store write failed, retrying", "error", err)
	case faults >= maxFaults:
		s.fail(err)
	}
}

// worked hears how such work has ended.
func (s *Store) onBackgroundDone(err error) {
	if err == nil {
		s.faults.Store(0)
	}
}

// Put stores values by key, all or none, and removes the keys whose value is nil. With sync it returns as
// [Store.Commit] does.
func (s *Store) Put(values map[string][]byte, sync bool) error {
	w := s.NewWrite()
	for key, value := range values {
		err := w.Set([]byte(key), value)
		if value == nil {
			err = w.Delete([]byte(key))
		}
		if err != nil {
			return err
		}
	}
	return s.Commit(w, sync)
}

// Get returns the value of a key, or nil if there is none.
func (s *Store) Get(key []byte) ([]byte, error) {
	if err := s.Failed(); err != nil {
		return nil, err
	}
	value, closer, err := s.db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading store: %w", wrapCorruption(err))
	}
	defer closer.Close()
	return append([]byte{}, value...), nil
}

// Each calls visit with all keys that start with prefix, in order. The slices
// are valid during the call only.
func (s *Store) Each(prefix []byte, visit func(key, value []byte) error) error {
	upper := append([]byte(nil), prefix...)
	upper[len(upper)-1]++ // prefixes end in a byte below 0xff
	return s.Range(prefix, upper, false, func(key, value []byte) (bool, error) { return true, visit(key, value) })
}

// Range calls visit with the keys from lower on and below upper, the last one first
// if backwards is set, until it wants no more. The slices are valid during the call
// only.
func (s *Store) Range(lower, upper []byte, backwards bool, visit func(key, value []byte) (more bool, err error)) (err error) {
	if err := s.Failed(); err != nil {
		return err
	}
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: lower, UpperBound: upper})
	if err != nil {
		return fmt.Errorf("reading store: %w", wrapCorruption(err))
	}
	defer func() {
		if cerr := it.Close(); err == nil && cerr != nil { // it is what ended the loop
			err = fmt.Errorf("reading store: %w", wrapCorruption(cerr))
		}
	}()
	first, next := it.First, it.Next
	if backwards {
		first, next = it.Last, it.Prev
	}
	for ok := first(); ok; ok = next() {
		if more, err := visit(it.Key(), it.Value()); err != nil || !more {
			return err
		}
	}
	return nil
}

// fatalLogger hears from Pebble when it cannot go on. The process must stay
// answerable, so the store fails and the goroutine that met the fault ends.
type fatalLogger struct{ store *Store }

func (fatalLogger) Infof(string, ...any) {}

func (fatalLogger) Errorf(format string, args ...any) {
	logger.Errorw("store", "error", fmt.Sprintf(format, args...))
}

func (l fatalLogger) Fatalf(format string, args ...any) {
	l.store.fail(fmt.Errorf(format, args...))
	runtime.Goexit()
}
