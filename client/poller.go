package client

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
)

// pollPause is the least time between two lookups of a poller. It leaves most of the validators' rate limit to the
// requests that the acceptance of payments requires.
const pollPause = 100 * time.Millisecond

// poller looks up the payments for which [Client.Wait] receives no updates: those between other accounts, and those that
// have yet to arrive. Concurrent waits share one lookup. It is safe for concurrent use.
type poller struct {
	c     *Client
	added wake.Signal

	mu    sync.Mutex // guards polls
	polls map[*poll]struct{}
}

// poll is the payment of one blocked call of [Client.Wait].
type poll struct {
	id   fastpay.ID
	next time.Time // of its next lookup; the goroutine of run owns it
}

func newPoller(c *Client) *poller {
	return &poller{c: c, added: wake.NewSignal(), polls: make(map[*poll]struct{})}
}

// add has a payment looked up once in each refreshInterval, until stop is called or the payment turns out to involve one of the
// client's accounts.
func (p *poller) add(id fastpay.ID) (stop func()) {
	entry := &poll{id: id}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.polls[entry] = struct{}{}
	p.added.Notify()
	return func() { p.remove(entry) }
}

func (p *poller) remove(entry *poll) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.polls, entry)
}

// run makes the lookups until ctx ends.
func (p *poller) run(ctx context.Context) error {
	for {
		ids, idle := p.due()
		if len(ids) > 0 {
			if err := p.c.replica.Refresh(ctx, p.c.node, ids); err != nil && ctx.Err() == nil {
				logger.Debugw("fetching awaited payments failed", "payments", len(ids), "error", err)
			}
		}
		if !idle {
			if err := wake.Sleep(ctx, pollPause); err != nil {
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
func (p *poller) due() (ids []fastpay.ID, idle bool) {
	p.mu.Lock()
	polls := slices.Collect(maps.Keys(p.polls))
	p.mu.Unlock()
	now, due := time.Now(), make(map[fastpay.ID]bool)
	for _, entry := range polls {
		switch {
		case entry.next.After(now):
		case p.c.subscribedTo(entry.id):
			p.remove(entry)
		default:
			due[entry.id], entry.next = true, now.Add(refreshInterval)
		}
	}
	return slices.Collect(maps.Keys(due)), len(polls) == 0
}
