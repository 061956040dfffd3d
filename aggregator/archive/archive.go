package archive

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	lru "github.com/hashicorp/golang-lru/v2"
	log "github.com/ipfs/go-log/v2"
	"github.com/prometheus/client_golang/prometheus"
)

var logger = log.Logger("allegro/archive")

const (
	// maxCommit is the maximum number of payments in one synced commit, about 1 MB.
	maxCommit = 512
	// maxCached is the number of parsed payments that are cached. A change to any other payment requires a read.
	maxCached = 8_192
	// maxRecent is the number of payments whose latest change [Archive.Since] can return.
	maxRecent = 16_384
	// retainInterval is the time between retention checks while nothing changes.
	retainInterval = time.Minute
)

// Config configures an [Archive].
type Config struct {
	Rules *fastpay.Rules
	Store *replica.Store
	// Source provides the payments to archive.
	Source Source
	// Limits are the limits of the source's Board.
	Limits    fastpay.BoardLimits
	Retention Retention
	// Now is the clock, which the source must share. See [Clock].
	Now        func() time.Time
	Registerer prometheus.Registerer
}

// Source is a peer's in-memory store of payments. [replica.Replica] implements it and documents the methods. See also
// [Committer].
type Source interface {
	Since(version uint64, max int) replica.Changes
	Record(id fastpay.ID) (replica.Record, bool)
	Changed() <-chan struct{}
	Read(f func(*fastpay.Board))
	Update(f func(*fastpay.Board)) error
}

// Committer is an optional capability of a [Source] that uses the archive's store. [replica.Replica] implements it.
type Committer interface {
	// Commit makes the source's unsaved payments and votes durable in the same synced write as more.
	Commit(more *replica.Write) error
}

// Archive stores payments on disk. Create it with [Open] and run it once. It can be queried before it runs, and is safe
// for concurrent use.
type Archive struct {
	cfg     Config
	metrics *metrics
	store   func(*replica.Write) error // makes a write durable

	// Only Open and Run use these fields.
	state           state
	archivedVersion uint64                  // Board version up to which all changes are archived
	height          uint64                  // latest block height when awaitingBlock was last updated
	unarchived      []fastpay.ID            // payments that the Board had at startup and the archive lacks
	awaitingBlock   map[fastpay.ID]struct{} // certified payments for which no block has been seen since the QC
	uncertified     map[fastpay.ID]struct{} // archived payments that are neither certified nor final
	finalFrom       uint64                  // no payment became final earlier, in Unix microseconds; see [Archive.retain]
	dropped         int                     // number of keys under storekey.AggregatorDropped
	encoder         entryEncoder

	maxUncertified, maxDropped int // sizes that trigger a sweep

	// planKeys is locked for an idempotency key until its plan is durable. It is acquired before visible.
	planKeys wake.KeyMutex[common.Hash]

	// visible guards the fields below. It is write-locked until a commit is on disk, so that readers never see data
	// that a crash could undo.
	visible     sync.RWMutex
	cache       *lru.Cache[fastpay.ID, *entry]
	finals      *lru.Cache[fastpay.ID, bool] // the latest final payments, and whether each has a QC
	recent      recent
	indexed     uint64 // position up to which the search index is complete
	unsubmitted int    // number of planned payments that are not known to be submitted
	plannedFrom uint64 // none of those was planned earlier, in Unix microseconds
	changed     wake.Broadcast
	failed      error
}

// Open opens the archive in a store and restores the chain state of the previous run to the source's Board. The source
// must not be running yet.
func Open(cfg Config) (*Archive, error) {
	cache, err := lru.New[fastpay.ID, *entry](maxCached)
	if err != nil {
		return nil, fmt.Errorf("archive: %w", err)
	}
	// In a catch-up, a validator lists all the final payments that it keeps, and each of them is passed to HasFinal.
	finals, err := lru.New[fastpay.ID, bool](2 * fastpay.DefaultBoardLimits().Settled)
	if err != nil {
		return nil, fmt.Errorf("archive: %w", err)
	}
	a := &Archive{
		cfg: cfg, metrics: newMetrics(cfg.Registerer), cache: cache, finals: finals, recent: newRecent(),
		awaitingBlock: make(map[fastpay.ID]struct{}), uncertified: make(map[fastpay.ID]struct{}),
		maxUncertified: withSlack(cfg.Limits.Open), maxDropped: withSlack(cfg.Limits.Settled),
	}
	if source, ok := cfg.Source.(Committer); ok {
		a.store = source.Commit
	} else {
		a.store = func(w *replica.Write) error { return cfg.Store.Commit(w, true) }
		logger.Warn("Config.Source lacks the method Commit of archive.Committer: the archive's writes do not include the source's own data")
	}
	if a.state, err = loadState(cfg.Store); err != nil {
		return nil, err
	}
	if a.indexed, err = loadIndexed(cfg.Store); err != nil {
		return nil, err
	}
	if err := errors.Join(a.restore(), a.countUnsubmitted()); err != nil {
		return nil, fmt.Errorf("archive: %w", err)
	}
	a.metrics.observe(&a.state)
	return a, nil
}

// Run archives changes until ctx ends. A store failure stops the archiving but not the peer: see [Archive.Failed].
func (a *Archive) Run(ctx context.Context) error {
	ticker := time.NewTicker(retainInterval)
	defer ticker.Stop()
	for {
		changed := a.cfg.Source.Changed()
		more, err := a.step()
		if err == nil && !more {
			more, err = a.retain()
		}
		if err == nil && !more {
			more, err = a.indexOlder()
		}
		if err == nil {
			err = a.cfg.Store.Failed() // detects a failure while there is nothing to archive
		}
		if err != nil {
			a.fail(err)
			a.cfg.Source.Read(func(b *fastpay.Board) { b.RetainFrom(0) })
			<-ctx.Done()
			return ctx.Err()
		}
		if more {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			continue
		}
		select {
		case <-changed:
		case <-ticker.C:
		case <-a.cfg.Store.Broken():
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Failed returns the error that stopped the archive, or nil. A stopped archive answers no queries.
func (a *Archive) Failed() error {
	a.visible.RLock()
	defer a.visible.RUnlock()
	return a.failed
}

func (a *Archive) fail(err error) {
	a.visible.Lock()
	defer a.visible.Unlock()
	a.failed = fmt.Errorf("the archive has stopped: %w", err)
	logger.Errorw("the archive has stopped", "error", err)
	a.changed.Notify()
}

// step archives one batch of changes and reports whether more remain.
func (a *Archive) step() (more bool, err error) {
	changes := a.cfg.Source.Since(a.archivedVersion, maxCommit)
	c := a.newCommit()
	c.state.Finalized = changes.Finalized
	for _, r := range changes.Records {
		if err := c.put(r); err != nil {
			return false, err
		}
	}
	// A new block determines the lead of earlier QCs, but the Board does not count that as a change. The block has executed
	// most of those payments, so its changes come first.
	if changes.Latest.Number != a.height && !changes.More {
		a.height = changes.Latest.Number
		for id := range a.awaitingBlock {
			if err := c.putID(id); err != nil {
				return false, err
			}
		}
	}
	n := min(len(a.unarchived), maxCommit)
	for _, id := range a.unarchived[:n] {
		if err := c.putID(id); err != nil {
			return false, err
		}
	}
	if err := c.sweep(); err != nil {
		return false, err
	}
	if err := c.run(); err != nil {
		return false, err
	}
	a.archivedVersion, a.unarchived = changes.UpTo, a.unarchived[n:]
	a.cfg.Source.Read(a.retainUnarchived)
	return changes.More || len(a.unarchived) > 0, nil
}

// retainUnarchived keeps the Board from evicting a payment whose last change is not archived yet.
func (a *Archive) retainUnarchived(b *fastpay.Board) { b.RetainFrom(a.archivedVersion + 1) }

// commit is a set of changes that become durable and visible together.
type commit struct {
	a       *Archive
	write   *replica.Write
	at      time.Time
	state   state
	entries map[fastpay.ID]*entry // changed entries; nil for dropped ones
	order   []fastpay.ID          // keys of entries, in insertion order
}

func (a *Archive) newCommit() *commit {
	return &commit{a: a, write: a.cfg.Store.NewWrite(), at: a.cfg.Now(), state: a.state, entries: make(map[fastpay.ID]*entry)}
}

// putID archives a payment if the source still has it.
func (c *commit) putID(id fastpay.ID) error {
	if _, changed := c.entries[id]; changed {
		return nil
	}
	r, known := c.a.cfg.Source.Record(id)
	if !known {
		return nil
	}
	return c.put(r)
}

// put archives a record. Only the first record of a payment in a commit is used; later changes go into the next commit.
func (c *commit) put(r replica.Record) error {
	id := r.Tx.ID()
	if _, twice := c.entries[id]; twice {
		return nil
	}
	old, err := c.a.load(id)
	if err != nil {
		return err
	}
	e := merge(old, r, c.at)
	if old == nil {
		if dropped, err := c.a.cfg.Store.Get(keyOf(storekey.AggregatorDropped, id)); err != nil || dropped != nil {
			return err
		}
		c.state.Positions++
		e.position = c.state.Positions
	}
	value, err := c.a.encoder.encode(e)
	if err != nil {
		return err
	}
	switch e.stored = fingerprintOf(value); {
	case old == nil:
		c.state.Payments++
	case old.stored == e.stored:
		return nil
	default:
		c.state.Bytes -= entryBytes(old.stored.size)
	}
	c.state.Bytes += entryBytes(len(value))
	c.entries[id], c.order = e, append(c.order, id)
	return errors.Join(c.write.Set(keyOf(storekey.AggregatorEntry, id), value), c.index(old, e))
}

// load returns a payment's entry from the cache or the store, or nil if it is not archived.
func (a *Archive) load(id fastpay.ID) (*entry, error) {
	if e, ok := a.cache.Get(id); ok {
		return e, nil
	}
	stored, err := a.cfg.Store.Get(keyOf(storekey.AggregatorEntry, id))
	if stored == nil || err != nil {
		return nil, err
	}
	s, err := decodeStored(stored)
	if err != nil {
		return nil, err
	}
	e, err := s.entry(a.cfg.Rules)
	if err != nil {
		return nil, fmt.Errorf("archived payment %s fails verification although the Board holds it: %w", id, err)
	}
	e.stored = fingerprintOf(stored)
	return e, nil
}

// index updates the secondary indexes of an entry. old is nil for a new entry.
func (c *commit) index(old, e *entry) error {
	tx := e.record.Tx
	id := tx.ID()
	var errs []error
	if old == nil {
		for _, key := range [][]byte{keyPosition(e.position), keyAccount(tx.Sender(), e.position), keyAccount(tx.Recipient(), e.position)} {
			errs = append(errs, c.write.Set(key, id[:]))
		}
	} else if hash, had := chainTx(old.record.Stage, old.record.Outcome); had {
		errs = append(errs, c.write.Delete(keyOf(storekey.AggregatorChainTx, hash)))
	}
	if hash, has := chainTx(e.record.Stage, e.record.Outcome); has {
		errs = append(errs, c.write.Set(keyOf(storekey.AggregatorChainTx, hash), id[:]))
	}
	if old == nil || !reflect.DeepEqual(old.record.Evidence, e.record.Evidence) {
		if old != nil {
			errs = append(errs, (&candidate{entry: old}).eachTerm(e.position, c.write.Delete))
		}
		errs = append(errs, (&candidate{entry: e}).eachTerm(e.position, func(key []byte) error { return c.write.Set(key, id[:]) }))
	}
	if e.record.Final {
		errs = append(errs, c.write.Delete(keyOf(storekey.AggregatorOpen, id)), c.write.Set(keyFinal(e.finalAt, id), nil))
		c.a.finalFrom = min(c.a.finalFrom, micros(e.finalAt))
	} else if old == nil || certifiedFlag(old) != certifiedFlag(e) {
		errs = append(errs, c.write.Set(keyOf(storekey.AggregatorOpen, id), []byte{certifiedFlag(e)}))
	}
	return errors.Join(errs...)
}

// certifiedFlag returns the value to store under storekey.AggregatorOpen.
func certifiedFlag(e *entry) byte {
	if e.record.QC != nil {
		return 1
	}
	return 0
}

// run syncs the changes to disk and then publishes them.
func (c *commit) run() error {
	if c.write.Empty() {
		return nil
	}
	a := c.a
	c.state.Clock = micros(c.at)
	indexed := a.indexed
	if indexed == a.state.Positions { // new payments are indexed as they are written
		indexed = c.state.Positions
	}
	value, err := c.state.encode()
	if err == nil {
		err = errors.Join(c.write.Set([]byte{storekey.AggregatorState}, value), saveIndexed(c.write, indexed))
	}
	if err != nil {
		return err
	}
	a.visible.Lock()
	defer a.visible.Unlock()
	for id, e := range c.entries {
		if e != nil {
			continue
		}
		if err := c.dropPlan(id, withPayment); err != nil {
			return err
		}
	}
	start := time.Now()
	if err := a.store(c.write); err != nil {
		return err
	}
	a.metrics.syncTime.Observe(time.Since(start).Seconds())
	a.state, a.indexed = c.state, indexed
	a.metrics.observe(&a.state)
	for _, id := range c.order {
		a.publish(id, c.entries[id])
	}
	a.changed.Notify()
	return nil
}

// publish makes a changed entry visible, or removes it if e is nil. The caller holds visible.
func (a *Archive) publish(id fastpay.ID, e *entry) {
	delete(a.awaitingBlock, id)
	delete(a.uncertified, id)
	if e == nil {
		a.cache.Remove(id)
		a.finals.Remove(id)
		a.recent.remove(id)
		return
	}
	a.cache.Add(id, e)
	if e.record.Final {
		a.finals.Add(id, e.record.QC != nil)
	}
	a.recent.touch(id)
	t := &e.record.Timeline
	if e.record.QC != nil && !t.QC.IsZero() && t.NextBlock.IsZero() && e.record.Outcome == nil && !e.record.Final {
		a.awaitingBlock[id] = struct{}{}
	}
	if e.record.QC == nil && !e.record.Final {
		a.uncertified[id] = struct{}{}
	}
}
