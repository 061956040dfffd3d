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

// past is what a wallet keeps for good of the payments from and to its accounts: when it learned each
// thing, written together with the evidence itself, and that evidence too once the Board lets go of it.
// A payment's place is the moment in which it was first seen, so that lists are in the order of time
// over any restart. The replica's mu guards it.
type history struct {
	store       *Store
	accounts    map[common.Address]struct{}
	last        uint64              // the highest place
	reserved    map[uint64]struct{} // places that the store may not have yet
	searchHints map[uint64]uint64   // where lately searches for a free place have ended, by where they began
	changed     []fastpay.Item      // since the last save
	evicted     []fastpay.Gone      // the same
}

// pastEntry is a payment as the past has it.
type historyEntry struct {
	ID           fastpay.ID
	Payer, Payee common.Address
	Steps        []historyStep
	Next         uint64           // when the height first moved after the QC, 0 if that was not seen
	Evicted      *evictedEvidence `rlp:"optional"` // nil as long as the Board holds the payment
}

// pastStep is a step with its time in microseconds of the Unix epoch, 0 if that is not known.
type historyStep struct{ At, Height, Signer, Kind uint64 }

// pastEvidence is what the Board had of a payment that it has let go.
type evictedEvidence struct {
	Log    []byte // see [fastpay.Gone.AppendLog]
	Stage  string
	Cause  string     // with what follows, what of the evidence rests on other payments
	Parent fastpay.ID // or zeros
}

func historyKey(position uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{storekey.PeerHistory}, position)
}

func positionKey(id fastpay.ID) []byte { return append([]byte{storekey.PeerHistoryIndex}, id[:]...) }

// openPast returns the past in a store.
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

// watch begins to keep the payments of further accounts, with those that the Board holds. What an
// earlier run saw of them gets its times back; of those that a version without a past has left, the
// expiry tells about when they were made.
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
			i.SetNote(nil)
			r.stepLogOf(i)
		}
	}
	for _, a := range accounts {
		for _, id := range slices.Backward(r.board.Account(a, r.board.Len())) {
			if i, held := r.board.Item(id); held && !p.owns(i.Tx()) { // which was kept already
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

// madeAbout is when a payment was made if its payer gave it the usual life, in microseconds of the Unix
// epoch.
func (r *Replica) estimatedCreation(tx *fastpay.Tx) uint64 {
	expiry, life := tx.Envelope().ValidBefore, r.cfg.Rules.DefaultLife()
	return (expiry - min(life, expiry)) * 1_000_000
}

// touch notes that a payment changes. One whose time was over when it came is listed where it was made:
// a wallet that begins with its keys alone hears of its past in any order.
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

// maxSearched bounds the searches that are remembered: many payments can have one expiry.
const maxSearchHints = 1_024

// place returns the first free place from one on.
func (p *history) allocate(from uint64) uint64 {
	at := max(from, p.searchHints[from], 1)
	if at <= p.last {
		if len(p.searchHints) == maxSearchHints {
			clear(p.searchHints)
		}
		defer func() { p.searchHints[from] = at + 1 }()
	}
	for ; at <= p.last; at++ {
		_, given := p.reserved[at]
		if value, err := p.store.Get(historyKey(at)); !given && value == nil || err != nil { // which the next save tells
			break
		}
	}
	p.last = max(p.last, at)
	p.reserved[at] = struct{}{}
	return at
}

// placeOf returns a payment's place, 0 if it has none.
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

// has reports whether a payment of the wallet's accounts is in the past already.
func (p *history) has(tx *fastpay.Tx) bool {
	if !p.owns(tx) {
		return false
	}
	position, err := p.positionOf(tx.ID())
	return position != 0 && err == nil // else the next save tells
}

// entryAt returns what the past has at a place, nil if there is nothing.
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

// entryOf returns what the past has of a payment, nil if it has nothing.
func (p *history) entryOf(id fastpay.ID) (*historyEntry, uint64, error) {
	position, err := p.positionOf(id)
	if err != nil || position == 0 {
		return nil, 0, err
	}
	e, err := p.entryAt(position)
	return e, position, err
}

// recall fills a trail with what an earlier run saw. What cannot be read is as if it had not been seen:
// the store has failed then.
func (p *history) restore(r *Replica, i fastpay.Item, t *stepLog) {
	e, position, err := p.entryOf(i.ID())
	if err != nil {
		logger.Errorw("cannot read a payment's timeline", "tx", i.ID(), "error", err)
	}
	switch {
	case e == nil:
	case e.Evicted != nil && !i.Final():
		t.archived = true // a peer has told of it again
	default:
		t.position = position
		e.replay(r, t)
	}
}

// tell adds the steps of an entry to a trail.
func (e *historyEntry) replay(r *Replica, t *stepLog) {
	for _, s := range e.Steps {
		if s.Kind >= uint64(len(stepKinds)) || !stepKinds[s.Kind].Holds(t.stage) {
			continue
		}
		at := r.storedTick(s.At)
		t.add(step{at, uint32(s.Height), int16(s.Signer), stepKind(s.Kind)})
		if stepKinds[s.Kind] == EventCertified {
			t.qc, t.height = at, s.Height
		}
	}
	t.next = r.storedTick(e.Next)
}

// recalled is the tick of a stored moment.
func (r *Replica) storedTick(micros uint64) tick {
	if micros == 0 {
		return 0
	}
	if t := tick(int64(micros) - r.started.UnixMicro()); t < 0 {
		return t
	} else {
		return t + 1 // the clock was set back since
	}
}

// entry is a payment as it is stored.
func (r *Replica) entry(tx *fastpay.Tx, t *stepLog) *historyEntry {
	stored := func(t tick) uint64 {
		if t == 0 {
			return 0
		}
		return uint64(r.timeOf(t).UnixMicro())
	}
	e := &historyEntry{ID: tx.ID(), Payer: tx.Sender(), Payee: tx.Recipient(), Next: stored(t.next), Steps: make([]historyStep, len(t.steps))}
	for n, s := range t.steps {
		e.Steps[n] = historyStep{stored(s.at), uint64(s.height), uint64(s.signer), uint64(s.kind)}
	}
	return e
}

// leaving is a payment that the Board has let go and that is still to be written.
type eviction struct {
	fastpay.Gone
	position uint64
	entry    *historyEntry // nil: it is on disk as it stands
}

// save adds what has changed to a write, and returns what has left the Board, for [past.keep]: the
// Board's owner waits for this and not for that.
func (p *history) save(r *Replica, w *Write) (left []eviction, err error) {
	clear(p.reserved) // the last save is over
	for _, i := range p.changed {
		t := i.Note().(*stepLog)
		t.unsaved = false
		if _, held := r.board.Item(i.ID()); held {
			p.reserved[t.position] = struct{}{}
			err = errors.Join(err, p.put(w, t.position, r.entry(i.Tx(), t)))
		}
	}
	for _, g := range p.evicted {
		l := eviction{Gone: g}
		if t, _ := g.Note().(*stepLog); t != nil && t != unloaded {
			if t.position == 0 {
				continue
			}
			l.position, l.entry = t.position, r.entry(g.Tx(), t)
		} else if !p.owns(g.Tx()) {
			continue
		}
		left = append(left, l)
	}
	clear(p.changed)
	p.changed, p.evicted = p.changed[:0], nil
	return left, err
}

// put writes an entry.
func (p *history) put(w *Write, position uint64, e *historyEntry) error {
	value, err := rlp.EncodeToBytes(e)
	if err != nil {
		return fmt.Errorf("encoding the history entry of payment %s: %w", e.ID, err)
	}
	return errors.Join(w.Set(historyKey(position), value), w.Set(positionKey(e.ID), binary.BigEndian.AppendUint64(nil, position)))
}

// keep adds what has left the Board to a write: what is final with its evidence, for good. Others had
// no quorum, and anybody can make them for free: they are forgotten.
func (p *history) saveEvicted(w *Write, left []eviction) error {
	for _, l := range left {
		if !l.Final() {
			if err := errors.Join(w.Delete(historyKey(l.position)), w.Delete(positionKey(l.Tx().ID()))); err != nil {
				return err
			}
			continue
		}
		if l.entry == nil {
			var err error
			if l.entry, l.position, err = p.entryOf(l.Tx().ID()); err != nil {
				return err
			}
			if l.entry == nil {
				return fmt.Errorf("store is damaged: payment %s has no history entry", l.Tx().ID())
			}
		}
		stage, evidence := l.Stage()
		l.entry.Evicted = &evictedEvidence{l.AppendLog(nil), string(stage), string(evidence.Cause), evidence.Parent}
		if err := p.put(w, l.position, l.entry); err != nil {
			return err
		}
	}
	return nil
}

// record returns what is known of a payment that the Board has let go.
func (p *history) record(r *Replica, id fastpay.ID) (Record, bool) {
	e, _, err := p.entryOf(id)
	if err != nil {
		logger.Errorw("cannot read a payment from the history", "tx", id, "error", err)
	}
	if e == nil {
		return Record{}, false
	}
	return e.record(r)
}

// record returns what the entry has of a payment, unless the Board has it or the network file does not
// take it any more.
func (e *historyEntry) record(r *Replica) (Record, bool) {
	if e.Evicted == nil {
		return Record{}, false
	}
	b := fastpay.NewBoard(r.cfg.Rules, fastpay.BoardLimits{Open: 1, PerSlot: 1, Settled: 1})
	if err := b.Restore(e.Evicted.Log, new(fastpay.Restored)); err != nil {
		logger.Errorw("cannot read a payment from the history", "tx", e.ID, "error", err)
		return Record{}, false
	}
	rec, ok := recordOf(b, e.ID)
	if !ok {
		return rec, false
	}
	rec.Stage = fastpay.Stage(e.Evicted.Stage)
	if rec.Evidence != nil {
		rec.Evidence.Cause, rec.Evidence.Parent = fastpay.Cause(e.Evicted.Cause), e.Evicted.Parent
	}
	t := &stepLog{stage: rec.Stage}
	e.replay(r, t)
	rec.Timeline = r.timeline(t)
	return rec, true
}
