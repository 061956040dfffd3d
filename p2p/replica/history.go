package replica

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// history is a wallet's permanent record of the payments from and to its accounts. It stores each payment's timeline in
// the same write as the evidence, and takes over the evidence when the Board evicts the payment. A payment's position
// is the time at which it was first seen, so lists stay in time order across restarts. The replica's mu guards it.
type history struct {
	store       *Store
	accounts    map[common.Address]struct{}
	last        uint64              // highest position in use
	reserved    map[uint64]struct{} // allocated positions that may not be in the store yet
	searchHints map[uint64]uint64   // end of recent searches for a free position, by their start
	changed     []fastpay.Item      // since the last save
	finished    []fastpay.Item      // final payments in the last save
	evicted     []fastpay.Gone      // since the last save, except for those in deferred
	deferred    []eviction          // evicted payments whose stored entries lack only the evidence; the oldest first
	taken       int                 // the number of them that the last save has written
}

// historyEntry is the stored form of a payment in the history.
type historyEntry struct {
	ID           fastpay.ID
	Payer, Payee common.Address
	Steps        []historyStep
	Next         uint64           // when the first block after the QC was seen; 0 if it was not
	Evicted      *evictedEvidence `rlp:"optional"` // nil while the Board holds the payment
}

// historyStep is the stored form of a step. At is in Unix microseconds, or 0 if unknown.
type historyStep struct{ At, Height, Signer, Kind uint64 }

// evictedEvidence is the Board's data on a payment at the time of its eviction.
type evictedEvidence struct {
	Log    []byte // see [fastpay.Gone.AppendLog]
	Stage  string
	Cause  string     // Cause and Parent are stored because they are derived from other payments
	Parent fastpay.ID // zero if there is none
}

func historyKey(position uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 1+8), storekey.PeerHistory), position)
}

func positionKey(id fastpay.ID) []byte {
	return append(append(make([]byte, 0, 1+len(id)), storekey.PeerHistoryIndex), id[:]...)
}

func openHistory(store *Store) (*history, error) {
	p := &history{store: store, accounts: make(map[common.Address]struct{}), reserved: make(map[uint64]struct{}), searchHints: make(map[uint64]uint64)}
	err := store.Range([]byte{storekey.PeerHistory}, []byte{storekey.PeerHistory + 1}, true, func(key, _ []byte) (bool, error) {
		p.last = binary.BigEndian.Uint64(key[1:])
		return false, nil
	})
	return p, err
}

func (p *history) owns(tx *fastpay.Tx) bool {
	_, from := p.accounts[tx.Sender()]
	_, to := p.accounts[tx.Recipient()]
	return from || to
}

// watch adds accounts to the history, including their payments that are already on the Board. Payments from an earlier
// run get their timelines back. Payments without a history entry, which an older version may have stored, are
// positioned at their estimated creation time.
func (p *history) watch(r *Replica, accounts []common.Address) error {
	var unlisted []fastpay.Item
	var errs []error
	add := func(i fastpay.Item) {
		position, err := p.positionOf(i.ID())
		errs = append(errs, err)
		switch {
		case position == 0:
			unlisted = append(unlisted, i)
		case !i.Final():
			t, stored := r.stepLogOf(i), r.loadStepLog(i)
			stored.backlog = t.backlog
			*t = *stored
		}
	}
	for _, a := range accounts {
		for _, id := range slices.Backward(r.board.Account(a, r.board.Len())) {
			if i, held := r.board.Item(id); held && !p.owns(i.Tx()) { // payments of accounts that are already watched have been added
				add(i)
			}
		}
		p.accounts[a] = struct{}{}
	}
	slices.SortStableFunc(unlisted, func(x, y fastpay.Item) int {
		return cmp.Or(cmp.Compare(r.estimatedCreation(x.Tx()), r.estimatedCreation(y.Tx())), cmp.Compare(x.Tx().Seq(), y.Tx().Seq()))
	})
	for _, i := range unlisted {
		t := r.stepLogOf(i)
		t.position = p.allocate(min(r.estimatedCreation(i.Tx()), uint64(r.started.UnixMicro())))
		p.markChanged(i, t)
	}
	return errors.Join(errs...)
}

// estimatedCreation returns when a payment was created if it has the default lifetime, in Unix microseconds.
func (r *Replica) estimatedCreation(tx *fastpay.Tx) uint64 {
	expiry, life := tx.Envelope().ValidBefore, r.cfg.Rules.DefaultLife()
	return (expiry - min(life, expiry)) * 1_000_000
}

// touch marks a payment as changed, and allocates its position if it is new. A payment that has already expired is
// positioned at its estimated creation time, because a restored wallet receives its history in any order.
func (p *history) touch(r *Replica, i fastpay.Item, t *stepLog, now time.Time) {
	if t.position == 0 {
		if t.archived || !p.owns(i.Tx()) {
			return
		}
		at := uint64(now.UnixMicro())
		if i.Tx().Envelope().ValidBefore*1_000_000 < at {
			at = r.estimatedCreation(i.Tx())
		}
		t.position = p.allocate(at)
	}
	p.markChanged(i, t)
}

func (p *history) markChanged(i fastpay.Item, t *stepLog) {
	if t.position != 0 && !t.unsaved {
		t.unsaved = true
		p.changed = append(p.changed, i)
	}
}

// maxSearchHints limits searchHints. The hints exist because many payments can have the same expiry.
const maxSearchHints = 1_024

// allocate reserves and returns the first free position at or after from.
func (p *history) allocate(from uint64) uint64 {
	at := max(from, p.searchHints[from], 1)
	if from <= p.last {
		if len(p.searchHints) == maxSearchHints {
			clear(p.searchHints)
		}
		defer func() { p.searchHints[from] = at + 1 }()
	}
	for ; at <= p.last; at++ {
		if _, given := p.reserved[at]; given {
			continue
		}
		if value, err := p.store.Get(historyKey(at)); value == nil || err != nil { // the next save reports the error
			break
		}
	}
	p.last = max(p.last, at)
	p.reserved[at] = struct{}{}
	return at
}

// positionOf returns a payment's position, or 0 if it has none.
func (p *history) positionOf(id fastpay.ID) (uint64, error) {
	value, err := p.store.Get(positionKey(id))
	if err != nil || value == nil {
		return 0, err
	}
	if len(value) != 8 {
		return 0, fmt.Errorf("store is damaged: payment %s has a history position of %d bytes", id, len(value))
	}
	return binary.BigEndian.Uint64(value), nil
}

// has reports whether the history already contains a payment.
func (p *history) has(tx *fastpay.Tx) bool {
	if !p.owns(tx) {
		return false
	}
	position, err := p.positionOf(tx.ID())
	return position != 0 && err == nil // the next save reports the error
}

// entryAt returns the entry at a position, or nil if there is none.
func (p *history) entryAt(position uint64) (*historyEntry, error) {
	value, err := p.store.Get(historyKey(position))
	if err != nil || value == nil {
		return nil, err
	}
	return decodeEntry(value)
}

func decodeEntry(value []byte) (*historyEntry, error) {
	e := new(historyEntry)
	if err := rlp.DecodeBytes(value, e); err != nil {
		return nil, fmt.Errorf("store is damaged: history entry: %w", err)
	}
	return e, nil
}

// entryOf returns a payment's entry and position, or nil if there is none.
func (p *history) entryOf(id fastpay.ID) (*historyEntry, uint64, error) {
	position, err := p.positionOf(id)
	if err != nil || position == 0 {
		return nil, 0, err
	}
	e, err := p.entryAt(position)
	return e, position, err
}

// restore fills a step log with the steps from an earlier run. A read error means that the store has failed, and the
// steps are then treated as unknown.
func (p *history) restore(r *Replica, i fastpay.Item, t *stepLog) {
	e, position, err := p.currentEntry(i.ID())
	if err != nil {
		logger.Errorw("cannot read a payment's timeline", "tx", i.ID(), "error", err)
	}
	switch {
	case e == nil:
	case e.Evicted != nil && (!i.Final() || !i.Proved()):
		t.archived = true // a peer has sent the payment again after its eviction
	default:
		t.position = position
		e.replay(r, t)
	}
}

// replay adds an entry's steps to a step log.
func (e *historyEntry) replay(r *Replica, t *stepLog) {
	for _, s := range e.Steps {
		if s.Kind >= uint64(len(stepKinds)) || s.Signer >= fastpay.MaxMembers || !stepKinds[s.Kind].Holds(t.stage) {
			continue
		}
		at := r.storedTick(s.At)
		t.add(step{at, uint32(s.Height), int16(s.Signer), stepKind(s.Kind)})
		if stepKinds[s.Kind] == EventCertified {
			t.qc, t.height = at, uint32(s.Height)
		}
	}
	t.next = r.storedTick(e.Next)
}

// storedTick converts stored Unix microseconds to a tick.
func (r *Replica) storedTick(micros uint64) tick {
	if micros == 0 {
		return 0
	}
	if t := tick(int64(micros) - r.started.UnixMicro()); t < 0 {
		return t
	} else {
		return t + 1 // the clock has been set back
	}
}

// fill sets e to the stored form of a payment, and returns e.
func (e *historyEntry) fill(r *Replica, tx *fastpay.Tx, t *stepLog) *historyEntry {
	stored := func(t tick) uint64 {
		if t == 0 {
			return 0
		}
		return uint64(r.timeOf(t).UnixMicro())
	}
	*e = historyEntry{ID: tx.ID(), Payer: tx.Sender(), Payee: tx.Recipient(), Next: stored(t.next), Steps: slices.Grow(e.Steps[:0], len(t.steps))}
	for _, s := range t.steps {
		e.Steps = append(e.Steps, historyStep{stored(s.at), uint64(s.height), uint64(s.signer), uint64(s.kind)})
	}
	return e
}

// save adds the changed entries to w, and returns evicted payments for [history.saveEvicted]. Only save runs under
// the Board's lock.
func (p *history) save(r *Replica, w *Write) (left []eviction, err error) {
	clear(p.reserved) // the previous save has been applied
	p.unloadFinished(r)
	left, err = p.takeEvicted(r, w)
	// These writes follow the deletions, because an evicted payment may have arrived again, with a new step log.
	var entry historyEntry
	for _, i := range p.changed {
		t := i.Note().(*stepLog)
		t.unsaved = false
		if current, held := r.board.Item(i.ID()); !held || current.Note() != t {
			continue
		}
		p.reserved[t.position] = struct{}{}
		err = errors.Join(err, p.put(w, t.position, entry.fill(r, i.Tx(), t), t.indexed))
		if t.indexed = true; i.Final() {
			p.finished = append(p.finished, i)
		}
	}
	clear(p.changed)
	p.changed = p.changed[:0]
	return left, err
}

// unloadFinished drops the step logs of the final payments of the last save, unless they still expect a step or hold more
// than their entries.
func (p *history) unloadFinished(r *Replica) {
	for _, i := range p.finished {
		if t := r.readStepLog(i); r.failed == nil && t.certified && !t.unsaved && !t.awaiting && !t.returned && t.refusals == nil {
			i.SetNote(unloadedLog(t.position))
		}
	}
	p.finished = nil
}

// put adds an entry to w, with the index from its id to its position unless the store has that.
func (p *history) put(w *Write, position uint64, e *historyEntry, indexed bool) error {
	if err := w.setRLP(historyKey(position), e); err != nil || indexed {
		return err
	}
	return w.Set(positionKey(e.ID), binary.BigEndian.AppendUint64(nil, position))
}

// record returns the record of an evicted payment.
func (p *history) record(r *Replica, id fastpay.ID) (Record, bool) {
	e, _, err := p.currentEntry(id)
	if err != nil {
		logger.Errorw("cannot read a payment from the history", "tx", id, "error", err)
	}
	if e == nil {
		return Record{}, false
	}
	return e.record(r)
}

// record rebuilds an evicted payment's record. It returns false if the payment has not been evicted, or is invalid
// under the current network file.
func (e *historyEntry) record(r *Replica) (Record, bool) {
	if e.Evicted == nil {
		return Record{}, false
	}
	b := fastpay.NewBoard(r.cfg.Rules, fastpay.BoardLimits{Open: 1, PerSlot: 1, Settled: 1})
	if err := b.Restore(e.Evicted.Log, new(fastpay.Restored)); err != nil {
		logger.Errorw("cannot read a payment from the history", "tx", e.ID, "error", err)
		return Record{}, false
	}
	item, held := b.Item(e.ID)
	if !held {
		return Record{}, false
	}
	rec := recordOf(b, item).complete()
	rec.Stage = fastpay.Stage(e.Evicted.Stage)
	if rec.Evidence == nil { // it has expired, which the log does not record
		rec.Evidence, rec.Final, rec.Unread, rec.Deadline, rec.DeadlineComplete = new(fastpay.StageEvidence), true, false, 0, false
	}
	rec.Evidence.Cause, rec.Evidence.Parent = fastpay.Cause(e.Evicted.Cause), e.Evicted.Parent
	t := &stepLog{stage: rec.Stage}
	e.replay(r, t)
	rec.Timeline = r.timeline(t)
	return rec, true
}
