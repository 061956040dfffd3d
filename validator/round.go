package validator

import (
	"slices"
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
	// settlement, which waits for a block anyway.
	roundInterval = 100 * time.Millisecond
	// largeRound is the number of votes that end that wait. It limits the cost of hashing the round again for each ballot.
	largeRound = 64
	// busyLane is the number of one lane's votes that the other validators require promptly, because they refuse a lane
	// with [fastpay.MaxDepth] uncertified payments.
	busyLane = fastpay.MaxDepth / 4
)

// round holds votes that are gossiped together under their own root. The root must be on disk before it is published.
// The last vote of a round is not known in advance, so each sync also stores the root of the round so far.
type round struct {
	number   uint64    // counts the rounds of a committee
	end      time.Time // a further ballot can bring it forward
	earliest time.Time // the lower bound of end
	voteSet
}

// with adds a ballot's votes to the round, or starts a new round if this one has ended or is full. urgent means that a peer
// other than a validator receives the votes by gossip.
func (r round) with(b *ballot, c *fastpay.Committee, now time.Time, urgent bool) (_ round, err error) {
	if now.Before(r.end) && len(r.ids)+len(b.ids) <= fastpay.MaxBatch {
		r.ids, r.payments = slices.Concat(r.ids, b.ids), slices.Concat(r.payments, b.payments)
		r.root, err = c.BatchRoot(r.ids)
	} else {
		earliest := now.Add(min(time.Duration(max(len(r.ids), 1))*roundPace, maxRound))
		end := now.Add(roundInterval - min(max(now.Sub(r.end), 0), roundInterval))
		r = round{number: r.number + 1, end: later(end, earliest), earliest: earliest, voteSet: b.voteSet}
	}
	if urgent || len(r.ids) >= largeRound || r.hasBusyLane() {
		r.end = later(now, r.earliest)
	}
	return r, err
}

func (r *round) hasBusyLane() bool {
	votes := make(map[common.Hash]int, len(r.payments))
	for _, tx := range r.payments {
		if votes[tx.LaneID()]++; votes[tx.LaneID()] == busyLane {
			return true
		}
	}
	return false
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
