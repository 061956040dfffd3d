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

// retryInterval is how often a validator that has not voted is handed the same
// bytes again. A retryable refusal usually ends with the next block or QC.
const retryInterval = time.Second

// Sent is a payment that waits for its quorum.
type Sent struct {
	Tx *fastpay.Tx
	At time.Time // when it was gossiped; zero if it was not, by this run
}

// member is a validator while a peer that speaks for it is connected.
type worker struct {
	key ed25519.PublicKey

	// Guarded by the Courier's mutex.
	peer      p2p.PeerID
	since     time.Time
	scheduled bool // there may be something new for it
	running   bool // a goroutine hands it what there is

	submitted map[fastpay.ID]time.Time // when it was handed a payment; owned by that goroutine
}

// Add takes on payments that the Replica has, until a quorum has voted or they are over. Those
// that were gossiped are handed out only if votes for them do not come.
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

// PeerEvent tells the Courier who comes and goes; see [p2p.Node.OnPeer]. A validator that comes is
// handed at once what waits for it.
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

// Run hands out what was added until ctx ends.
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

// call calls all members if there are payments for somebody, and returns those that nobody serves
// yet.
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

// serve hands a member what there is for it: while one submit is under way the next batch gathers.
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

// goesOn reports whether a member was called since it was last looked at. If not, nobody serves it
// any more.
func (c *Courier) takeScheduled(m *worker) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	m.running, m.scheduled = m.scheduled, false
	return m.running
}

// next returns the payments that a member is to be handed now, and to which peer.
func (c *Courier) next(m *worker) (peer p2p.PeerID, out []fastpay.Payment) {
	c.mu.Lock()
	peer, since, connected := m.peer, m.since, c.workers[[ed25519.PublicKeySize]byte(m.key)] == m
	c.mu.Unlock()
	if !connected {
		return "", nil
	}
	open, now := c.Unfinished(), c.cfg.Now()
	m.prune(open)
	remaining := fastpay.MaxMessageSize - listHeader
	for _, tx := range c.due(m, open, since, now) {
		payment := c.cfg.Replica.Payment(tx)
		if !fit(payment, &remaining) {
			break // the next submit takes it
		}
		m.submitted[tx.ID()] = now
		out = append(out, payment)
	}
	return peer, out
}

// due returns as many payments as a submit takes at most of those that wait for a member, and
// were not handed to it lately.
func (c *Courier) due(m *worker, open []Sent, since, now time.Time) []*fastpay.Tx {
	var out []*fastpay.Tx
	c.cfg.Replica.Read(func(b *fastpay.Board) {
		for _, p := range open {
			last := m.submitted[p.Tx.ID()]
			if last.IsZero() && p.At.After(since) {
				last = p.At // gossip had a way to this validator
			}
			if !last.IsZero() && now.Sub(last) < retryInterval || !awaits(b, p.Tx, m.key) {
				continue
			}
			if out = append(out, p.Tx); len(out) == fastpay.MaxPayments {
				return
			}
		}
	})
	return out
}

// listHeader is the most bytes that the header of a submit's list takes.
const listHeader = 4

// fit takes a payment's bytes from the room of a submit, and reports false if
// there are too few left.
func fit(p fastpay.Payment, remaining *int) bool {
	n := len(p.Encode())
	if n > *remaining {
		return false
	}
	*remaining -= n
	return true
}

// forget drops what is known of payments that are not open any more.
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

// finished reports whether a payment is certified, or over.
func finished(b *fastpay.Board, id fastpay.ID) bool {
	stage := b.Stage(id)
	return stage.Rank() >= fastpay.StageCertified.Rank() || stage.Terminal()
}

// OnTheirWay is about how many payments wait for their quorum.
func (c *Courier) OnTheirWay() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	done := 0
	c.cfg.Replica.Read(func(b *fastpay.Board) {
		for done < len(c.open) && finished(b, c.open[done].Tx.ID()) {
			done++
		}
	})
	c.open = c.open[done:]
	return len(c.open)
}

// Unfinished returns the payments that wait for their quorum, in the order of their slots, and lets
// go of the others.
func (c *Courier) Unfinished() []Sent {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cfg.Replica.Read(func(b *fastpay.Board) {
		c.open = slices.DeleteFunc(c.open, func(p Sent) bool { return finished(b, p.Tx.ID()) })
	})
	c.metrics.open.Set(float64(len(c.open)))
	out := slices.Clone(c.open)
	slices.SortStableFunc(out, func(a, b Sent) int { return cmp.Compare(a.Tx.Seq(), b.Tx.Seq()) })
	return out
}
