package httpapi

import (
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/ethereum/go-ethereum/common"
)

// EventType is the type of a server-sent event.
type EventType string

// The event types.
const (
	EventPayment       EventType = "payment"        // a [document.Payment] that changed
	EventHead          EventType = "head"           // a [Head]
	EventValidatorHead EventType = "validator_head" // a [document.Head]
	EventPeer          EventType = "peer"           // a [document.Peer] that joined, left or changed
)

// eventTypes are the types that a client can select. Every client receives reset events.
var eventTypes = []EventType{EventPayment, EventHead, EventValidatorHead, EventPeer}

type event struct {
	seq      uint64 // from 1, without gaps
	kind     EventType
	data     []byte           // JSON on one line
	accounts []common.Address // accounts that it concerns; nil for all
}

// ring keeps the latest events, bounded in number and size, for clients that lag or reconnect. Writers never wait for
// readers. It is safe for concurrent use.
type ring struct {
	maxEvents, maxBytes int

	mu      sync.Mutex // guards the fields below
	events  []event    // ascending by seq
	bytes   int        // total size of their data
	last    uint64     // seq of the newest event
	changed wake.Broadcast
}

func newRing(maxEvents, maxBytes int) *ring { return &ring{maxEvents: maxEvents, maxBytes: maxBytes} }

// add appends an event and wakes the readers.
func (r *ring) add(kind EventType, data []byte, accounts []common.Address) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last++
	r.events = append(r.events, event{r.last, kind, data, accounts})
	r.bytes += len(data)
	for len(r.events) > r.maxEvents || r.bytes > r.maxBytes && len(r.events) > 1 {
		r.bytes -= len(r.events[0].data)
		r.events[0] = event{} // frees the data
		r.events = r.events[1:]
	}
	r.changed.Notify()
}

// after returns up to limit events after seq, and a channel that is closed at the next add. ok is false if some events
// after seq were evicted, or if seq is in the future.
func (r *ring) after(seq uint64, limit int) (events []event, more <-chan struct{}, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	first := r.last - uint64(len(r.events)) + 1 // seq of the oldest event in the ring
	if seq > r.last || seq+1 < first {
		return nil, r.changed.Next(), false
	}
	rest := r.events[seq+1-first:]
	return slices.Clone(rest[:min(limit, len(rest))]), r.changed.Next(), true
}

func (r *ring) newest() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.last
}
