package replica

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"
)

// Bounds of what votes make a Replica ask for by id, over all members of a
// committee. Each has an equal share, since a dishonest one names what nobody has.
const (
	// maxWanted is the number of payments asked for at once.
	missingBurst = 4 * fastpay.MaxBatch
	// wantRate is the number of payments asked for in a second after that: in full
	// requests ten of every peer, which answers fifty.
	missingRate = 10 * p2p.MaxSyncItems
)

// memberKey is a member's vote key.
type voteKey [32]byte

// wants are the payments that votes named and that were not held. Each member's are
// asked for on their own, one request after another: what a dishonest one names, which
// nobody has, holds up nobody else's.
type missingSet struct {
	queues map[voteKey]*voterQueue
	// asked is when a payment was asked for, for as long as its answer may be near.
	requested map[fastpay.ID]time.Time
}

// namer is a member that named payments.
type voterQueue struct {
	ids   []fastpay.ID // at most a batch
	quota *rate.Limiter
	busy  bool // an errand for what it named is under way
	// rest is when its next errand may begin. One that did not find everything has asked
	// all peers: the member rests for pause then, so that all members together cause no
	// more of those than one alone.
	notBefore time.Time
	backoff   time.Duration
}

// errand is a request for payments that a member named.
type fetchRequest struct {
	voter voteKey
	ids   []fastpay.ID
}

// isOf reports whether a peer is the member.
func (e *fetchRequest) isVoter(p p2p.PeerInfo) bool { return bytes.Equal(p.Member, e.voter[:]) }

func newMissingSet() missingSet {
	return missingSet{queues: make(map[voteKey]*voterQueue), requested: make(map[fastpay.ID]time.Time)}
}

// add notes an unknown payment that a member voted for, and reports false if it
// has named enough.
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

// take returns what is to be asked for now; [wants.done] follows each errand. turnedAway
// is how many payments are not asked for, because who named them has used up its share.
// later reports that there will be more to ask for without another vote: what one member
// named and another named first, or what one named that has to rest.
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

// done ends an errand, which found everything or did not, and reports whether the member
// has named more meanwhile.
func (w *missingSet) done(e fetchRequest, found bool, now time.Time) bool {
	n := w.queues[e.voter]
	n.busy = false
	if !found {
		n.notBefore = now.Add(n.backoff)
	}
	return len(n.ids) > 0
}

// runWanted asks for payments that votes name and gossip did not bring. In a network
// with many clients most are in nobody's mesh: members flood their votes to all, and
// payments come to those clients like this, or by an IHAVE of some later heartbeat.
func (r *Replica) runMissing(ctx context.Context, network Node) error {
	var g errgroup.Group
	defer func() { _ = g.Wait() }() // errands return nothing
	var lastScan time.Time
	var again <-chan time.Time
	for {
		gossiped := false // gossip may bring what is wanted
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
			g.Go(func() error {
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
				return nil
			})
		}
	}
}

// takeWanted returns the requests to make now, and whether others are to follow.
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

// fetchWanted asks the connected peers for the payments that a member voted for, the next
// one when one has answered or is slow, until all are known, and reports whether they are.
// The member is the first: it holds what it voted for.
func (r *Replica) fetchMissing(ctx context.Context, network Network, e fetchRequest) (found bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	ids, peers := e.ids, Greeted(network)
	if i := slices.IndexFunc(peers, e.isVoter); i > 0 {
		peers[0], peers[i] = peers[i], peers[0]
	}
	answers := make(chan error, len(peers))
	var g errgroup.Group
	defer func() {
		cancel()
		_ = g.Wait() // they tell on answers
	}()
	var errs []error
	for open := 0; ; {
		if ids = r.unknown(ids); len(ids) == 0 {
			return true, nil
		}
		var hedge <-chan time.Time
		if len(peers) > 0 {
			peer, ask := peers[0], ids
			peers = peers[1:]
			g.Go(func() error {
				ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
				defer cancel()
				answers <- r.fetchIDs(ctx, network, peer, kindWanted, ask)
				return nil
			})
			open++
			hedge = time.After(hedgeDelay)
		}
		if open == 0 {
			return false, errors.Join(errs...)
		}
		select {
		case err := <-answers:
			open--
			errs = append(errs, err)
		case <-hedge:
		}
	}
}

// unknown returns the payments that are not held.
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
