package validator

import (
	"context"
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
	// maxUnpublished bounds the batches that wait for the publisher.
	maxUnpublished = 64
)

// round holds votes that are gossiped together under their own root. The root must be on disk before it is published.
// The last vote of a round is not known in advance, so each sync also stores the root of the round so far.
type round struct {
	number uint64 // counts the rounds of a committee
	end    time.Time
	voteSet
}

// with adds a ballot's votes to the round, or starts a new round if this one has ended or is full.
func (r round) with(b *ballot, c *fastpay.Committee, now time.Time) (round, error) {
	if !now.Before(r.end) || len(r.ids)+len(b.ids) > fastpay.MaxBatch {
		wait := min(time.Duration(max(len(r.ids), 1))*roundPace, maxRound)
		return round{number: r.number + 1, end: now.Add(wait), voteSet: b.voteSet}, nil
	}
	ids := slices.Concat(r.ids, b.ids)
	root, err := c.BatchRoot(ids)
	return round{number: r.number, end: r.end, voteSet: voteSet{ids, root, slices.Concat(r.payments, b.payments)}}, err
}

func (b *ballot) sameRound(other *ballot) bool {
	return b.committee == other.committee && b.round.number == other.round.number
}

// signedBatch is a ballot with its signature. Subscribed wallets have already received it.
type signedBatch struct {
	votes  *fastpay.Batch
	ballot ballot
}

// publisher gossips votes round by round.
type publisher struct {
	signed chan signedBatch // from the signer
	now    func() time.Time
	sign   func(ctx context.Context, committee common.Hash, votes voteSet) (*fastpay.Batch, error)
	failed func(error) // reports an error of the signer
	gossip func(context.Context, *fastpay.Batch) error
}

func (p *publisher) run(ctx context.Context) error {
	var last signedBatch // the newest batch of the unpublished round
	var end <-chan time.Time
	for {
		select {
		case next := <-p.signed:
			if last.votes != nil && !last.ballot.sameRound(&next.ballot) {
				p.publish(ctx, last)
				last = signedBatch{}
			}
			if last.votes == nil {
				end = time.After(next.ballot.round.end.Sub(p.now()))
			}
			last = next
		case <-end:
			p.publish(ctx, last)
			last, end = signedBatch{}, nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// publish gossips a round's votes up to and including the last batch.
func (p *publisher) publish(ctx context.Context, last signedBatch) {
	votes, round := last.votes, last.ballot.round
	if len(round.ids) > len(votes.IDs()) {
		var err error
		if votes, err = p.sign(ctx, last.ballot.committee, round.voteSet); err != nil && ctx.Err() == nil {
			p.failed(err)
		}
		if votes == nil {
			return
		}
	}
	if err := p.gossip(ctx, votes); err != nil && ctx.Err() == nil {
		logger.Warnw("publishing votes failed: peers will receive them by sync", "votes", len(votes.IDs()), "error", err)
	}
}
