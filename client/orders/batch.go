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
type batch struct {
	book   *Book
	write  changes
	queued []queuedMessage
	// paid is what was paid for requests, as far as this turn changes it.
	paid map[paidFor]uint256.Int
	// ask says that a payment waits for what the node says of its lane. It is asked once for
	// each, and again after every block.
	queryNode bool
	// relies says that a payment was accepted which its payee may have to settle alone.
	needsSave bool
	// capacity caches [Config.Capacity]; nil until it is needed.
	capacity *int
}

func (b *Book) newBatch() *batch {
	return &batch{book: b, write: make(changes), paid: make(map[paidFor]uint256.Int)}
}

type queuedMessage struct {
	queue queueKey
	undelivered
}

// paidFor is a request as payments name it.
type paidFor struct {
	note  common.Hash
	asset common.Address
}

// commit makes the changes durable, and only then lets the messages be told.
func (t *batch) commit() error {
	b := t.book
	if len(t.write) == 0 {
		return nil
	}
	for key, sum := range t.paid {
		t.write.set(paidKey(key.note, key.asset), sum.Bytes())
	}
	if t.needsSave {
		if err := b.saver.Save(); err != nil {
			return err
		}
	}
	if err := b.cfg.Store.Put(t.write, true); err != nil {
		return err
	}
	b.events.publish()
	for _, m := range t.queued {
		b.queue(m.queue, m.undelivered)
	}
	if len(t.queued) > 0 {
		b.queued.Notify()
	}
	return nil
}

// take brings one payment up to date.
func (t *batch) update(f paymentState) error {
	if o := t.book.open[f.id]; o != nil {
		return t.updateOrder(o, f)
	}
	return t.consider(f)
}

// consider decides on a payment that is no order yet.
func (t *batch) consider(f paymentState) error {
	b := t.book
	_, known, err := b.get(f.id)
	if err == nil && !known {
		known, err = t.joinTransferOrder(f.tx)
	}
	if err != nil || known {
		delete(b.waiting, f.id)
		delete(b.outOfOrder, f.id)
		return err // it is over
	}
	w := b.waiting[f.id]
	if w == nil {
		w = &waiting{number: b.nextWaiting}
		b.nextWaiting++
	}
	f.payment.Unprovable = w.proofTimedOut(f, b.cfg.Now())
	f.payment.Unsettleable = t.unsettleable(f)
	env := f.tx.Envelope()
	d := b.cfg.Policy.Decide(f.payment, b.outstandingOf(env.Asset, env.Sender))
	if !d.Accepted {
		if f.payment.Stage.Terminal() && f.payment.Stage != fastpay.StageFinalized {
			delete(b.waiting, f.id)
			delete(b.outOfOrder, f.id)
		} else {
			t.queryNode = t.queryNode || d.Unread && !w.decision.Unread
			w.decision = d
			b.waiting[f.id] = w
		}
		return nil
	}
	delete(b.waiting, f.id)
	delete(b.outOfOrder, f.id)
	o := &openOrder{storedOrder: &storedOrder{
		Payer: env.Sender, Payee: env.Recipient, Asset: env.Asset, Amount: &env.Amount, Fee: env.Fee, Note: env.Note,
		Seq: &env.Seq, At: d.At, Rule: d.Rule, Reason: d.Reason,
	}}
	t.needsSave = t.needsSave || !f.payment.Stage.Executed()
	if f.qc != nil { // else it is final, and nothing more comes of it
		o.QC = f.qc.Encode()
	}
	return t.accept(o, f)
}

// accept puts a new order into the book.
func (t *batch) accept(o *openOrder, f paymentState) error {
	b := t.book
	o.Number, o.State, o.Stage = b.nextOrder, Accepted, f.payment.Stage
	b.nextOrder++
	if err := t.matchRequest(o, f); err != nil {
		return err
	}
	t.write.set(numberKey(storekey.ClientOrderPosition, o.Number, f.id), nil)
	if b.indexed >= o.Number { // else TieEarlier has yet to come here
		b.markIndexed(t.write, o.Number)
	}
	b.open[f.id] = o
	b.kept++
	b.metrics.orders.WithLabelValues(string(Accepted)).Inc()
	if err := t.addMessage(o, f, KindAccepted); err != nil {
		return err
	}
	if err := t.checkPaidInFull(o, f); err != nil {
		return err
	}
	return t.updateOrder(o, f)
}

// proofPatience is how long the votes of a payment that is final are waited for, which the
// client asks its members for meanwhile.
const proofWait = 30 * time.Second

// waitedForProof reports whether a payment has been final without a QC for so long.
func (w *waiting) proofTimedOut(f paymentState, now time.Time) bool {
	switch {
	case f.qc != nil || f.payment.Stage != fastpay.StageFinalized:
		w.unproved = time.Time{}
		return false
	case w.unproved.IsZero():
		w.unproved = now
	}
	return now.Sub(w.unproved) >= proofWait
}

// tie finds what an order is for.
func (t *batch) matchRequest(o *openOrder, f paymentState) error {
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
	t.write.set(requestIndexKey(o.Note, asked.Made, o.Number), f.id[:])
	return t.pay(o)
}

// paidFor is what was paid with an order's note, in its asset.
func (t *batch) paidFor(o *openOrder) (uint256.Int, error) {
	if sum, changed := t.paid[paidFor{o.Note, o.Asset}]; changed {
		return sum, nil
	}
	return t.book.Paid(o.Note, o.Asset)
}

// pay counts an order as payment for its request.
func (t *batch) pay(o *openOrder) error {
	sum, err := t.paidFor(o)
	if _, overflow := sum.AddOverflow(&sum, o.Amount); overflow {
		sum.SetAllOne()
	}
	t.paid[paidFor{o.Note, o.Asset}] = sum
	return err
}

// unpay counts it no more.
func (t *batch) unpay(o *openOrder) error {
	sum, err := t.paidFor(o)
	if _, underflow := sum.SubOverflow(&sum, o.Amount); underflow {
		sum.Clear()
	}
	t.paid[paidFor{o.Note, o.Asset}] = sum
	return err
}

// counts reports whether an order counts for the request that has its note now. If it was accepted
// for an earlier one, what that was paid is no business of the new one.
func (t *batch) counts(o *openOrder) bool {
	if o.Match == nil {
		return false
	}
	asked, ok := t.book.cfg.Requests.ByNote(o.Note)
	return !ok || asked.Made.UnixMicro() <= o.Messages[0].At
}

// follow brings an order up to date with its payment.
func (t *batch) updateOrder(o *openOrder, f paymentState) error {
	b, stage := t.book, f.payment.Stage
	o.Stage, o.Payee = stage, f.payee // which earlier versions did not store
	o.Over = stage == fastpay.StageFinalized || stage.Terminal() && f.final
	var err error
	switch {
	case stage == fastpay.StageFinalized:
		if o.State == Reversed && t.counts(o) {
			err = errors.Join(t.pay(o), t.checkPaidInFull(o, f))
		}
		o.State = Final
		err = errors.Join(err, t.addMessage(o, f, KindFinal))
	case stage.Terminal() && o.State == Accepted:
		o.State = Reversed
		if t.counts(o) {
			err = t.unpay(o)
		}
		err = errors.Join(err, t.addMessage(o, f, KindReversed))
	case o.Over:
		err = t.write.put(f.id, o.storedOrder)
	}
	b.count(o, stage)
	if o.Over {
		delete(b.open, f.id)
		t.write.set(numberKey(storekey.ClientOrderPosition, o.Number, f.id), []byte{closedMarker})
	}
	return err
}

// tell makes a message of an order, and stores both.
func (t *batch) addMessage(o *openOrder, f paymentState, kind Kind) error {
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
		t.enqueue(o.queue(), f.id, &stored)
	}
	o.Messages = append(o.Messages, stored)
	b.events.add(t.write, f.id, kind)
	return t.write.put(f.id, o.storedOrder)
}

// enqueue puts a message behind all that wait to be told.
func (t *batch) enqueue(l queueKey, id fastpay.ID, m *storedMessage) {
	m.Number = t.book.nextMessage
	t.book.nextMessage++
	t.write.set(numberKey(storekey.ClientUndelivered, m.Number, id), []byte(m.Kind))
	t.queued = append(t.queued, queuedMessage{l, undelivered{m.Number, messageKey{id, m.Kind}}})
}
