package client

import (
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// openShare is the part of the payments on their way for which the journal waits before
	// it syncs: an eighth makes their way longer by as much at most, and a payment alone
	// waits for nothing.
	batchDivisor = 8
	// maxGather is the longest that it waits.
	maxGather = 4 * time.Millisecond
)

// journal makes signed payments durable and then hands them out: those that are signed at
// the same time share a sync and a message. A second payment for a slot is never signed,
// whatever crashes between. Safe for concurrent use.
type journal struct {
	commit  func([]entry) error // makes all that is recorded durable, and these
	send    func([]*fastpay.Tx) // what is durable
	pending func() int          // how many payments are on their way

	mu      sync.Mutex // guards what follows
	waiting []entry
	writing bool
	added   wake.Signal // another entry is waiting
}

// entry is a payment that waits for the disk.
type entry struct {
	tx   *fastpay.Tx
	key  *common.Hash // of [Client.PayOnce]; nil: none
	done chan error   // holds one
}

func newJournal(commit func([]entry) error, send func([]*fastpay.Tx), open func() int) *journal {
	return &journal{commit: commit, send: send, pending: open, added: wake.NewSignal()}
}

// append returns once a recorded payment is durable, with the key that it was made for, and on
// its way. An error is final: whether the payment is on disk is not known.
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

// write serves payments until none waits.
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

// gather waits while more payments are to be expected than have come.
func (j *journal) gather() {
	enough := j.pending() / batchDivisor
	if j.len() >= enough {
		return
	}
	timer := time.NewTimer(maxGather)
	defer timer.Stop()
	for j.len() < enough {
		select {
		case <-j.added:
		case <-timer.C:
			return
		}
	}
}

func (j *journal) len() int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return len(j.waiting)
}
