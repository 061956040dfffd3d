package replica

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/time/rate"
)

// Limits on fetching the payments that votes refer to. Each validator of a committee gets an equal quota, because a
// dishonest one can vote for payments that do not exist.
const (
	// missingBurst is the number of payments that can be requested at once.
	missingBurst = 4 * fastpay.MaxBatch
	// missingRate is the number of payments per second after that. It makes ten full requests per second to each peer,
	// which allows fifty.
	missingRate = 10 * p2p.MaxSyncItems
)

type voteKey [32]byte

// missingSet holds the unknown payments that votes refer to. Each validator has its own queue and one request at a
// time, so a dishonest validator's votes for nonexistent payments delay no other fetches.
type missingSet struct {
	queues map[voteKey]*voterQueue
	// requested holds when each payment was requested, for up to hedgeDelay.
	requested map[fastpay.ID]time.Time
}

// voterQueue holds the unknown payments that one validator has voted for.
type voterQueue struct {
	ids   []fastpay.ID // at most one batch
	quota *rate.Limiter
	busy  bool // a request is in progress
	// notBefore is the earliest time of the next request. A request that did not find all payments has queried every
	// peer. The queue then waits for backoff, so that all validators together cause no more such requests than one
	// could alone.
	notBefore time.Time
	backoff   time.Duration
}

// fetchRequest is a request for payments that one validator has voted for.
type fetchRequest struct {
	voter voteKey
	ids   []fastpay.ID
}

func (e *fetchRequest) isVoter(p p2p.PeerInfo) bool { return bytes.Equal(p.Member, e.voter[:]) }

func newMissingSet() missingSet {
	return missingSet{queues: make(map[voteKey]*voterQueue), requested: make(map[fastpay.ID]time.Time)}
}

// add queues an unknown payment that a validator has voted for. It returns false if the validator's queue is full.
func (w *missingSet) add(c *fastpay.Committee, signer int, id fastpay.ID) bool {
	member := voteKey(c.Key(signer))
	n := w.queues[member]
	if n == nil {
		n = &voterQueue{
			quota:   rate.NewLimiter(missingRate/rate.Limit(c.Len()), max(missingBurst/c.Len(), 1)),
			backoff: missingDelay * time.Duration(c.Len()),
		}
		w.queues[member] = n
	}
	if len(n.ids) >= fastpay.MaxBatch {
		return false
	}
	n.ids = append(n.ids, id)
	return true
}

// take returns the requests to send now; call [missingSet.done] after each. overQuota is the number of payments that
// were dropped because their voters have used up their quotas. later reports that ids remain queued, because they were
// just requested for another validator or their queue is backing off.
func (w *missingSet) take(now time.Time, held func(fastpay.ID) bool) (requests []fetchRequest, overQuota int, later bool) {
	maps.DeleteFunc(w.requested, func(_ fastpay.ID, at time.Time) bool { return now.Sub(at) >= hedgeDelay })
	refused := make(map[fastpay.ID]struct{})
	members := slices.SortedFunc(maps.Keys(w.queues), func(a, b voteKey) int { return bytes.Compare(a[:], b[:]) })
	for _, member := range members {
		n := w.queues[member]
		if n.busy {
			continue
		}
		if now.Before(n.notBefore) {
			later = later || len(n.ids) > 0
			continue
		}
		e := fetchRequest{voter: member}
		left := n.ids[:0]
		for _, id := range n.ids {
			_, inFlight := w.requested[id]
			switch {
			case held(id):
			case inFlight:
				left = append(left, id)
			case n.quota.AllowN(now, 1):
				w.requested[id] = now
				e.ids = append(e.ids, id)
			default:
				refused[id] = struct{}{}
			}
		}
		n.ids = left
		later = later || len(left) > 0
		if len(e.ids) > 0 {
			n.busy = true
			requests = append(requests, e)
		}
	}
	for id := range refused {
		if _, inFlight := w.requested[id]; !inFlight {
			overQuota++
		}
	}
	return requests, overQuota, later
}

// done finishes a request, and reports whether the validator's queue has more ids. found is whether the request found
// all its payments.
func (w *missingSet) done(e fetchRequest, found bool, now time.Time) bool {
	n := w.queues[e.voter]
	n.busy = false
	if !found {
		n.notBefore = now.Add(n.backoff)
	}
	return len(n.ids) > 0
}

// signedVotes is a batch or an excerpt of one.
type signedVotes interface {
	CommitteeID() common.Hash
	Signer() int
	IDs() []fastpay.ID
}

// queueUnknown schedules a fetch of the payments that verified votes refer to and the Board lacks. The caller holds mu.
func (r *Replica) queueUnknown(votes signedVotes) {
	c, ok := r.cfg.Rules.Committee(votes.CommitteeID())
	if !ok {
		return
	}
	for _, id := range votes.IDs() {
		switch _, known := r.board.Tx(id); {
		case known:
		case r.missing.add(c, votes.Signer(), id):
			r.missingAdded.Notify()
		default:
			r.metrics.overQuota.Inc()
		}
	}
}

// runMissing fetches the payments that votes refer to and gossip has not delivered. In a network with many clients,
// most are in no mesh. Validators flood their votes to all peers, and those clients get the payments this way or
// through a later IHAVE.
func (r *Replica) runMissing(ctx context.Context, network Node) error {
	var g sync.WaitGroup
	defer g.Wait()
	var lastScan time.Time
	var again <-chan time.Time
	for {
		gossiped := false // gossip may still deliver the payments
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-again:
		case <-r.missingAdded:
			gossiped = network.Forwarded()
		}
		wait := missingDelay
		if !gossiped {
			wait -= time.Since(lastScan)
		}
		if err := wake.Sleep(ctx, wait); err != nil {
			return err
		}
		lastScan = time.Now()
		requests, later := r.takeMissing()
		if again = nil; later {
			again = time.After(hedgeDelay)
		}
		for _, e := range requests {
			g.Go(func() {
				found, err := r.fetchMissing(ctx, network, e)
				if err != nil && ctx.Err() == nil {
					logger.Debugw("fetching payments that votes refer to", "payments", len(e.ids), "error", err)
				}
				r.mu.Lock()
				more := r.missing.done(e, found, r.cfg.Now())
				r.mu.Unlock()
				if more {
					r.missingAdded.Notify()
				}
			})
		}
	}
}

// takeMissing returns the requests to send now, and whether more will be due later.
func (r *Replica) takeMissing() (requests []fetchRequest, later bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	requests, overQuota, later := r.missing.take(r.cfg.Now(), func(id fastpay.ID) bool {
		_, held := r.board.Tx(id)
		return held
	})
	r.metrics.overQuota.Add(float64(overQuota))
	return requests, later
}

// fetchMissing queries connected peers until it has all payments of a request, and reports whether it does. It starts
// with the validator that voted for them, which must have them.
func (r *Replica) fetchMissing(ctx context.Context, network Network, e fetchRequest) (found bool, err error) {
	ids, peers := e.ids, Greeted(network)
	if i := slices.IndexFunc(peers, e.isVoter); i > 0 {
		peers[0], peers[i] = peers[i], peers[0]
	}
	return r.fetchInTurn(ctx, network, peers, kindWanted, func() fastpay.Lack {
		ids = r.unknown(ids)
		return fastpay.Lack{IDs: ids}
	})
}

// unknown returns the ids that the Board does not hold.
func (r *Replica) unknown(ids []fastpay.ID) []fastpay.ID {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []fastpay.ID
	for _, id := range ids {
		if _, held := r.board.Tx(id); !held {
			out = append(out, id)
		}
	}
	return out
}
