package orders

import (
	"container/list"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/ethereum/go-ethereum/common"
)

// queueKey identifies a queue of messages that are delivered in order. A payer has one queue for payments and one for
// ordinary transfers, because a receiver that requires a QC refuses every transfer, and that must not block payments.
type queueKey struct {
	payer     common.Address
	transfers bool
}

func (s *storedOrder) queue() queueKey { return queueKey{s.Payer, s.Transfer != nil} }

// queuedMessage refers to a stored message that has not been acknowledged.
type queuedMessage struct {
	number uint64
	id     fastpay.ID
	kind   Kind
	fresh  *freshOrder // nil if the order must be read from the store
}

// urgent reports whether the receiver may have to act on the message at once. A final one only confirms an earlier message.
func (m *queuedMessage) urgent() bool { return m.kind != KindFinal }

// freshOrder is a copy of an order as it was just stored. It saves reading the order back to deliver a new message.
type freshOrder struct {
	storedOrder
	qc []byte // nil if it must be read from the store
}

// maxFresh bounds the copies that a slow receiver can accumulate.
const maxFresh = 1_024

// queue is a non-empty queue of messages.
type queue struct {
	key      queueKey
	messages []queuedMessage
	urgent   int        // the number of them that are urgent
	line     *list.List // in which it waits for its turn, or nil
	place    *list.Element

	// The following fields concern the first message.
	busy     bool // an attempt is in progress
	backoff  backoff
	attempts int    // that have failed in this run
	problem  string // the error of the last one
}

// outbox holds the undelivered messages and schedules their delivery. It has its own lock and never uses the store, so
// deliveries do not wait while the book scans or syncs. Its queues are unbounded, because no message may be lost.
type outbox struct {
	metrics     *metrics
	concurrency int         // the most attempts in progress
	changed     wake.Signal // an attempt may be due, or due at another time
	unrecorded  wake.Signal // acknowledged is not empty

	mu     sync.Mutex // guards the fields below and the queues; it is acquired after Book.mu
	queues map[queueKey]*queue
	// Idle queues that are not failing wait in one of two lines, which take turns. A block creates a final message for
	// every recent order, and the other kinds must not wait for all of those.
	urgent, routine list.List
	urgentWasLast   bool
	failing         map[*queue]struct{} // queues whose first message has failed
	length          int                 // messages in all queues
	busy            int                 // attempts in progress
	acknowledged    []acknowledgement   // that are not stored yet
	receiver        receiverState
}

func newOutbox(m *metrics, concurrency int) *outbox {
	return &outbox{
		metrics: m, concurrency: concurrency, changed: wake.NewSignal(), unrecorded: wake.NewSignal(),
		queues: make(map[queueKey]*queue), failing: make(map[*queue]struct{}),
	}
}

// add appends a durable message to a queue.
func (o *outbox) add(key queueKey, m queuedMessage) {
	o.mu.Lock()
	defer o.mu.Unlock()
	q := o.queues[key]
	if q == nil {
		q = &queue{key: key}
		o.queues[key] = q
		o.changed.Notify()
	}
	if o.length++; o.length > maxFresh {
		m.fresh = nil
	}
	if q.messages = append(q.messages, m); m.urgent() {
		q.urgent++
	}
	o.lineUp(q)
	o.metrics.undelivered.Inc()
}

// takeAcknowledged returns and removes the acknowledgements that are not stored yet.
func (o *outbox) takeAcknowledged() []acknowledgement {
	o.mu.Lock()
	defer o.mu.Unlock()
	taken := o.acknowledged
	o.acknowledged = nil
	if len(taken) >= maxUnrecorded {
		o.changed.Notify()
	}
	return taken
}

// orders returns the orders that have a queued message or an acknowledgement that is not stored yet.
func (o *outbox) orders() map[fastpay.ID]bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	ids := make(map[fastpay.ID]bool)
	for _, q := range o.queues {
		for _, m := range q.messages {
			ids[m.id] = true
		}
	}
	for _, m := range o.acknowledged {
		ids[m.id] = true
	}
	return ids
}

// failures returns the number of a message's failed attempts, and the last error.
func (o *outbox) failures(key queueKey, id fastpay.ID, kind Kind) (attempts int, problem string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if q := o.queues[key]; q != nil && q.messages[0].id == id && q.messages[0].kind == kind {
		return q.attempts, q.problem
	}
	return 0, ""
}

// Untaken returns the number of undelivered messages that have failed at least attempts times, and the last error of
// one of them.
func (b *Book) Untaken(attempts int) (messages int, problem string) {
	b.outbox.mu.Lock()
	defer b.outbox.mu.Unlock()
	for q := range b.outbox.failing {
		if q.attempts >= attempts {
			messages, problem = messages+1, q.problem
		}
	}
	return messages, problem
}

// Gone returns the error that stopped delivery, or nil. It wraps [ErrGone].
func (b *Book) Gone() error {
	b.outbox.mu.Lock()
	defer b.outbox.mu.Unlock()
	return b.outbox.receiver.gone
}
