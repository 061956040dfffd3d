package p2p

import (
	"context"
	"io"
	"sync"
	"sync/atomic"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/fair"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
	pool "github.com/libp2p/go-buffer-pool"
)

// subscriber is a wallet that has subscribed to accounts at this node, with its queue of updates. It is safe for
// concurrent use.
type subscriber struct {
	peer     PeerID
	source   fair.Source
	metrics  *metrics
	accounts map[common.Address]struct{} // guarded by subscriberSet.mu
	relay    bool                        // it has requested all validators' votes; guarded by subscriberSet.mu
	escapes  atomic.Bool                 // it can verify payments with [fastpay.Tx.HasEscapes]

	wake  wake.Signal   // notified when there is something to send
	ended chan struct{} // closed when the subscriber is removed

	mu           sync.Mutex // guards the fields below
	queue        []update
	payments     int        // number of payments that the queued updates refer to
	bytes        int        // approximate encoded size
	queues       *fair.Pool // holds the bytes beyond reservedQueue; set when the subscriber is added
	missed       uint64
	accountCount int
	mustConfirm  bool // accountCount has not been sent yet
}

// update is one queued item. Exactly one of tx, votes and refusal is set.
type update struct {
	tx      *fastpay.Tx
	votes   excerpt
	refusal *Refusal

	payments int // number of votes or rejections; 0 for a tx, which accompanies its vote
	bytes    int // approximate encoded size
}

// excerpt is a *fastpay.Excerpt or a *lazyExcerpt.
type excerpt interface{ AppendTo(dst []byte) []byte }

// voteBytes is the approximate encoded size of a vote. proofBytes is that of an excerpt without its votes, or of a
// rejection without its text.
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

// confirm queues the number of accounts that the subscriber now has.
func (w *subscriber) confirm(accounts int) {
	w.mu.Lock()
	w.accountCount, w.mustConfirm = accounts, true
	w.mu.Unlock()
	w.wake.Notify()
}

// sendVotes queues an excerpt of votes together with those of their payments that the subscriber can verify.
func (w *subscriber) sendVotes(payments []*fastpay.Tx, x excerpt, votes int) {
	news := make([]update, 0, 64) // stays on the stack unless there are more
	for _, tx := range payments {
		if w.escapes.Load() || !tx.HasEscapes() {
			news = append(news, update{tx: tx, bytes: tx.Size()})
		}
	}
	w.enqueue(append(news, update{votes: x, payments: votes, bytes: proofBytes + voteBytes*votes})...)
}

func (w *subscriber) sendRefusal(r *Refusal) {
	w.enqueue(update{refusal: r, payments: 1, bytes: proofBytes + len(r.Reject.Text)})
}

// enqueue queues all of the updates, or counts them all as missed if they do not fit.
func (w *subscriber) enqueue(news ...update) {
	payments, bytes := 0, 0
	for i := range news {
		payments += news[i].payments
		bytes += news[i].bytes
	}
	w.mu.Lock()
	if w.payments+payments > maxQueued || w.bytes+bytes > maxQueuedBytes || !w.resize(w.bytes+bytes) {
		w.missed += uint64(payments)
		w.mu.Unlock()
		w.metrics.dropPayment.Add(float64(payments))
		return
	}
	w.queue = append(w.queue, news...)
	w.payments += payments
	w.mu.Unlock()
	w.wake.Notify()
}

// resize sets the size of the queue, or reports false if the source's share forbids that. The caller holds mu.
func (w *subscriber) resize(bytes int) bool {
	if more := max(bytes, reservedQueue) - max(w.bytes, reservedQueue); more < 0 {
		w.queues.Release(w.source, -more)
	} else if more > 0 && !w.queues.Take(w.source, more) {
		return false
	}
	w.bytes = bytes
	return true
}

// end drops the queue of a subscriber that has been removed.
func (w *subscriber) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.resize(0)
	w.queue, w.queues = nil, fair.NewPool(0, 0) // a late update takes nothing from the shared pool
	close(w.ended)
}

// write sends the queued updates until ctx ends, the subscriber is removed or a write fails. Updates that arrive during
// a write are sent together in the next one.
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
			frame := parts.frame()
			if _, err := to.Write(frame); err != nil {
				return err
			}
			pool.Put(frame)
		}
	}
}

// take removes as many updates from the queue as fit into one message. It returns false if there is nothing to send.
func (w *subscriber) take() (*newsParts, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.queue) == 0 && !w.mustConfirm {
		return nil, false
	}
	p := &newsParts{missed: w.missed, accounts: uint64(w.accountCount)}
	w.missed, w.mustConfirm = 0, false
	n, size := 0, proofBytes
	for n < len(w.queue) && size+w.queue[n].bytes <= wire.Follow.MaxResponse-proofBytes {
		size += w.queue[n].bytes
		w.payments -= w.queue[n].payments
		n++
	}
	w.resize(w.bytes - (size - proofBytes))
	p.updates = w.queue[:n:n]
	if w.queue = w.queue[n:]; len(w.queue) == 0 {
		w.queue = nil // releases the backing array
	}
	return p, true
}
