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
type past struct {
	store    *Store
	accounts map[common.Address]struct{}
	last     uint64              // the highest place
	given    map[uint64]struct{} // places that the store may not have yet
	searched map[uint64]uint64   // where lately searches for a free place have ended, by where they began
	changed  []fastpay.Item      // since the last save
	gone     []fastpay.Gone      // the same
}

// pastEntry is a payment as the past has it.
type pastEntry struct {
	ID           fastpay.ID
	Payer, Payee common.Address
	Steps        []pastStep
	Next         uint64        // when the height first moved after the QC, 0 if that was not seen
	Left         *pastEvidence `rlp:"optional"` // nil as long as the Board holds the payment
}

// pastStep is a step with its time in microseconds of the Unix epoch, 0 if that is not known.
type pastStep struct{ At, Height, Signer, Kind uint64 }

// pastEvidence is what the Board had of a payment that it has let go.
type pastEvidence struct {
	Log    []byte // see [fastpay.Gone.AppendLog]
	Stage  string
	Cause  string     // with what follows, what of the evidence rests on other payments
	Parent fastpay.ID // or zeros
}

func pastKey(place uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{storekey.PeerHistory}, place)
}

func placeKey(id fastpay.ID) []byte { return append([]byte{storekey.PeerHistoryIndex}, id[:]...) }

// openPast returns the past in a store.
func openPast(store *Store) (*past, error) {
	p := &past{store: store, accounts: make(map[common.Address]struct{}), given: make(map[uint64]struct{}), searched: make(map[uint64]uint64)}
	err := store.Range([]byte{storekey.PeerHistory}, []byte{storekey.PeerHistory + 1}, true, func(key, _ []byte) (bool, error) {
		p.last = binary.BigEndian.Uint64(key[1:])
		return false, nil
	})
	return p, err
}

func (p *past) owns(tx *fastpay.Tx) bool {
	_, from := p.accounts[tx.Sender()]
	_, to := p.accounts[tx.Recipient()]
	return from || to
}

// watch begins to keep the payments of further accounts, with those that the Board holds. What an
// earlier run saw of them gets its times back; of those that a version without a past has left, the
// expiry tells about when they were made.
func (p *past) watch(r *Replica, accounts []common.Address) error {
	var strange []fastpay.Item
	var errs []error
	add := func(i fastpay.Item) {
		place, err := p.placeOf(i.ID())
		errs = append(errs, err)
		switch {
		case place == 0:
			strange = append(strange, i)
		case !i.Final():
			i.SetNote(nil)
			r.trailOf(i)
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
	slices.SortStableFunc(strange, func(x, y fastpay.Item) int {
		return cmp.Or(cmp.Compare(r.madeAbout(x.Tx()), r.madeAbout(y.Tx())), cmp.Compare(x.Tx().Seq(), y.Tx().Seq()))
	})
	for _, i := range strange {
		t := r.trailOf(i)
		t.place = p.place(min(r.madeAbout(i.Tx()), uint64(r.began.UnixMicro())))
		p.mark(i, t)
	}
	return errors.Join(errs...)
}

// madeAbout is when a payment was made if its payer gave it the usual life, in microseconds of the Unix
// epoch.
func (r *Replica) madeAbout(tx *fastpay.Tx) uint64 {
	expiry, life := tx.Envelope().ValidBefore, r.cfg.Rules.DefaultLife()
	return (expiry - min(life, expiry)) * 1_000_000
}

// touch notes that a payment changes. One whose time was over when it came is listed where it was made:
// a wallet that begins with its keys alone hears of its past in any order.
func (p *past) touch(r *Replica, i fastpay.Item, t *trail, now time.Time) {
	if t.place == 0 {
		if t.kept || !p.owns(i.Tx()) {
			return
		}
		at := uint64(now.UnixMicro())
		if i.Tx().Envelope().ValidBefore*1_000_000 < at {
			at = r.madeAbout(i.Tx())
		}
		t.place = p.place(at)
	}
	p.mark(i, t)
}

func (p *past) mark(i fastpay.Item, t *trail) {
	if t.place != 0 && !t.unsaved {
		t.unsaved = true
		p.changed = append(p.changed, i)
	}
}

// maxSearched bounds the searches that are remembered: many payments can have one expiry.
const maxSearched = 1_024

// place returns the first free place from one on.
func (p *past) place(from uint64) uint64 {
	at := max(from, p.searched[from], 1)
	if at <= p.last {
		if len(p.searched) == maxSearched {
			clear(p.searched)
		}
		defer func() { p.searched[from] = at + 1 }()
	}
	for ; at <= p.last; at++ {
		_, given := p.given[at]
		if value, err := p.store.Get(pastKey(at)); !given && value == nil || err != nil { // which the next save tells
			break
		}
	}
	p.last = max(p.last, at)
	p.given[at] = struct{}{}
	return at
}

// placeOf returns a payment's place, 0 if it has none.
func (p *past) placeOf(id fastpay.ID) (uint64, error) {
	value, err := p.store.Get(placeKey(id))
	if err != nil || value == nil {
		return 0, err
	}
	if len(value) != 8 {
		return 0, fmt.Errorf("store is damaged: payment %s has a history position of %d bytes", id, len(value))
	}
	return binary.BigEndian.Uint64(value), nil
}

// has reports whether a payment of the wallet's accounts is in the past already.
func (p *past) has(tx *fastpay.Tx) bool {
	if !p.owns(tx) {
		return false
	}
	place, err := p.placeOf(tx.ID())
	return place != 0 && err == nil // else the next save tells
}

// entryAt returns what the past has at a place, nil if there is nothing.
func (p *past) entryAt(place uint64) (*pastEntry, error) {
	value, err := p.store.Get(pastKey(place))
	if err != nil || value == nil {
		return nil, err
	}
	return decodePast(value)
}

func decodePast(value []byte) (*pastEntry, error) {
	e := new(pastEntry)
	if err := rlp.DecodeBytes(value, e); err != nil {
		return nil, fmt.Errorf("store is damaged: history entry: %w", err)
	}
	return e, nil
}

// entryOf returns what the past has of a payment, nil if it has nothing.
func (p *past) entryOf(id fastpay.ID) (*pastEntry, uint64, error) {
	place, err := p.placeOf(id)
	if err != nil || place == 0 {
		return nil, 0, err
	}
	e, err := p.entryAt(place)
	return e, place, err
}

// recall fills a trail with what an earlier run saw. What cannot be read is as if it had not been seen:
// the store has failed then.
func (p *past) recall(r *Replica, i fastpay.Item, t *trail) {
	e, place, err := p.entryOf(i.ID())
	if err != nil {
		logger.Errorw("cannot read a payment's timeline", "tx", i.ID(), "error", err)
	}
	switch {
	case e == nil:
	case e.Left != nil && !i.Final():
		t.kept = true // a peer has told of it again
	default:
		t.place = place
		e.tell(r, t)
	}
}

// tell adds the steps of an entry to a trail.
func (e *pastEntry) tell(r *Replica, t *trail) {
	for _, s := range e.Steps {
		if s.Kind >= uint64(len(stepKinds)) || !stepKinds[s.Kind].Holds(t.stage) {
			continue
		}
		at := r.recalled(s.At)
		t.add(step{at, uint32(s.Height), int16(s.Signer), stepKind(s.Kind)})
		if stepKinds[s.Kind] == EventCertified {
			t.qc, t.height = at, s.Height
		}
	}
	t.next = r.recalled(e.Next)
}

// recalled is the tick of a stored moment.
func (r *Replica) recalled(micros uint64) tick {
	if micros == 0 {
		return 0
	}
	if t := tick(int64(micros) - r.began.UnixMicro()); t < 0 {
		return t
	} else {
		return t + 1 // the clock was set back since
	}
}

// entry is a payment as it is stored.
func (r *Replica) entry(tx *fastpay.Tx, t *trail) *pastEntry {
	stored := func(t tick) uint64 {
		if t == 0 {
			return 0
		}
		return uint64(r.moment(t).UnixMicro())
	}
	e := &pastEntry{ID: tx.ID(), Payer: tx.Sender(), Payee: tx.Recipient(), Next: stored(t.next), Steps: make([]pastStep, len(t.steps))}
	for n, s := range t.steps {
		e.Steps[n] = pastStep{stored(s.at), uint64(s.height), uint64(s.signer), uint64(s.kind)}
	}
	return e
}

// leaving is a payment that the Board has let go and that is still to be written.
type leaving struct {
	fastpay.Gone
	place uint64
	entry *pastEntry // nil: it is on disk as it stands
}

// save adds what has changed to a write, and returns what has left the Board, for [past.keep]: the
// Board's owner waits for this and not for that.
func (p *past) save(r *Replica, w *Write) (left []leaving, err error) {
	clear(p.given) // the last save is over
	for _, i := range p.changed {
		t := i.Note().(*trail)
		t.unsaved = false
		if _, held := r.board.Item(i.ID()); held {
			p.given[t.place] = struct{}{}
			err = errors.Join(err, p.put(w, t.place, r.entry(i.Tx(), t)))
		}
	}
	for _, g := range p.gone {
		l := leaving{Gone: g}
		if t, _ := g.Note().(*trail); t != nil && t != earlier {
			if t.place == 0 {
				continue
			}
			l.place, l.entry = t.place, r.entry(g.Tx(), t)
		} else if !p.owns(g.Tx()) {
			continue
		}
		left = append(left, l)
	}
	clear(p.changed)
	p.changed, p.gone = p.changed[:0], nil
	return left, err
}

// put writes an entry.
func (p *past) put(w *Write, place uint64, e *pastEntry) error {
	value, err := rlp.EncodeToBytes(e)
	if err != nil {
		return fmt.Errorf("encoding the history entry of payment %s: %w", e.ID, err)
	}
	return errors.Join(w.Set(pastKey(place), value), w.Set(placeKey(e.ID), binary.BigEndian.AppendUint64(nil, place)))
}

// keep adds what has left the Board to a write: what is final with its evidence, for good. Others had
// no quorum, and anybody can make them for free: they are forgotten.
func (p *past) keep(w *Write, left []leaving) error {
	for _, l := range left {
		if !l.Final() {
			if err := errors.Join(w.Delete(pastKey(l.place)), w.Delete(placeKey(l.Tx().ID()))); err != nil {
				return err
			}
			continue
		}
		if l.entry == nil {
			var err error
			if l.entry, l.place, err = p.entryOf(l.Tx().ID()); err != nil {
				return err
			}
			if l.entry == nil {
				return fmt.Errorf("store is damaged: payment %s has no history entry", l.Tx().ID())
			}
		}
		stage, evidence := l.Stage()
		l.entry.Left = &pastEvidence{l.AppendLog(nil), string(stage), string(evidence.Cause), evidence.Parent}
		if err := p.put(w, l.place, l.entry); err != nil {
			return err
		}
	}
	return nil
}

// record returns what is known of a payment that the Board has let go.
func (p *past) record(r *Replica, id fastpay.ID) (Record, bool) {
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
func (e *pastEntry) record(r *Replica) (Record, bool) {
	if e.Left == nil {
		return Record{}, false
	}
	b := fastpay.NewBoard(r.cfg.Rules, fastpay.BoardLimits{Open: 1, PerSlot: 1, Settled: 1})
	if err := b.Restore(e.Left.Log, new(fastpay.Restored)); err != nil {
		logger.Errorw("cannot read a payment from the history", "tx", e.ID, "error", err)
		return Record{}, false
	}
	rec, ok := recordOf(b, e.ID)
	if !ok {
		return rec, false
	}
	rec.Stage = fastpay.Stage(e.Left.Stage)
	if rec.Evidence != nil {
		rec.Evidence.Cause, rec.Evidence.Parent = fastpay.Cause(e.Left.Cause), e.Left.Parent
	}
	t := &trail{stage: rec.Stage}
	e.tell(r, t)
	rec.Timeline = r.timeline(t)
	return rec, true
}
