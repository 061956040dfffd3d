package orders

import (
	"encoding/binary"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
)

// Event is a message with its place among all messages of the book. Any number of readers can follow the
// events, whether or not a [Deliverer] takes the messages. A message that is told again is no new event.
type Event struct {
	Number  uint64 // from 1, and the same in every run
	Message Message
	Order   Order // as it stands now
}

// eventLog is how far the events have come. The book's mu guards it.
type eventLog struct {
	made, durable uint64
	more          wake.Broadcast
}

func (l *eventLog) load(store Store) error {
	return store.Range([]byte{storekey.ClientEvent}, []byte{storekey.ClientEvent + 1}, true, func(key, _ []byte) (bool, error) {
		l.made = binary.BigEndian.Uint64(key[1:9])
		l.durable = l.made
		return false, nil
	})
}

// add puts an event among the changes that have its message.
func (l *eventLog) add(write changes, id fastpay.ID, kind Kind) {
	l.made++
	write.set(numberKey(storekey.ClientEvent, l.made, id), []byte(kind))
}

// publish lets readers have the events so far, which are on disk now.
func (l *eventLog) publish() {
	if l.durable < l.made {
		l.durable = l.made
		l.more.Notify()
	}
}

// LastEvent returns the number of the newest event, 0 if there is none, and a channel that is closed when
// there is a newer one.
func (b *Book) LastEvent() (number uint64, more <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.events.durable, b.events.more.Next()
}

// Events returns up to limit events behind a number, the oldest first. Those of orders whose details were let
// go are left out. The error is the store's.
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
