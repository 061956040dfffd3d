package replica

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/rlp"
	log "github.com/ipfs/go-log/v2"
)

var logger = log.Logger("allegro/replica")

// ErrStoreFailed means that a write or a sync failed. The store then stays failed, because its later results would be
// unreliable.
var ErrStoreFailed = errors.New("store failed: check the disk, then restart")

// ErrStoreDamaged means that a store has lost synced data. That may include promises, so the peer must not sign
// anything else.
var ErrStoreDamaged = errors.New("store is damaged: it may be missing votes or payments that this peer has signed, so do not use it")

// ErrClosed means that a store, or the peer that owns it, was used after Close.
var ErrClosed = errors.New("the peer is closed")

const (
	// closeTimeout limits the wait for a failed store to close. Pebble may be waiting for a goroutine that the failure
	// has ended.
	closeTimeout = time.Second
	// Pebble flushes its log to tables in the background and retries after an error. It gets maxFaults attempts with
	// faultPause before each. During those three seconds disk space may be freed, and the log still accepts commits.
	faultPause = 100 * time.Millisecond
	maxFaults  = 30
	// maxPooledBatch is the size of the largest buffer that is reused for later writes. It suffices for an aggregator's commits.
	maxPooledBatch = 4 << 20
)

// Store is a peer's database. It is one Pebble instance with one write-ahead log, so a synced commit also makes all
// earlier commits durable. It is safe for concurrent use.
type Store struct {
	db     *pebble.DB
	mark   *syncMark
	failed atomic.Pointer[error]
	broken chan struct{} // closed when the store fails
	faults atomic.Int32  // consecutive background errors

	// One goroutine applies all writes, but does not wait for their syncs. After a disk failure Pebble may block it, or
	// panic with its own lock held. The writers then see the failed store instead of waiting.
	writes     chan pendingWrite
	applied    chan struct{} // to the sender of the last write
	stopWriter sync.Once

	applying, syncing wake.Progress

	// Pebble panics if it is used after Close, so Close waits for the calls in progress and later ones fail.
	callsMu sync.Mutex
	calls   sync.WaitGroup
	closed  bool

	replica *Replica // the last Replica that used the store; Close saves its pending changes
}

// OpenStore opens or creates the database in dir. fs is vfs.Default, or a file system that a test can crash. Missing
// directories are created and synced, because a crash could otherwise lose them with their synced files. The error
// wraps [ErrStoreDamaged] if the store has lost synced data.
func OpenStore(dir string, fs vfs.FS) (*Store, error) {
	s := &Store{broken: make(chan struct{}), writes: make(chan pendingWrite), applied: make(chan struct{})}
	if err := s.open(dir, fs); err != nil {
		return nil, fmt.Errorf("opening store %s: %w", dir, wrapCorruption(err))
	}
	go func() {
		if err := <-guarded(s.runWriter); err != nil {
			s.fail(err)
		}
	}()
	return s, nil
}

// wrapCorruption wraps Pebble's corruption errors in ErrStoreDamaged.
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

func (s *Store) openDatabase(dir string, fs vfs.FS) (*pebble.DB, error) {
	older := false
	options := &pebble.Options{
		FS:     &logFS{patientFS{fs}, s},
		Logger: fatalLogger{s},
		EventListener: &pebble.EventListener{
			BackgroundError: s.onBackgroundError,
			DataCorruption:  func(info pebble.DataCorruptionInfo) { s.fail(info.Details) }, // the reader also gets an error
			FlushEnd:        func(info pebble.FlushInfo) { s.onBackgroundDone(info.Err) },
			CompactionEnd:   func(info pebble.CompactionInfo) { s.onBackgroundDone(info.Err) },
			FormatUpgrade:   func(pebble.FormatMajorVersion) { older = true },
		},
		// With this format the log records how far it was synced, which distinguishes damage from a torn write at the
		// end.
		FormatMajorVersion: pebble.FormatWALSyncChunks,
		// A payment is about 1 KB, so 16 MiB hold a burst without a stall. A restart replays them in well under a
		// second.
		MemTableSize: 16 << 20,
		// Pebble deducts its memory tables, usually two, from the cache. The rest holds the indexes and filters, which every
		// lookup would otherwise read from the files.
		CacheSize: 64 << 20,
		// The other levels inherit these options.
		Levels: [7]pebble.LevelOptions{{
			// Most lookups of a new payment find nothing.
			FilterPolicy: bloom.FilterPolicy(10),
			// Each block is compressed separately. Adjacent payments share signatures and Merkle paths, but Pebble's
			// default of 4 KiB holds only a few of them.
			BlockSize: 32 << 10,
		}},
	}
	options.Experimental.SpanPolicyFunc = splitByPrefix
	db, err := pebble.Open(dir, options)
	if err == nil && older {
		err = db.Flush() // the current log was started in the older format
	}
	return db, err
}

// splitByPrefix gives each key prefix its own tables. Most bytes are appended under ascending keys, and a compaction would
// otherwise rewrite them together with every random key nearby.
func splitByPrefix(first []byte) (_ pebble.SpanPolicy, end []byte, _ error) {
	if len(first) > 0 && first[0] < 0xff {
		end = []byte{first[0] + 1}
	}
	return pebble.SpanPolicy{}, end, nil
}

// checkComplete returns an error if the database's sequence number is behind the sync marker.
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

// makeDir creates a directory and its parents, and syncs each new entry.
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

func syncDir(fs vfs.FS, dir string) error {
	f, err := fs.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// Close flushes and closes the database. If the store has failed, Close releases as much as it can and returns that
// error. Later reads and writes return [ErrClosed].
func (s *Store) Close() error {
	var unsaved error
	if s.replica != nil {
		if err := s.replica.saveAll(); s.Failed() == nil {
			unsaved = err
		}
	}
	s.callsMu.Lock()
	s.closed = true
	s.callsMu.Unlock()
	closed := guarded(func() error {
		s.calls.Wait()
		s.stopWriter.Do(func() { close(s.writes) })
		return s.db.Close()
	})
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

// enter registers a call that uses the database. Unless it returns an error, the caller must call s.calls.Done.
func (s *Store) enter() error {
	s.callsMu.Lock()
	defer s.callsMu.Unlock()
	if err := s.Failed(); err != nil {
		return err
	}
	if s.closed {
		return ErrClosed
	}
	s.calls.Add(1)
	return nil
}

// Failed returns the error that made the store fail, or nil.
func (s *Store) Failed() error {
	if err := s.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// Broken returns a channel that is closed when the store fails.
func (s *Store) Broken() <-chan struct{} { return s.broken }

// Write is a set of changes that become visible and durable together.
type Write struct {
	db    *pebble.DB
	batch *pebble.Batch // nil until it is needed
}

// NewWrite returns an empty set of changes. Finish it with [Store.Commit], or discard it while it is empty.
func (s *Store) NewWrite() *Write { return &Write{db: s.db} }

// changes returns the batch, which it takes from Pebble's pool at the first call. Only a commit returns it to the pool, so an
// unused Write would otherwise waste a buffer that a large write has grown.
func (w *Write) changes() *pebble.Batch {
	if w.batch == nil {
		w.batch = w.db.NewBatch(pebble.WithMaxRetainedSizeBytes(maxPooledBatch))
	}
	return w.batch
}

// Set stores a value.
func (w *Write) Set(key, value []byte) error { return w.changes().Set(key, value, nil) }

// setRLP stores the encoding of a value, without an intermediate copy.
func (w *Write) setRLP(key []byte, value any) error {
	encoded := rlp.NewEncoderBuffer(nil)
	if err := rlp.Encode(encoded, value); err != nil {
		return fmt.Errorf("encoding the value of key %x: %w", key, err)
	}
	record := w.changes().SetDeferred(len(key), encoded.Size())
	copy(record.Key, key)
	encoded.AppendToBytes(record.Value[:0])
	return errors.Join(record.Finish(), encoded.Flush())
}

// Delete removes a key.
func (w *Write) Delete(key []byte) error { return w.changes().Delete(key, nil) }

// DeleteRange removes the keys in [from, below).
func (w *Write) DeleteRange(from, below []byte) error {
	return w.changes().DeleteRange(from, below, nil)
}

// Empty reports whether w has no changes.
func (w *Write) Empty() bool { return w.batch == nil || w.batch.Empty() }

// Commit applies the changes. With sync it waits until they and all earlier commits are on disk. An error fails the
// store permanently.
func (s *Store) Commit(w *Write, sync bool) error {
	if err := s.apply(w, sync); err != nil {
		return err
	}
	return s.await(w, sync)
}

// Stalled returns the time for which the disk has left writes unfinished, or 0.
func (s *Store) Stalled() time.Duration { return max(s.applying.Stalled(), s.syncing.Stalled()) }

// await completes an applied write. With sync it waits until the write is on disk.
func (s *Store) await(w *Write, sync bool) error {
	if sync {
		s.syncing.Begin()
		defer s.syncing.End()
		if err := w.batch.SyncWait(); err != nil {
			s.fail(err)
		}
	}
	if err := s.enter(); err != nil {
		return err // logFS hides a disk error from Pebble
	}
	defer s.calls.Done()
	if sync {
		s.mark.advance(uint64(w.batch.SeqNum()) + uint64(w.batch.Count()))
	}
	return w.batch.Close()
}

// pendingWrite is a write for [Store.runWriter].
type pendingWrite struct {
	batch *pebble.Batch
	sync  bool
}

// apply makes the changes visible and queues them for the disk.
func (s *Store) apply(w *Write, sync bool) error {
	s.applying.Begin()
	defer s.applying.End()
	if err := s.enter(); err != nil {
		return err
	}
	defer s.calls.Done()
	select {
	case s.writes <- pendingWrite{w.changes(), sync}:
	case <-s.broken:
		return s.Failed()
	}
	select {
	case <-s.applied:
		return nil
	case <-s.broken:
		return s.Failed()
	}
}

// runWriter applies writes until the store is closed or fails.
func (s *Store) runWriter() error {
	for w := range s.writes {
		if err := s.Failed(); err != nil {
			return err
		}
		if err := w.applyTo(s.db); err != nil {
			return err
		}
		select {
		case s.applied <- struct{}{}:
		case <-s.broken:
		}
	}
	return nil
}

func (w pendingWrite) applyTo(db *pebble.DB) error {
	if !w.sync {
		return db.Apply(w.batch, pebble.NoSync)
	}
	// Pebble does not sync an empty batch, but earlier commits depend on this sync.
	if w.batch.Empty() {
		if err := w.batch.LogData(nil, nil); err != nil {
			return err
		}
	}
	return db.ApplyNoSyncWait(w.batch, pebble.Sync)
}

// runOrFail runs f with [guarded], but returns early if the store fails. Pebble blocks writes for as long as it cannot
// flush its memory tables.
func (s *Store) runOrFail(f func() error) error {
	select {
	case err := <-guarded(f):
		return err
	case <-s.broken:
		return s.Failed()
	}
}

// guarded runs f in its own goroutine and sends the result on the returned channel. Pebble may end that goroutine with
// a panic or through its logger.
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

// onBackgroundError handles a failed flush or compaction. Pebble itself would retry forever, and without a pause if a
// file is corrupt.
func (s *Store) onBackgroundError(err error) {
	if pebble.IsCorruptionError(err) {
		s.fail(err)
		runtime.Goexit()
	}
	switch faults := s.faults.Add(1); {
	case faults == 1:
		logger.Warnw("the disk refuses what the store writes, it is tried again", "error", err)
	case faults >= maxFaults:
		s.fail(err)
	}
}

// onBackgroundDone resets the error count after a successful flush or compaction.
func (s *Store) onBackgroundDone(err error) {
	if err == nil {
		s.faults.Store(0)
	}
}

// Put atomically stores the values and deletes the keys whose value is nil. sync is as for [Store.Commit].
func (s *Store) Put(values map[string][]byte, sync bool) error {
	const overhead = 16 // of the batch, and of each record
	size := overhead
	for key, value := range values {
		size += overhead + len(key) + len(value)
	}
	w := &Write{batch: s.db.NewBatchWithSize(size)}
	keys := slices.AppendSeq(make([]string, 0, len(values)), maps.Keys(values))
	slices.Sort(keys) // Pebble inserts ascending keys faster
	for _, key := range keys {
		var err error
		if value := values[key]; value == nil {
			err = w.Delete([]byte(key))
		} else {
			err = w.Set([]byte(key), value)
		}
		if err != nil {
			return err
		}
	}
	return s.Commit(w, sync)
}

// Get returns the value of a key, or nil if there is none.
func (s *Store) Get(key []byte) (value []byte, err error) {
	// Pebble's own Get ignores the filters of the lowest level, which holds most of an old store. It would read and
	// decompress a block for each missing key, such as the id of a new payment.
	err = s.iterate(&pebble.IterOptions{UseL6Filters: true}, func(it *pebble.Iterator) error {
		if it.SeekPrefixGE(key) { // the prefix is the whole key
			value = append([]byte{}, it.Value()...)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return value, nil
}

// Each calls visit for every key with the prefix, in order. The slices are valid only during the call.
func (s *Store) Each(prefix []byte, visit func(key, value []byte) error) error {
	upper := append([]byte(nil), prefix...)
	upper[len(upper)-1]++ // prefixes end in a byte below 0xff
	return s.Range(prefix, upper, false, func(key, value []byte) (bool, error) { return true, visit(key, value) })
}

// Range calls visit for the keys in [lower, upper) until it returns false. The order is descending if backwards is set.
// The slices are valid only during the call.
func (s *Store) Range(lower, upper []byte, backwards bool, visit func(key, value []byte) (more bool, err error)) error {
	return s.iterate(&pebble.IterOptions{LowerBound: lower, UpperBound: upper}, func(it *pebble.Iterator) error {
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
	})
}

// iterate calls read with a new iterator. It returns the error of read, or else the iterator's.
func (s *Store) iterate(options *pebble.IterOptions, read func(*pebble.Iterator) error) (err error) {
	if err := s.enter(); err != nil {
		return err
	}
	defer s.calls.Done()
	it, err := s.db.NewIter(options)
	if err != nil {
		return fmt.Errorf("reading store: %w", wrapCorruption(err))
	}
	defer func() {
		if cerr := it.Close(); err == nil && cerr != nil { // this error ended the reading
			err = fmt.Errorf("reading store: %w", wrapCorruption(cerr))
		}
	}()
	return read(it)
}

// fatalLogger handles Pebble's fatal errors. The process must stay responsive, so it fails the store and ends only the
// calling goroutine.
type fatalLogger struct{ store *Store }

func (fatalLogger) Infof(string, ...any) {}

func (fatalLogger) Errorf(format string, args ...any) {
	logger.Errorw("store", "error", fmt.Sprintf(format, args...))
}

func (l fatalLogger) Fatalf(format string, args ...any) {
	l.store.fail(fmt.Errorf(format, args...))
	runtime.Goexit()
}
