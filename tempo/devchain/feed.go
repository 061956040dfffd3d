package devchain

import (
	"fmt"
	"sync"
)

// subscriberBuffer is the number of blocks that a subscriber may fall behind: a minute of 1-second blocks. Blocks are
// shared, so each entry costs only a pointer.
const subscriberBuffer = 64

// maxSubscribers bounds the goroutines that clients can start by subscribing. A test network needs a few dozen.
const maxSubscribers = 1_024

// feed delivers new blocks to subscribers without blocking. A subscriber that falls more than subscriberBuffer blocks
// behind is dropped.
type feed struct {
	// workers tracks the goroutines that subscribe has started.
	workers sync.WaitGroup

	mu     sync.Mutex // guards the fields below
	closed bool
	subs   map[chan *block]func() // each subscriber's disconnect function
}

// subscribe runs worker in a new goroutine with a channel of future blocks. The channel is closed when the feed is
// closed or the worker falls too far behind. In the latter case disconnect is also called; it must not block, and must
// unblock a stuck worker. subscribe returns an error if the feed is closed or has too many subscribers.
func (f *feed) subscribe(worker func(<-chan *block), disconnect func()) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.closed:
		return ErrClosed
	case len(f.subs) >= maxSubscribers:
		return fmt.Errorf("too many subscriptions: %d are open, close some first", len(f.subs))
	}
	if f.subs == nil {
		f.subs = make(map[chan *block]func())
	}
	ch := make(chan *block, subscriberBuffer)
	f.subs[ch] = disconnect
	f.workers.Go(func() {
		defer f.unsubscribe(ch)
		worker(ch)
	})
	return nil
}

func (f *feed) unsubscribe(ch chan *block) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.subs, ch)
}

func (f *feed) publish(b *block) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for ch, disconnect := range f.subs {
		select {
		case ch <- b:
		default:
			logger.Warnw("dropped a slow subscriber", "behind", subscriberBuffer)
			delete(f.subs, ch)
			close(ch)
			disconnect()
		}
	}
}

// close ends all subscriptions and rejects new ones. It does not wait for the workers.
func (f *feed) close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
	for ch := range f.subs {
		delete(f.subs, ch)
		close(ch)
	}
}
