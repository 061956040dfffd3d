package p2p

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/ethereum/go-ethereum/common"
)

// Heard is a gossip message that this node published, or the first copy of one that it received, whether valid or not.
type Heard struct {
	At        time.Time
	Topic     string // full topic name
	Kind      string // as in [TopicInfo]
	Committee common.Hash
	ID        [gossip.MessageIDLen]byte
	From      PeerID          // the peer that sent it; this node if Own is set
	Own       bool            // published by this node
	Data      []byte          // the raw value, which may be invalid; do not modify it
	Verdict   fastpay.Verdict // result of validation
	Problem   error           // why it was not accepted; nil if it was
	Dropped   uint64          // messages dropped before this one because the reader was slow
}

const (
	// maxTails limits a node's readers, which are operators at terminals.
	maxTails = 8
	// tailMessages and tailBytes limit one reader's queue to a few seconds of small messages on a busy network, or a
	// burst of the largest.
	tailMessages = 2048
	tailBytes    = 16 * fastpay.MaxMessageSize
)

// ErrTooManyTails means that a node already has the maximum number of gossip readers.
var ErrTooManyTails = errors.New("too many gossip readers")

// Tail is one reader's queue of a node's gossip messages. It is safe for concurrent use.
type Tail struct {
	gossip *gossipRouter
	added  wake.Broadcast

	mu      sync.Mutex
	waiting []Heard // guarded by mu
	bytes   int     // total size of waiting; guarded by mu
	dropped uint64  // since the last queued message; guarded by mu
}

// tails holds a node's readers. Without a reader, a message costs one atomic load.
type tails struct {
	mu   sync.Mutex
	open atomic.Pointer[[]*Tail] // replaced under mu, never modified
}

// Tail starts queueing the node's gossip messages, except duplicates. If the reader is slow, messages are dropped and
// counted; gossip never waits. A wallet subscribes to all payments and votes while it has a Tail. The caller must close
// the Tail. The error wraps [ErrTooManyTails] if there are too many.
func (n *Node) Tail() (*Tail, error) {
	t := &Tail{gossip: n.gossip}
	if !n.gossip.tails.add(t) {
		return nil, fmt.Errorf("%w: the limit is %d, close one of them", ErrTooManyTails, maxTails)
	}
	if err := n.gossip.updateRelays(); err != nil {
		t.Close()
		return nil, err
	}
	return t, nil
}

// Close stops queueing messages. It is idempotent.
func (t *Tail) Close() {
	t.gossip.tails.remove(t)
	if err := t.gossip.updateRelays(); err != nil {
		log.Warnw("leaving topics without readers", "err", err)
	}
}

// add registers a reader, or returns false if there are too many.
func (s *tails) add(t *Tail) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	readers := s.readers()
	if len(readers) == maxTails {
		return false
	}
	readers = append(slices.Clone(readers), t)
	s.open.Store(&readers)
	return true
}

func (s *tails) remove(t *Tail) {
	s.mu.Lock()
	defer s.mu.Unlock()
	readers := slices.DeleteFunc(slices.Clone(s.readers()), func(other *Tail) bool { return other == t })
	s.open.Store(&readers)
}

// Next returns the oldest queued message. It blocks until there is one or ctx ends.
func (t *Tail) Next(ctx context.Context) (Heard, error) {
	for {
		added := t.added.Next()
		if h, ok := t.take(); ok {
			return h, nil
		}
		select {
		case <-added:
		case <-ctx.Done():
			return Heard{}, ctx.Err()
		}
	}
}

func (t *Tail) take() (h Heard, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.waiting) == 0 {
		return Heard{}, false
	}
	h = t.waiting[0]
	t.waiting[0] = Heard{} // releases its data
	t.waiting = t.waiting[1:]
	t.bytes -= len(h.Data)
	return h, true
}

// put queues a message, or counts it as dropped if the queue is full.
func (t *Tail) put(h Heard) {
	t.mu.Lock()
	fits := len(t.waiting) < tailMessages && t.bytes+len(h.Data) <= tailBytes
	if fits {
		h.Dropped, t.dropped = t.dropped, 0
		t.waiting = append(t.waiting, h)
		t.bytes += len(h.Data)
	} else {
		t.dropped++
	}
	t.mu.Unlock()
	if fits {
		t.added.Notify()
	}
}

func (s *tails) readers() []*Tail {
	if open := s.open.Load(); open != nil {
		return *open
	}
	return nil
}

// publish queues a message for every reader. It calls heard only if there is a reader.
func (s *tails) publish(heard func() Heard) {
	readers := s.readers()
	if len(readers) == 0 {
		return
	}
	h := heard()
	for _, t := range readers {
		t.put(h)
	}
}
