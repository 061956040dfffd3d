package client

import (
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// batchDivisor sets the batch size: the journal waits for half as many entries as there are pending payments.
	// Few batches are then in flight at any rate, and a single payment does not wait at all.
	batchDivisor = 2
	// maxGather limits that wait while the CPUs are not saturated; see [wake.Lag].
	maxGather = 8 * time.Millisecond
)

// journal writes signed payments to disk and then sends them. Concurrent payments share one sync and one message.
// Because nothing is sent before it is durable, a crash can never lead to two published payments for one slot. It is
// safe for concurrent use.
type journal struct {
	commit  func([]entry) error // syncs these entries, and everything else that was recorded
	send    func([]*fastpay.Tx) // publishes durable payments
	pending func() int          // counts the payments that wait for a quorum
	lag     wake.Lag            // owned by the goroutine of write

	mu      sync.Mutex // guards the fields below
	waiting []entry
	writing bool
	added   wake.Signal // another entry is waiting
}

// entry is a payment that waits to be written.
type entry struct {
	tx   *fastpay.Tx
	key  *common.Hash // idempotency key, or nil
	done chan error   // buffered
}

func newJournal(commit func([]entry) error, send func([]*fastpay.Tx), open func() int) *journal {
	return &journal{commit: commit, send: send, pending: open, added: wake.NewSignal()}
}

// append returns once a recorded payment and its idempotency key are durable and the payment was sent. After an error
// it is unknown whether the payment is on disk, and the caller must not retry.
func (j *journal) append(tx *fastpay.Tx, key *common.Hash) error {
	e := entry{tx, key, make(chan error, 1)}
	j.mu.Lock()
	j.waiting = append(j.waiting, e)
	if !j.writing {
		j.writing = true
		go j.write()
	}
	j.mu.Unlock()
	j.added.Notify()
	return <-e.done
}

// write commits batches until no entry is waiting.
func (j *journal) write() {
	for {
		j.gather()
		j.mu.Lock()
		entries := j.waiting
		j.waiting = nil
		j.writing = len(entries) > 0
		j.mu.Unlock()
		if len(entries) == 0 {
			return
		}
		err := j.commit(entries)
		if err == nil {
			txs := make([]*fastpay.Tx, len(entries))
			for i, e := range entries {
				txs[i] = e.tx
			}
			j.send(txs)
		}
		for _, e := range entries {
			e.done <- err
		}
	}
}

// gather waits until the batch is large enough, or the time limit has passed.
func (j *journal) gather() {
	enough := j.pending() / batchDivisor
	if j.len() >= enough {
		return
	}
	due := time.Now().Add(j.lag.Stretch(maxGather))
	timer := time.NewTimer(time.Until(due))
	defer timer.Stop()
	for j.len() < enough {
		select {
		case <-j.added:
		case <-timer.C:
			j.lag.Observe(due)
			return
		}
	}
}

func (j *journal) len() int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return len(j.waiting)
}
