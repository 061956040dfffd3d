package orders

import (
	"errors"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// turn is a set of changes to the book that become durable together. What it has made is
// told only after that.
type turn struct {
	book  *Book
	write changes
	made  []madeMessage
	// paid is what was paid for requests, as far as this turn changes it.
	paid map[paidFor]uint256.Int
	// ask says that a payment waits for what the node says of its lane. It is asked once for
	// each, and again after every block.
	ask bool
	// relies says that a payment was accepted which its payee may have to settle alone.
	relies bool
	// capacity caches [Config.Capacity]; nil until it is needed.
	capacity *int
}

func (b *Book) newTurn() *turn {
	return &turn{book: b, write: make(changes), paid: make(map[paidFor]uint256.Int)}
}

type madeMessage struct {
	line line
	untold
}

// paidFor is a request as payments name it.
type paidFor struct {
	note  common.Hash
	asset common.Address
}

// commit makes the changes durable, and only then lets the messages be told.
func (t *turn) commit() error {
	b := t.book
	if len(t.write) == 0 {
		return nil
	}
	for key, sum := range t.paid {
		t.write.set(paidKey(key.note, key.asset), sum.Bytes())
	}
	if t.relies {
		if err := b.saver.Save(); err != nil {
			return err
		}
	}
	if err := b.cfg.Store.Put(t.write, true); err != nil {
		return err
	}
	b.events.publish()
	for _, m := range t.made {
		b.queue(m.line, m.untold)
	}
	if len(t.made) > 0 {
		b.queued.Notify()
	}
	return nil
}

// take brings one payment up to date.
func (t *turn) take(f fact) error {
	if o := t.book.open[f.id]; o != nil {
		return t.follow(o, f)
	}
	return t.consider(f)
}

// consider decides on a payment that is no order yet.
func (t *turn) consider(f fact) error {
	b := t.book
	_, known, err := b.get(f.id)
	if err == nil && !known {
		known, err = t.joinStandIn(f.tx)
	}
	if err != nil || known {
		delete(b.waiting, f.id)
		delete(b.early, f.id)
		return err // it is over
	}
	w := b.waiting[f.id]
	if w == nil {
		w = &waiting{number: b.nextWaiting}
		b.nextWaiting++
	}
	f.payment.Unprovable = w.waitedForProof(f, b.cfg.Now())
	f.payment.Unsettleable = t.unsettleable(f)
	env := f.tx.Envelope()
	d := b.cfg.Policy.Decide(f.payment, b.outstandingOf(env.Asset, env.Sender))
	if !d.Accepted {
		if f.payment.Stage.Terminal() && f.payment.Stage != fastpay.StageFinalized {
			delete(b.waiting, f.id)
			delete(b.early, f.id)
		} else {
			t.ask = t.ask || d.Unread && !w.decision.Unread
			w.decision = d
			b.waiting[f.id] = w
		}
		return nil
	}
	delete(b.waiting, f.id)
	delete(b.early, f.id)
	o := &openOrder{storedOrder: &storedOrder{
		Payer: env.Sender, Payee: env.Recipient, Asset: env.Asset, Amount: &env.Amount, Fee: env.Fee, Note: env.Note,
		Seq: &env.Seq, At: d.At, Rule: d.Rule, Reason: d.Reason,
	}}
	t.relies = t.relies || !f.payment.Stage.Executed()
	if f.qc != nil { // else it is final, and nothing more comes of it
		o.QC = f.qc.Encode()
	}
	return t.accept(o, f)
}

// accept puts a new order into the book.
func (t *turn) accept(o *openOrder, f fact) error {
	b := t.book
	o.Number, o.State, o.Stage = b.nextOrder, Accepted, f.payment.Stage
	b.nextOrder++
	if err := t.tie(o, f); err != nil {
		return err
	}
	t.write.set(numberKey(storekey.ClientOrderPosition, o.Number, f.id), nil)
	if b.tied >= o.Number { // else TieEarlier has yet to come here
		b.noteTied(t.write, o.Number)
	}
	b.open[f.id] = o
	b.kept++
	b.metrics.orders.WithLabelValues(string(Accepted)).Inc()
	if err := t.tell(o, f, KindAccepted); err != nil {
		return err
	}
	if err := t.tellIfPaidInFull(o, f); err != nil {
		return err
	}
	return t.follow(o, f)
}

// proofPatience is how long the votes of a payment that is final are waited for, which the
// client asks its members for meanwhile.
const proofPatience = 30 * time.Second

// waitedForProof reports whether a payment has been final without a QC for so long.
func (w *waiting) waitedForProof(f fact, now time.Time) bool {
	switch {
	case f.qc != nil || f.payment.Stage != fastpay.StageFinalized:
		w.unproved = time.Time{}
		return false
	case w.unproved.IsZero():
		w.unproved = now
	}
	return now.Sub(w.unproved) >= proofPatience
}

// tie finds what an order is for.
func (t *turn) tie(o *openOrder, f fact) error {
	b := t.book
	if b.cfg.Requests == nil || o.Note == (common.Hash{}) {
		return nil
	}
	asked, ok := b.cfg.Requests.ByNote(o.Note)
	if !ok || asked.Payee != (common.Address{}) && asked.Payee != f.payee {
		return nil
	}
	before, err := t.paidFor(o)
	if err != nil {
		return err
	}
	if o.Asset == asked.Asset {
		before = asked.since(before)
	}
	o.Match = match(asked, o.Asset, *o.Amount, before, f.time)
	t.write.set(tiedKey(o.Note, asked.Made, o.Number), f.id[:])
	return t.pay(o)
}

// paidFor is what was paid with an order's note, in its asset.
func (t *turn) paidFor(o *openOrder) (uint256.Int, error) {
	if sum, changed := t.paid[paidFor{o.Note, o.Asset}]; changed {
		return sum, nil
	}
	return t.book.Paid(o.Note, o.Asset)
}

// pay counts an order as payment for its request.
func (t *turn) pay(o *openOrder) error {
	sum, err := t.paidFor(o)
	if _, overflow := sum.AddOverflow(&sum, o.Amount); overflow {
		sum.SetAllOne()
	}
	t.paid[paidFor{o.Note, o.Asset}] = sum
	return err
}

// unpay counts it no more.
func (t *turn) unpay(o *openOrder) error {
	sum, err := t.paidFor(o)
	if _, underflow := sum.SubOverflow(&sum, o.Amount); underflow {
		sum.Clear()
	}
	t.paid[paidFor{o.Note, o.Asset}] = sum
	return err
}

// counts reports whether an order counts for the request that has its note now. If it was accepted
// for an earlier one, what that was paid is no business of the new one.
func (t *turn) counts(o *openOrder) bool {
	if o.Match == nil {
		return false
	}
	asked, ok := t.book.cfg.Requests.ByNote(o.Note)
	return !ok || asked.Made.UnixMicro() <= o.Messages[0].At
}

// follow brings an order up to date with its payment.
func (t *turn) follow(o *openOrder, f fact) error {
	b, stage := t.book, f.payment.Stage
	o.Stage, o.Payee = stage, f.payee // which earlier versions did not store
	o.Over = stage == fastpay.StageFinalized || stage.Terminal() && f.final
	var err error
	switch {
	case stage == fastpay.StageFinalized:
		if o.State == Reversed && t.counts(o) {
			err = errors.Join(t.pay(o), t.tellIfPaidInFull(o, f))
		}
		o.State = Final
		err = errors.Join(err, t.tell(o, f, KindFinal))
	case stage.Terminal() && o.State == Accepted:
		o.State = Reversed
		if t.counts(o) {
			err = t.unpay(o)
		}
		err = errors.Join(err, t.tell(o, f, KindReversed))
	case o.Over:
		err = t.write.put(f.id, o.storedOrder)
	}
	b.count(o, stage)
	if o.Over {
		delete(b.open, f.id)
		t.write.set(numberKey(storekey.ClientOrderPosition, o.Number, f.id), []byte{placeOver})
	}
	return err
}

// tell makes a message of an order, and stores both.
func (t *turn) tell(o *openOrder, f fact, kind Kind) error {
	b := t.book
	view := b.view(f.id, o.storedOrder)
	m, err := b.newMessage(&view, kind, f.qc, f.height)
	if err != nil {
		return err
	}
	if kind == KindReversed || kind == KindFinal {
		b.metrics.orders.WithLabelValues(string(o.State)).Inc()
	}
	stored := storedMessage{Kind: kind, Body: m.Body, At: m.At.UnixMicro()}
	if b.cfg.Told {
		t.enqueue(o.line(), f.id, &stored)
	}
	o.Messages = append(o.Messages, stored)
	b.events.add(t.write, f.id, kind)
	return t.write.put(f.id, o.storedOrder)
}

// enqueue puts a message behind all that wait to be told.
func (t *turn) enqueue(l line, id fastpay.ID, m *storedMessage) {
	m.Number = t.book.nextMessage
	t.book.nextMessage++
	t.write.set(numberKey(storekey.ClientUndelivered, m.Number, id), []byte(m.Kind))
	t.made = append(t.made, madeMessage{l, untold{m.Number, told{id, m.Kind}}})
}
