package courier

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
)

// retryInterval is how often a payment is resubmitted to a validator that has not voted. The cause of a retryable
// rejection usually ends with the next block or QC.
const retryInterval = time.Second

// retryAge is the time after which a payment is due again. It is shorter than retryInterval, because a request starts a little
// after its tick, and the payment would otherwise miss the next tick.
const retryAge = retryInterval - retryInterval/10

// Sent is a payment that is waiting for its quorum.
type Sent struct {
	Tx *fastpay.Tx
	At time.Time // when it was gossiped; zero if this run has not gossiped it
}

// front marks how far the validators have got with this peer's gossiped payments.
type front struct {
	sent  time.Time // when the newest finished payment was gossiped
	moved time.Time // when that payment was found finished
}

// approaches reports whether the validators are still finishing payments that were gossiped before a time. A payment of
// that time is then presumably in their queues, and a second copy would only lengthen those.
func (f front) approaches(sent, now time.Time) bool {
	return sent.After(f.sent) && now.Sub(f.moved) < retryInterval/2
}

// worker holds the submit state for one connected validator.
type worker struct {
	key ed25519.PublicKey

	// Guarded by the Courier's mutex.
	peer      p2p.PeerID
	since     time.Time
	scheduled bool // there may be new payments for it
	running   bool // a goroutine is submitting to it

	submitted map[fastpay.ID]time.Time // when each payment was last submitted; owned by that goroutine
}

// Add schedules payments from the Replica for submission until they are certified or in a terminal stage. Gossiped
// payments are submitted only if their votes do not arrive.
func (c *Courier) Add(txs []*fastpay.Tx, gossiped bool) {
	at := time.Time{}
	if gossiped {
		at = c.cfg.Now()
	}
	c.mu.Lock()
	for _, tx := range txs {
		c.open = append(c.open, Sent{tx, at})
	}
	c.mu.Unlock()
	if !gossiped {
		c.wake.Notify()
	}
}

// PeerEvent handles a peer that joins or leaves; register it with [p2p.Node.OnPeer]. A validator that joins receives
// its pending payments immediately.
func (c *Courier) PeerEvent(e p2p.PeerEvent) {
	if len(e.Peer.Member) != ed25519.PublicKeySize {
		return
	}
	key := [ed25519.PublicKeySize]byte(e.Peer.Member)
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.workers[key]
	if !e.Joined {
		if m != nil && m.peer == e.Peer.ID {
			delete(c.workers, key)
		}
		return
	}
	if m == nil {
		m = &worker{key: e.Peer.Member, submitted: make(map[fastpay.ID]time.Time)}
		c.workers[key] = m
	}
	m.peer, m.since = e.Peer.ID, c.cfg.Now()
	c.wake.Notify()
}

// Run submits the added payments until ctx ends.
func (c *Courier) Run(ctx context.Context, node Node) error {
	var g sync.WaitGroup
	defer g.Wait()
	ticker := time.NewTicker(retryInterval)
	defer ticker.Stop()
	for {
		for _, m := range c.schedule() {
			g.Go(func() { c.serve(ctx, node, m) })
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-c.wake:
		case <-ticker.C:
		}
	}
}

// schedule marks all workers as scheduled if any payment is pending, and returns those that need a goroutine.
func (c *Courier) schedule() (idle []*worker) {
	if len(c.Unfinished()) == 0 {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.workers {
		m.scheduled = true
		if !m.running {
			m.running = true
			idle = append(idle, m)
		}
	}
	return idle
}

// serve submits the pending payments to one validator. Payments that arrive during a request are sent together in the
// next one.
func (c *Courier) serve(ctx context.Context, node Node, m *worker) {
	for c.takeScheduled(m) {
		for ctx.Err() == nil {
			peer, payments := c.next(m)
			if len(payments) == 0 {
				break
			}
			c.submit(ctx, node, peer, m.key, payments)
		}
	}
}

// takeScheduled clears and returns a worker's scheduled flag. If it was not set, the worker is marked as no longer
// running.
func (c *Courier) takeScheduled(m *worker) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	m.running, m.scheduled = m.scheduled, false
	return m.running
}

// next returns a validator's peer id and the payments for the next request to it.
func (c *Courier) next(m *worker) (peer p2p.PeerID, out []fastpay.Payment) {
	c.mu.Lock()
	peer, since, connected := m.peer, m.since, c.workers[[ed25519.PublicKeySize]byte(m.key)] == m
	c.mu.Unlock()
	if !connected {
		return "", nil
	}
	open, front := c.unfinished()
	now := c.cfg.Now()
	m.prune(open)
	remaining := fastpay.MaxMessageSize - listHeader
	for _, tx := range c.due(m, open, front, since, now) {
		payment := c.cfg.Replica.Payment(tx)
		if !fit(payment, &remaining) {
			break // it goes into the next request
		}
		m.submitted[tx.ID()] = now
		out = append(out, payment)
	}
	return peer, out
}

// due returns up to one request's worth of payments that need the validator's response and were not sent to it
// recently.
func (c *Courier) due(m *worker, open []Sent, front front, since, now time.Time) []*fastpay.Tx {
	var out []*fastpay.Tx
	c.cfg.Replica.Read(func(b *fastpay.Board) {
		for _, p := range open {
			last := m.submitted[p.Tx.ID()]
			if last.IsZero() && p.At.After(since) {
				last = p.At // the validator was connected when the payment was gossiped
				if front.approaches(p.At, now) {
					continue
				}
			}
			if !last.IsZero() && now.Sub(last) < retryAge || !awaits(b, p.Tx, m.key) {
				continue
			}
			if out = append(out, p.Tx); len(out) == fastpay.MaxPayments {
				return
			}
		}
	})
	return out
}

// listHeader is the largest RLP list header of a request, in bytes.
const listHeader = 4

// fit subtracts a payment's size from the remaining bytes of a request. It returns false if the payment does not fit.
func fit(p fastpay.Payment, remaining *int) bool {
	n := p.Size()
	if n > *remaining {
		return false
	}
	*remaining -= n
	return true
}

// prune removes the submit times of payments that are no longer pending.
func (m *worker) prune(open []Sent) {
	if len(m.submitted) <= 2*len(open)+fastpay.MaxPayments {
		return
	}
	still := make(map[fastpay.ID]bool, len(open))
	for _, p := range open {
		still[p.Tx.ID()] = true
	}
	for id := range m.submitted {
		if !still[id] {
			delete(m.submitted, id)
		}
	}
}

// finish reports whether a payment is certified, in a terminal stage or evicted, and advances the front if it is. The caller
// holds mu.
func (c *Courier) finish(b *fastpay.Board, p Sent) bool {
	if i, held := b.Item(p.Tx.ID()); held && i.Stage().AwaitsQuorum() {
		return false
	}
	if p.At.After(c.front.sent) {
		c.front = front{sent: p.At, moved: c.cfg.Now()}
	}
	return true
}

// OnTheirWay returns the approximate number of payments that are waiting for their quorum.
func (c *Courier) OnTheirWay() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	done := 0
	c.cfg.Replica.Read(func(b *fastpay.Board) {
		for done < len(c.open) && c.finish(b, c.open[done]) {
			done++
		}
	})
	c.open = c.open[done:]
	return len(c.open)
}

// Unfinished returns the payments that are waiting for their quorum, in slot order, and stops tracking the others.
func (c *Courier) Unfinished() []Sent {
	open, _ := c.unfinished()
	return open
}

func (c *Courier) unfinished() ([]Sent, front) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cfg.Replica.Read(func(b *fastpay.Board) {
		c.open = slices.DeleteFunc(c.open, func(p Sent) bool { return c.finish(b, p) })
	})
	c.metrics.open.Set(float64(len(c.open)))
	out := slices.Clone(c.open)
	slices.SortStableFunc(out, func(a, b Sent) int { return cmp.Compare(a.Tx.Seq(), b.Tx.Seq()) })
	return out, c.front
}
