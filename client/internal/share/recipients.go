package share

import (
	"cmp"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
)

// A QC first goes only to as many voters as must confirm it, because its size and the number of voters both grow with the
// committee. The other voters receive it after hedgeFactor times the expected response time, within these bounds. The factor
// allows for one earlier request that is still in progress.
const (
	hedgeFactor        = 3
	minHedge, maxHedge = 10 * time.Millisecond, 3 * time.Second
)

// recipient is a connected validator with its next request.
type recipient struct {
	p2p.MemberInfo
	took  time.Duration // its last request; 0 before the first
	busy  bool          // a request is in progress
	rank  time.Duration // took, or the age of that request if it is greater
	items []fastpay.Payment
}

// recipients returns the connected validators, the fastest first.
func (s *Sharer) recipients(members []p2p.MemberInfo) []recipient {
	all := make([]recipient, 0, len(members))
	for _, m := range members {
		if m.Peer == "" {
			continue
		}
		took := s.took[string(m.Key)]
		r := recipient{MemberInfo: m, took: took, rank: took}
		if began, busy := s.busy[m.Peer]; busy {
			r.busy, r.rank = true, max(took, time.Since(began))
		}
		all = append(all, r)
	}
	slices.SortStableFunc(all, func(a, b recipient) int { return cmp.Compare(a.rank, b.rank) })
	return all
}

// assign adds a chain's QC to the requests of its voters, and reports whether it has left any of them for later.
func assign(b *fastpay.Board, chain *unsharedChain, recipients []recipient) (deferred bool) {
	payment, held := b.Item(chain.top.ID())
	if !held || !payment.Proved() {
		return false
	}
	var weight uint64
	var expected time.Duration
	for i := range recipients {
		r := &recipients[i]
		switch {
		case !payment.Voted(r.Index):
			continue
		case !payment.Committee().IncludesHonest(weight):
			weight, expected = weight+r.Weight, max(expected, r.took)
		case time.Since(chain.since) < min(max(hedgeFactor*expected, minHedge), maxHedge):
			return true
		}
		if !r.busy && len(r.items) < fastpay.MaxPayments && chain.confirmed[r.Index] != chain.top {
			r.items = append(r.items, chain.item(b))
		}
	}
	return false
}
