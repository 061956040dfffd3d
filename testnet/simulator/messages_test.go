package simulator

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/testnet"
)

const checkMessages = "messages arrive in order, unchanged, until acknowledged"

// inbox records the messages that a wallet has delivered to its user's program.
type inbox struct {
	messages map[string]*message // by message id
	// unacknowledged holds the id of each queue's message that must be acknowledged before any new one.
	unacknowledged map[string]string
	restored       time.Time // the restored backup that the records reflect
}

type message struct {
	body         string
	created      time.Time
	acknowledged bool
}

func newInbox() inbox {
	return inbox{messages: make(map[string]*message), unacknowledged: make(map[string]string)}
}

// receiver is the user's program during one boot of a wallet. It is sometimes slow, and sometimes fails.
type receiver struct {
	world *world
	host  *host
	boot  *boot
	dice  dice // guarded by world.mu
}

func (w *world) newReceiver(h *host) *receiver {
	return &receiver{w, h, h.boot(), newDice(w.seed, uint64(time.Since(w.began)))}
}

var errReceiver = errors.New("the receiver has failed")

// Deliver implements [orders.Deliverer].
func (r *receiver) Deliver(ctx context.Context, id fastpay.ID, m orders.Message) error {
	doc := new(orders.Document)
	if !r.world.must(json.Unmarshal(m.Body, doc)) || r.boot.off.Load() {
		return errReceiver
	}
	var (
		delay time.Duration
		fails bool
		box   = &r.host.wallet.inbox
	)
	r.world.locked(func() {
		if r.host.rolledBack != box.restored {
			*box = newInbox() // the wallet creates the messages again
			box.restored = r.host.rolledBack
		}
		r.check(box, id, doc, m)
		delay, fails = pick(r.dice, 0, 0, 0, 300*time.Millisecond), m.Attempts < 2 && r.dice.chance(10)
	})
	select {
	case <-time.After(delay):
	case <-ctx.Done():
		return ctx.Err()
	}
	if fails || r.boot.off.Load() {
		return errReceiver
	}
	r.world.locked(func() {
		if known := box.messages[doc.MessageID]; known != nil {
			known.acknowledged = true
		}
		if box.unacknowledged[queueOf(doc)] == doc.MessageID {
			delete(box.unacknowledged, queueOf(doc))
		}
	})
	return nil
}

// queueOf names a message's queue. A payer has one for payments and one for ordinary transfers.
func queueOf(doc *orders.Document) string { return fmt.Sprint(doc.Payer, doc.Transfer != nil) }

// check checks and records a delivery attempt. mu must be held.
func (r *receiver) check(box *inbox, id fastpay.ID, doc *orders.Document, m orders.Message) {
	w, name := r.world, r.host.name
	if known := box.messages[doc.MessageID]; known != nil {
		if known.body != string(m.Body) {
			w.failLocked(checkMessages, "%s has changed message %s from %s to %s", name, doc.MessageID, known.body, m.Body)
		}
		return
	}
	w.logLocked("%s: %s is %s at %s", name, short(id), doc.Kind, doc.Stage)
	w.result.counts["messages: "+string(doc.Kind)]++
	first := box.messages[orders.MessageID(id, orders.KindAccepted)]
	switch earlier := box.unacknowledged[queueOf(doc)]; {
	case doc.MessageID != orders.MessageID(id, m.Kind):
		w.failLocked(checkMessages, "%s has given the message %s of %s the id %s", name, m.Kind, short(id), doc.MessageID)
	case earlier != "":
		w.failLocked(checkMessages, "%s has sent %s before %s was acknowledged", name, doc.MessageID, earlier)
	case doc.Kind != orders.KindAccepted && first == nil && box.restored.IsZero():
		w.failLocked(checkMessages, "%s has sent %s for an order that it has not accepted", name, doc.MessageID)
	}
	if r.boot.skew == 0 && m.At.After(r.boot.from) {
		w.checkDurable(r.host, m.At, "message "+doc.MessageID)
	}
	box.messages[doc.MessageID], box.unacknowledged[queueOf(doc)] = &message{body: string(m.Body), created: r.trueTime(m.At)}, doc.MessageID
	if p := w.payments.byID[id]; p != nil && doc.Transfer == nil {
		w.checkStage(r.host, p, doc.Stage)
		if doc.Kind == orders.KindAccepted {
			w.checkAcceptance(r.host, p, doc.Stage, r.trueTime(m.At))
		}
	}
}

// trueTime converts a reading of the wallet's clock.
func (r *receiver) trueTime(at time.Time) time.Time {
	for _, b := range slices.Backward(r.host.boots) {
		if t := at.Add(-b.skew); (spans{&b.span}).touch(t.Add(-time.Millisecond), t.Add(time.Millisecond)) && !t.After(time.Now()) {
			return t
		}
	}
	return time.Now()
}

// checkMessages checks that each message of each order is acknowledged in the end.
func (w *world) checkMessages() {
	for _, h := range w.honest(p2p.RoleClient) {
		w.eventually(checkMessages, 2*time.Minute, func() (problem string) {
			w.use(h, func(_ context.Context, p *testnet.Peer) {
				list, err := p.Client.Orders().List("", math.MaxInt32)
				w.must(err)
				w.locked(func() { problem = undelivered(h, list) })
			})
			return problem
		})
	}
}

func undelivered(h *host, list []orders.Order) string {
	last := map[orders.State]orders.Kind{orders.Accepted: orders.KindAccepted, orders.Final: orders.KindFinal, orders.Reversed: orders.KindReversed}
	for _, o := range list {
		kind, due := last[o.State]
		if m := h.wallet.inbox.messages[orders.MessageID(o.ID, kind)]; due && h.rolledBack.IsZero() && (m == nil || !m.acknowledged) {
			return fmt.Sprintf("%s has not delivered the message %s of order %s", h.name, kind, short(o.ID))
		}
	}
	return ""
}
