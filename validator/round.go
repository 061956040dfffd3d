package validator

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// roundPace is how long votes wait to be gossiped together, per vote in the previous round. Payer and payee receive
	// their votes immediately. All other peers verify one signature per round, and that work would delay payments in
	// flight. A single payment has its QC before its round ends.
	roundPace = 4 * time.Millisecond
	// maxRound is the longest such wait.
	maxRound = 25 * time.Millisecond

	// roundInterval is the time between the ends of small rounds that only validators receive. They use the votes for
	// settlement, which waits for a block anyway. The rounds end at multiples of this interval, so that all votes for a
	// payment arrive together: its QC forms sooner, and its record is still in the CPU's cache for each vote.
	roundInterval = 100 * time.Millisecond
	// largeRound is the number of votes that end that wait. It limits the cost of hashing the round again for each ballot.
	largeRound = 64
	// busyLane is the number of one lane's votes that the other validators require promptly, because they refuse a lane
	// with [fastpay.MaxDepth] uncertified payments.
	busyLane = fastpay.MaxDepth / 4

	// Every validator verifies the rounds of all others, so their total cost grows with the square of the committee's size.
	// While the CPUs are saturated, roundInterval and largeRound therefore apply once for every smallCommittee validators,
	// and at most maxRoundScale times. That frees the CPUs for payments, but delays settlement and relayed votes.
	smallCommittee = 4
	maxRoundScale  = 5
)

// pace holds the conditions that determine the length of a round.
type pace struct {
	urgent    bool // a peer other than a validator receives the votes by gossip
	saturated bool // see [wake.Lag.Saturated]
}

// limits returns the time between the ends of small rounds, and the number of votes that end a round sooner.
func (p pace) limits(validators int) (interval time.Duration, large int) {
	size := smallCommittee
	if p.saturated {
		size = min(max(validators, smallCommittee), maxRoundScale*smallCommittee)
	}
	return roundInterval * time.Duration(size) / smallCommittee, largeRound * size / smallCommittee
}

// round holds votes that are gossiped together under their own root. The root must be on disk before it is published.
// The last vote of a round is not known in advance, so each sync also stores the root of the round so far.
type round struct {
	number   uint64              // counts the rounds of a committee
	end      time.Time           // a further ballot can bring it forward
	earliest time.Time           // the lower bound of end
	lanes    map[common.Hash]int // the number of votes in each lane; only the caller of [round.with] may use it
	size     *atomic.Int64       // the number of votes that have joined so far, shared by the copies of a round
	voteSet
}

// hasGrown reports whether further votes have joined the round since this copy was made.
func (r *round) hasGrown() bool { return r.size.Load() > int64(len(r.ids)) }

// with adds a ballot's votes to the round, or starts a new round if this one has ended or is full.
func (r round) with(b *ballot, c *fastpay.Committee, now time.Time, p pace) (_ round, err error) {
	interval, large := p.limits(c.Len())
	if now.Before(r.end) && len(r.ids)+len(b.ids) <= fastpay.MaxBatch {
		r.ids, r.payments = slices.Concat(r.ids, b.ids), slices.Concat(r.payments, b.payments)
		r.root, err = c.BatchRoot(r.ids)
	} else {
		earliest := now.Add(min(time.Duration(max(len(r.ids), 1))*roundPace, maxRound))
		end := earliest
		if now.Sub(r.end) < interval {
			end = later(nextMultiple(now, interval), earliest)
		}
		r = round{number: r.number + 1, end: end, earliest: earliest, lanes: r.lanes, size: new(atomic.Int64), voteSet: b.voteSet}
		clear(r.lanes)
	}
	r.size.Store(int64(len(r.ids)))
	if busy := r.countLanes(b.payments); busy || p.urgent || len(r.ids) >= large {
		r.end = later(now, r.earliest)
	}
	return r, err
}

// countLanes adds votes to r.lanes, and reports whether one of their lanes is busy.
func (r *round) countLanes(payments []*fastpay.Tx) (busy bool) {
	if r.lanes == nil {
		r.lanes = make(map[common.Hash]int)
	}
	for _, tx := range payments {
		r.lanes[tx.LaneID()]++
		busy = busy || r.lanes[tx.LaneID()] >= busyLane
	}
	return busy
}

// nextMultiple returns the first time after now at which the clock shows a multiple of interval. Unlike the result of
// [time.Time.Truncate], it has a monotonic reading, so setting the clock back cannot delay a round.
func nextMultiple(now time.Time, interval time.Duration) time.Time {
	return now.Add(interval - now.Sub(now.Truncate(interval)))
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func (b *ballot) sameRound(other *ballot) bool {
	return b.committee == other.committee && b.round.number == other.round.number
}
