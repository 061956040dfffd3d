// Package poller looks up the awaited payments for which a wallet receives no updates: those between other accounts, and those
// that have yet to arrive.
package poller

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
)

const (
	// interval is the time between two lookups of one payment.
	interval = time.Second
	// pause is the least time between any two lookups. It leaves most of the validators' rate limit to the requests that the
	// acceptance of payments requires.
	pause = 100 * time.Millisecond
)

// Poller combines the lookups of concurrent waits. It is safe for concurrent use.
type Poller struct {
	subscribed func(fastpay.ID) bool
	added      wake.Signal

	mu    sync.Mutex // guards polls
	polls map[*poll]struct{}
}

// poll is the payment of one caller that waits.
type poll struct {
	id   fastpay.ID
	next time.Time // of its next lookup; the goroutine of Run owns it
}

// New returns a Poller. subscribed reports whether the wallet receives a payment's updates without lookups.
func New(subscribed func(fastpay.ID) bool) *Poller {
	return &Poller{subscribed: subscribed, added: wake.NewSignal(), polls: make(map[*poll]struct{})}
}

// Add has a payment looked up every second, until stop is called or the wallet is subscribed to it.
func (p *Poller) Add(id fastpay.ID) (stop func()) {
	entry := &poll{id: id}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.polls[entry] = struct{}{}
	p.added.Notify()
	return func() { p.remove(entry) }
}

func (p *Poller) remove(entry *poll) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.polls, entry)
}

// Run calls lookUp with the payments that are due, one call at a time, until ctx ends.
func (p *Poller) Run(ctx context.Context, lookUp func(context.Context, []fastpay.ID)) error {
	for {
		ids, idle := p.due()
		if len(ids) > 0 {
			lookUp(ctx, ids)
		}
		if !idle {
			if err := wake.Sleep(ctx, pause); err != nil {
				return err
			}
			continue
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-p.added:
		}
	}
}

// due returns the payments to look up now, and schedules their next lookup. idle reports that there are no polls.
func (p *Poller) due() (ids []fastpay.ID, idle bool) {
	p.mu.Lock()
	polls := slices.Collect(maps.Keys(p.polls))
	p.mu.Unlock()
	now, due := time.Now(), make(map[fastpay.ID]bool)
	for _, entry := range polls {
		switch {
		case entry.next.After(now):
		case p.subscribed(entry.id):
			p.remove(entry)
		default:
			due[entry.id], entry.next = true, now.Add(interval)
		}
	}
	return slices.Collect(maps.Keys(due)), len(polls) == 0
}
