package replica

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
)

// FetchLacking fetches payments and lanes from one validator after another, for as long as lack lists any. Evidence is
// usually late because the network is busy. A request to all validators would then return every vote once from each of
// them, and add the most work when there is the least room for it.
func (r *Replica) FetchLacking(ctx context.Context, network Network, lack func() fastpay.Lack) error {
	validators := greetedValidators(network)
	first := int(r.jitter() * float64(len(validators)))
	_, err := r.fetchInTurn(ctx, network, slices.Concat(validators[first:], validators[:first]), kindIDs, lack)
	return err
}

// fetchInTurn queries peers until lack lists nothing, and reports whether that happened. It queries the next peer when the
// previous one has responded or is slow. kind labels the requests for ids.
func (r *Replica) fetchInTurn(ctx context.Context, network Network, peers []p2p.PeerInfo, kind string, lack func() fastpay.Lack) (found bool, err error) {
	var requests sync.WaitGroup
	defer requests.Wait()
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	answers := make(chan error, len(peers))
	var errs []error
	for open := 0; ; {
		missing := lack()
		if missing.None() {
			return true, nil
		}
		var hedge <-chan time.Time
		if len(peers) > 0 {
			peer := peers[0]
			requests.Go(func() { answers <- r.fetchLack(ctx, network, peer, kind, missing) })
			peers, open, hedge = peers[1:], open+1, time.After(hedgeDelay)
		}
		if open == 0 {
			return false, errors.Join(errs...)
		}
		select {
		case err := <-answers:
			open, errs = open-1, append(errs, err)
		case <-hedge:
		}
	}
}

func (r *Replica) fetchLack(ctx context.Context, network Network, peer p2p.PeerInfo, kind string, lack fastpay.Lack) error {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	err := r.fetchIDs(ctx, network, peer, kind, lack.IDs) // first, because a long lane may use up the time
	for lane, from := range lack.Lanes {
		err = errors.Join(err, r.fetchLane(ctx, network, peer, lane, from))
	}
	return err
}
