package p2p

import (
	"context"
	"io"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
)

// follower is a peer that is told of its accounts, with what waits to be told. Safe for
// concurrent use.
type subscriber struct {
	peer     PeerID
	metrics  *metrics
	accounts map[common.Address]struct{} // guarded by followers.mu
	relay    bool                        // it wants the votes of all members; guarded by followers.mu

	wake  wake.Signal   // of size 1: something waits
	ended chan struct{} // closed when it is no follower any more

	mu           sync.Mutex // guards what follows
	queue        []update
	payments     int // that the queue is about
	bytes        int // about what it takes on the wire
	missed       uint64
	accountCount int  // its accounts
	mustConfirm  bool // it has not been told of that number
}

// told is one thing that a follower is told: one of the three.
type update struct {
	tx      *fastpay.Tx
	votes   interface{ Encode() []byte } // an excerpt, perhaps one that is cut out only then
	refusal *Refusal

	payments int // that it is about, beside what goes with it
	bytes    int // about what it takes on the wire
}

// voteBytes is about what one vote takes on the wire, and proofBytes what an excerpt does
// beside its votes, or a refusal beside its text.
const (
	voteBytes  = 34
	proofBytes = 512
)

func newSubscriber(peer PeerID, m *metrics) *subscriber {
	return &subscriber{
		peer: peer, metrics: m, accounts: make(map[common.Address]struct{}),
		wake: wake.NewSignal(), ended: make(chan struct{}),
	}
}

// confirm tells the follower how many accounts it is told of.
func (w *subscriber) confirm(accounts int) {
	w.mu.Lock()
	w.accountCount, w.mustConfirm = accounts, true
	w.mu.Unlock()
	w.wake.Notify()
}

// vote tells the follower of votes and of payments that they are for.
func (w *subscriber) sendVotes(payments []*fastpay.Tx, excerpt interface{ Encode() []byte }, votes int) {
	news := make([]update, 0, len(payments)+1)
	for _, tx := range payments {
		news = append(news, update{tx: tx, bytes: len(tx.Encode())})
	}
	w.enqueue(append(news, update{votes: excerpt, payments: votes, bytes: proofBytes + voteBytes*votes})...)
}

// refuse tells the follower of a refusal.
func (w *subscriber) sendRefusal(r *Refusal) {
	w.enqueue(update{refusal: r, payments: 1, bytes: proofBytes + len(r.Reject.Text)})
}

// tell queues news, all of it or none. What there is no room for is counted.
func (w *subscriber) enqueue(news ...update) {
	payments, bytes := 0, 0
	for i := range news {
		payments += news[i].payments
		bytes += news[i].bytes
	}
	w.mu.Lock()
	if w.payments+payments > maxQueued || w.bytes+bytes > maxQueuedBytes {
		w.missed += uint64(payments)
		w.mu.Unlock()
		w.metrics.dropPayment.Add(float64(payments))
		return
	}
	w.queue = append(w.queue, news...)
	w.payments += payments
	w.bytes += bytes
	w.mu.Unlock()
	w.wake.Notify()
}

// write sends what is queued, at once when it was idle, and together what gathered while it
// wrote, until ctx ends, the follower does or a write fails.
func (w *subscriber) write(ctx context.Context, to io.Writer) error {
	for {
		select {
		case <-w.wake:
		case <-w.ended:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
		for parts, ok := w.take(); ok; parts, ok = w.take() {
			if _, err := to.Write(parts.frame()); err != nil {
				return err
			}
		}
	}
}

// take returns as much of the queue as fits into one message, and false if there is nothing
// to say.
func (w *subscriber) take() (*newsParts, bool) {
	w.mu.Lock()
	if len(w.queue) == 0 && !w.mustConfirm {
		w.mu.Unlock()
		return nil, false
	}
	p := &newsParts{missed: w.missed, accounts: uint64(w.accountCount)}
	w.missed, w.mustConfirm = 0, false
	n, size := 0, proofBytes
	for n < len(w.queue) && size+w.queue[n].bytes <= wire.Follow.MaxResponse-proofBytes {
		size += w.queue[n].bytes
		w.payments -= w.queue[n].payments
		w.bytes -= w.queue[n].bytes
		n++
	}
	taken := w.queue[:n:n]
	if w.queue = w.queue[n:]; len(w.queue) == 0 {
		w.queue = nil // lets go of what was taken
	}
	w.mu.Unlock()
	for i := range taken {
		switch t := &taken[i]; {
		case t.tx != nil:
			p.payments = append(p.payments, t.tx.Encode())
		case t.votes != nil:
			p.votes = append(p.votes, t.votes.Encode())
		default:
			p.refusals = append(p.refusals, t.refusal)
		}
	}
	return p, true
}
