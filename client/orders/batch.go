package orders

import (
	"errors"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/holiman/uint256"
)

// batch is a set of changes to the book that become durable together. Its messages are queued only after that.
type batch struct {
	book   *Book
	write  changes
	queued []batchMessage
	// updated lists the orders whose stage was set.
	updated []fastpay.ID
	// paid holds the totals of the requests that this batch changes.
	paid map[paidFor]uint256.Int
	// needsSave is set if a payment was accepted that the payee may have to settle alone.
	needsSave bool
	// undecided is set if a transfer of this batch keeps waiting for its payment.
	undecided bool
	// capacity caches [Config.Capacity]; nil until it is needed.
	capacity *int
}

func (b *Book) newBatch() *batch {
	return &batch{book: b, write: make(changes), paid: make(map[paidFor]uint256.Int)}
}

// keysPerOrder is the number of keys that a new order and its first message write. Closing an order writes one fewer.
const keysPerOrder = 5

// reserve makes room in an empty batch for accepting or closing a number of orders.
func (t *batch) reserve(orders int) {
	t.write = make(changes, keysPerOrder*orders)
	t.queued, t.updated = make([]batchMessage, 0, orders), make([]fastpay.ID, 0, orders)
}

type batchMessage struct {
	queue queueKey
	queuedMessage
}

// commit syncs the changes and then queues their messages.
func (t *batch) commit() error {
	b := t.book
	for key, sum := range t.paid {
		t.write.set(paidKey(key.note, key.asset), sum.Bytes())
	}
	if t.needsSave {
		if err := b.saver.Save(); err != nil {
			return err
		}
	}
	if err := b.write(t.write, true, t.updated...); err != nil || len(t.write) == 0 {
		return err
	}
	b.events.publish()
	for _, m := range t.queued {
		b.outbox.add(m.queue, m.queuedMessage)
	}
	return nil
}

// update applies a payment's current state.
func (t *batch) update(f paymentState) error {
	if o := t.book.open[f.id]; o != nil {
		return t.updateOrder(o, f)
	}
	return t.consider(f)
}

// consider decides on a payment that is not an order yet.
func (t *batch) consider(f paymentState) error {
	b := t.book
	if known, err := t.hasOrder(f.tx); err != nil || known {
		delete(b.waiting, f.id)
		delete(b.outOfOrder, f.id)
		return err // its order is closed
	}
	w := b.waiting[f.id]
	if w == nil {
		w = &waiting{number: b.nextWaiting}
		b.nextWaiting++
	}
	if w.certified.IsZero() && f.payment.Stage.Rank() >= fastpay.StageCertified.Rank() {
		// Requests expire by the chain's time, which a slow local clock must not extend.
		w.certified = time.UnixMicro(max(b.cfg.Now().UnixMicro(), int64(f.time)*1e6))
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
			if d.Limited && f.payment.Unshared && b.cfg.Share != nil {
				b.cfg.Share(f.id)
			}
			w.decision, w.unshared, w.tooDeep = d, f.payment.Unshared, f.tooDeep
			b.waiting[f.id] = w
		}
		return nil
	}
	delete(b.waiting, f.id)
	delete(b.outOfOrder, f.id)
	o := &openOrder{storedOrder: &storedOrder{
		Payer: env.Sender, Payee: env.Recipient, Asset: env.Asset, Amount: new(env.Amount), Fee: env.Fee, Note: env.Note,
		Seq: new(env.Seq), At: d.At, Rule: d.Rule, Reason: d.Reason, Time: paymentTime(w.certified, f).UnixMicro(),
	}}
	t.needsSave = t.needsSave || !f.payment.Stage.Executed()
	return t.accept(o, f)
}

// hasOrder reports whether a payment or its transfer has already become an order.
func (t *batch) hasOrder(tx *fastpay.Tx) (bool, error) {
	if b := t.book; b.waiting[tx.ID()] == nil {
		if data, err := b.cfg.Store.Get(orderKey(tx.ID())); err != nil || data != nil {
			return data != nil, err
		}
	}
	return t.joinTransferOrder(tx)
}

// accept adds a new order to the book.
func (t *batch) accept(o *openOrder, f paymentState) error {
	b := t.book
	o.Number, o.State, o.Stage = b.nextOrder, Accepted, f.payment.Stage
	b.nextOrder++
	if f.qc != nil { // otherwise it is final and will not need to be restored
		if err := t.putQC(o.storedOrder, f.committee, f.qc); err != nil {
			return err
		}
	}
	if err := t.matchRequest(f.id, o.storedOrder, o.Note); err != nil {
		return err
	}
	t.write.set(numberKey(storekey.ClientOrderPosition, o.Number, f.id), nil)
	if b.indexed >= o.Number { // otherwise TieEarlier has not reached this order yet
		b.markIndexed(t.write, o.Number)
	}
	b.open[f.id] = o
	b.kept++
	b.metrics.orders.WithLabelValues(string(Accepted)).Inc()
	if err := t.addMessage(o, f, KindAccepted); err != nil {
		return err
	}
	t.noteLag(o.storedOrder)
	if err := t.checkPaidInFull(o, f); err != nil {
		return err
	}
	return t.updateOrder(o, f)
}

// proofWait is how long a final payment waits for its votes, which the client requests from the validators in the
// meantime.
const proofWait = 30 * time.Second

// proofTimedOut reports whether a payment has been final without a QC for proofWait.
func (w *waiting) proofTimedOut(f paymentState, now time.Time) bool {
	switch {
	case f.payment.Proved || f.payment.Stage != fastpay.StageFinalized:
		w.unproved = time.Time{}
		return false
	case w.unproved.IsZero():
		w.unproved = now
	}
	return now.Sub(w.unproved) >= proofWait
}

// updateOrder applies a payment's stage to its order.
func (t *batch) updateOrder(o *openOrder, f paymentState) error {
	b, stage := t.book, f.payment.Stage
	o.Stage, o.Payee = stage, f.payee // older versions did not store the payee
	t.updated = append(t.updated, f.id)
	o.Over = stage == fastpay.StageFinalized || stage.Terminal() && f.final
	var err error
	switch {
	case stage == fastpay.StageFinalized:
		if o.State == Reversed && t.counts(o.storedOrder) {
			err = errors.Join(t.pay(o.storedOrder), t.checkPaidInFull(o, f))
		}
		o.State = Final
		err = errors.Join(err, t.addMessage(o, f, KindFinal))
	case stage.Terminal() && o.State == Accepted:
		o.State = Reversed
		if t.counts(o.storedOrder) {
			err = t.unpay(o.storedOrder)
		}
		err = errors.Join(err, t.addMessage(o, f, KindReversed))
	case o.Over:
		err = t.put(f.id, o.storedOrder)
	}
	b.count(o, stage)
	if o.Over {
		delete(b.open, f.id)
		t.write.set(numberKey(storekey.ClientOrderPosition, o.Number, f.id), []byte{closedMarker})
	}
	return err
}

// addMessage creates a message for an order and stores both.
func (t *batch) addMessage(o *openOrder, f paymentState, kind Kind) error {
	b := t.book
	stored, err := b.newMessage(f.id, o.storedOrder, kind, f.height)
	if err != nil {
		return err
	}
	if kind == KindReversed || kind == KindFinal {
		b.metrics.orders.WithLabelValues(string(o.State)).Inc()
	}
	if b.cfg.Told {
		t.enqueue(o.queue(), f.id, &stored)
	}
	o.Messages = append(o.Messages, stored)
	b.events.add(t.write, f.id, kind)
	if err := t.put(f.id, o.storedOrder); err != nil || !b.cfg.Told {
		return err
	}
	fresh := &freshOrder{*o.storedOrder, t.write[string(qcKey(o.Number))]}
	fresh.Messages = slices.Clone(o.Messages)
	t.queued[len(t.queued)-1].fresh = fresh
	return nil
}

// enqueue gives a message the next number and queues it when the batch commits.
func (t *batch) enqueue(l queueKey, id fastpay.ID, m *storedMessage) {
	m.Number = t.book.nextMessage
	t.book.nextMessage++
	t.write.set(numberKey(storekey.ClientUndelivered, m.Number, id), []byte(m.Kind))
	t.queued = append(t.queued, batchMessage{l, queuedMessage{number: m.Number, id: id, kind: m.Kind}})
}
