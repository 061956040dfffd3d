// Package window limits the payments that a wallet has in flight to what the validators can certify promptly.
//
// Payments beyond that limit would only wait in the validators' queues, where they delay the votes for all other payers and
// payees. They therefore wait in the wallet, before they are signed.
package window

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/prometheus/client_golang/prometheus"
)

const (
	// maxFlight is how long a payment without a response keeps its place.
	maxFlight = 3 * time.Second
	// checkInterval is the time between two checks of a full window. A check visits all its payments, so it is not repeated
	// for every change of the Board.
	checkInterval = 5 * time.Millisecond
)

// Replica is the wallet's store of verified payments.
type Replica interface {
	Read(f func(*fastpay.Board))
}

// Window admits payments in the order of arrival. It is safe for concurrent use.
type Window struct {
	replica Replica
	waited  prometheus.Counter

	turn      chan struct{} // a mutex that a context can interrupt; guards the fields below
	places    []*Place      // the oldest first
	limit     limit
	lastQC    time.Time
	abandoned time.Time // the start of the newest place that has timed out
}

// Place is the place of one payment in a [Window].
type Place struct {
	since  time.Time
	tx     atomic.Pointer[fastpay.Tx]
	filled atomic.Bool
}

// Fill names the payment, which must be on the Board. If tx is nil, no payment was made and the place is free again.
func (p *Place) Fill(tx *fastpay.Tx) {
	p.tx.Store(tx)
	p.filled.Store(true)
}

// New returns an empty Window. It counts the seconds in which any payment waits in waited.
func New(replica Replica, waited prometheus.Counter) *Window {
	return &Window{replica: replica, waited: waited, turn: make(chan struct{}, 1)}
}

// Enter waits for room in the window, or until ctx ends. The caller must call [Place.Fill] on the result. While the
// validators certify nothing, it does not wait, so that a wallet can still record payments during an outage.
func (w *Window) Enter(ctx context.Context) (*Place, error) {
	select {
	case w.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	defer func() { <-w.turn }()
	for {
		place := &Place{since: time.Now()}
		if w.full(place.since) {
			w.release(place.since)
		}
		if !w.full(place.since) {
			w.places = append(w.places, place)
			return place, nil
		}
		if w.outage() {
			return place, nil // the listed places suffice to notice the end of the outage
		}
		if err := wake.Sleep(ctx, checkInterval); err != nil {
			return nil, err
		}
		w.waited.Add(time.Since(place.since).Seconds())
	}
}

// full reports whether all places are taken.
func (w *Window) full(now time.Time) bool { return len(w.places) >= w.limit.size(now) }

// release frees the places of the payments that no longer wait in the validators' queues.
func (w *Window) release(now time.Time) {
	w.replica.Read(func(b *fastpay.Board) {
		w.places = slices.DeleteFunc(w.places, func(p *Place) bool {
			certified, ended := p.state(b)
			if certified {
				w.limit.addQC(p.since, now)
				w.lastQC = now
			} else if !ended && now.Sub(p.since) >= maxFlight {
				w.abandoned, ended = p.since, true
			}
			return ended
		})
	})
}

// outage reports whether a place has timed out and no QC has arrived since its start. Waiting would not help then.
func (w *Window) outage() bool { return !w.abandoned.IsZero() && !w.lastQC.After(w.abandoned) }

// state reports whether the place's payment is certified, and whether it has left the validators' queues in any way.
func (p *Place) state(b *fastpay.Board) (certified, ended bool) {
	if !p.filled.Load() {
		return false, false
	}
	tx := p.tx.Load()
	if tx == nil {
		return false, true
	}
	i, held := b.Item(tx.ID())
	if !held {
		return false, true
	}
	stage := i.Stage()
	certified = stage.Rank() >= fastpay.StageCertified.Rank()
	return certified, certified || stage.Terminal() || len(i.Rejects()) > 0
}
