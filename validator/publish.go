package validator

import (
	"context"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// roundPace is how long votes wait for others before they are gossiped, for each vote of
	// the round before. The peers of payer and payee were told of them at once; all others
	// verify one signature for a whole round, and what they compute holds up payments on their
	// way: a payment alone has its QC by then.
	roundPace = 4 * time.Millisecond
	// maxRound is the longest that they wait.
	maxRound = 25 * time.Millisecond
	// maxUntold bounds the batches that wait for the publisher.
	maxUnpublished = 64
)

// round is votes that are gossiped together, under a root of their own. It is on disk before
// they are, and since nobody knows which vote is the last one, each vote's sync has a root
// of all up to it.
type round struct {
	number uint64 // counts the rounds of a committee
	end    time.Time
	ids    []fastpay.ID // ascending
	root   common.Hash
}

// with returns the round with a ballot's votes in it, or a new one if it has ended or is full.
func (r round) with(b *ballot, c *fastpay.Committee, now time.Time) (round, error) {
	if !now.Before(r.end) || len(r.ids)+len(b.ids) > fastpay.MaxBatch {
		wait := min(time.Duration(max(len(r.ids), 1))*roundPace, maxRound)
		return round{number: r.number + 1, end: now.Add(wait), ids: b.ids, root: b.root}, nil
	}
	ids := slices.Concat(r.ids, b.ids)
	root, err := c.BatchRoot(ids)
	return round{number: r.number, end: r.end, ids: ids, root: root}, err
}

// sameRound reports whether votes belong to the round of others.
func (b *ballot) sameRound(other *ballot) bool {
	return b.committee == other.committee && b.round.number == other.round.number
}

// told is votes that their followers were told of.
type signedBatch struct {
	votes  *fastpay.Batch
	ballot ballot
}

// publisher gossips votes round by round.
type publisher struct {
	signed chan signedBatch // from the signer
	now    func() time.Time
	sign   func(ctx context.Context, committee common.Hash, ids []fastpay.ID, root common.Hash) (*fastpay.Batch, error)
	failed func(error) // of the signer
	gossip func(context.Context, *fastpay.Batch) error
}

func (p *publisher) run(ctx context.Context) error {
	var last signedBatch // of a round that is not published yet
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

// publish gossips the votes of a round up to those that were told last.
func (p *publisher) publish(ctx context.Context, last signedBatch) {
	votes, round := last.votes, last.ballot.round
	if len(round.ids) > len(votes.IDs()) {
		var err error
		if votes, err = p.sign(ctx, last.ballot.committee, round.ids, round.root); err != nil && ctx.Err() == nil {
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
