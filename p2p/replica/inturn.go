package replica

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common/lru"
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

// turn is a request of [Replica.fetchInTurn] and its result.
type turn struct {
	peer  p2p.PeerInfo
	asked fastpay.Lack
	err   error
}

// covers reports whether a request names all of the given payments and slots.
func covers(request, lack fastpay.Lack) bool {
	asked := make(map[fastpay.ID]bool, len(request.IDs))
	for _, id := range request.IDs {
		asked[id] = true
	}
	for lane, from := range lack.Lanes {
		if first, ok := request.Lanes[lane]; !ok || first > from {
			return false
		}
	}
	return !slices.ContainsFunc(lack.IDs, func(id fastpay.ID) bool { return !asked[id] })
}

// fetchInTurn queries peers until lack lists nothing, and reports whether that happened. It queries the next peer when the
// previous one has responded or is slow. A peer gets another turn if more is missing after its response than it was asked
// for, because fetched payments can have dependencies of their own. kind labels the requests for ids.
func (r *Replica) fetchInTurn(ctx context.Context, network Network, peers []p2p.PeerInfo, kind string, lack func() fastpay.Lack) (found bool, err error) {
	var requests sync.WaitGroup
	defer requests.Wait()
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	answers := make(chan *turn, len(peers))
	var errs []error
	var last *turn // the request that has just ended, if any
	for open := 0; ; {
		missing := lack()
		if missing.None() {
			return true, nil
		}
		if last != nil && last.err == nil && !covers(last.asked, missing) {
			peers = append(peers, last.peer)
		}
		var hedge <-chan time.Time
		t := &turn{asked: missing}
		if len(peers) > 0 {
			t.peer, peers = r.slow.next(peers)
			requests.Go(func() {
				t.err = r.fetchLack(ctx, network, t.peer, kind, t.asked)
				answers <- t
			})
			open, hedge = open+1, time.After(hedgeDelay)
		}
		if open == 0 {
			return false, errors.Join(errs...)
		}
		select {
		case last = <-answers:
			open, errs = open-1, append(errs, last.err)
		case <-hedge:
			r.slow.add(t.peer.ID)
			last = nil
		}
	}
}

func (r *Replica) fetchLack(ctx context.Context, network Network, peer p2p.PeerInfo, kind string, lack fastpay.Lack) error {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	lanes := slices.Collect(maps.Keys(lack.Lanes))
	return errors.Join(parallel(1+len(lanes), func(i int) error {
		if i == 0 { // first, because long lanes may use up the time
			return r.fetchIDs(ctx, network, peer, kind, lack.IDs)
		}
		return r.fetchLane(ctx, network, peer, lanes[i-1], lack.Lanes[lanes[i-1]])
	})...)
}

// slowPeriod is how long a validator is queried after the others once it has exceeded hedgeDelay.
const slowPeriod = 10 * time.Second

// slowPeers holds the time at which each peer was last slow. It is safe for concurrent use.
type slowPeers struct {
	last *lru.Cache[p2p.PeerID, time.Time]
}

func newSlowPeers() slowPeers {
	return slowPeers{lru.NewCache[p2p.PeerID, time.Time](fastpay.MaxMembers)}
}

func (s slowPeers) add(peer p2p.PeerID) { s.last.Add(peer, time.Now()) }

// next removes the peer to query next from a non-empty queue: the first validator that has not been slow, or else the first
// peer. Other peers never move ahead, because anybody can run many of them.
func (s slowPeers) next(queue []p2p.PeerInfo) (_ p2p.PeerInfo, rest []p2p.PeerInfo) {
	i := max(0, slices.IndexFunc(queue, func(p p2p.PeerInfo) bool {
		at, slow := s.last.Peek(p.ID)
		return p.Member != nil && (!slow || time.Since(at) >= slowPeriod)
	}))
	return queue[i], slices.Concat(queue[:i], queue[i+1:])
}
