package orders

import (
	"encoding/binary"
	"slices"
	"sync/atomic"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
)

// Event is a message with its position among all messages of the book. Any number of readers can follow the events,
// with or without a [Deliverer]. Redelivering a message creates no new event.
type Event struct {
	Number  uint64 // from 1; stable across restarts
	Message Message
	Order   Order // in its current state
}

// eventLog numbers the events. Changing it requires Book.mu.
type eventLog struct {
	made    uint64
	durable atomic.Uint64
	more    wake.Broadcast
}

func (l *eventLog) load(store Store) error {
	return store.Range([]byte{storekey.ClientEvent}, []byte{storekey.ClientEvent + 1}, true, func(key, _ []byte) (bool, error) {
		l.made = binary.BigEndian.Uint64(key[1:9])
		l.durable.Store(l.made)
		return false, nil
	})
}

// add appends an event to the write that stores its message.
func (l *eventLog) add(write changes, id fastpay.ID, kind Kind) {
	l.made++
	write.set(numberKey(storekey.ClientEvent, l.made, id), []byte(kind))
}

// publish exposes the added events to readers. They must be on disk.
func (l *eventLog) publish() {
	if l.durable.Swap(l.made) < l.made {
		l.more.Notify()
	}
}

// LastEvent returns the number of the newest event, or 0, and a channel that is closed when a newer one exists.
func (b *Book) LastEvent() (number uint64, more <-chan struct{}) {
	more = b.events.more.Next()
	return b.events.durable.Load(), more
}

// Events returns up to limit events after a number, oldest first. It skips the events of pruned orders. Errors come
// from the store.
func (b *Book) Events(after uint64, limit int) (events []Event, err error) {
	last, _ := b.LastEvent()
	if after >= last || limit < 1 {
		return nil, nil
	}
	lower, upper := numberKey(storekey.ClientEvent, after+1, fastpay.ID{}), numberKey(storekey.ClientEvent, last+1, fastpay.ID{})
	err = b.cfg.Store.Range(lower, upper, false, func(key, kind []byte) (bool, error) {
		o, _, err := b.Show(fastpay.ID(key[9:]))
		if at := slices.IndexFunc(o.Messages, func(m Message) bool { return m.Kind == Kind(kind) }); at >= 0 {
			events = append(events, Event{binary.BigEndian.Uint64(key[1:9]), o.Messages[at], o})
		}
		return len(events) < limit, err
	})
	return events, err
}
