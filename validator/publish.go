package validator

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// maxUnpublished bounds the batches that wait for the publisher.
	maxUnpublished = 64
	// maxBallotWait is how long a round that has ended waits for a ballot that is still being synced or signed. Without
	// the wait, all votes of the round would be gossiped again with that ballot.
	maxBallotWait = 200 * time.Millisecond
)

// signedBatch is a ballot with its signature. Subscribed wallets have already received it.
type signedBatch struct {
	votes  *fastpay.Batch
	ballot ballot
}

// publisher gossips votes round by round.
type publisher struct {
	signed chan signedBatch // from the signer
	now    func() time.Time
	after  func(time.Duration) <-chan time.Time // see [time.After]
	sign   func(ctx context.Context, committee common.Hash, votes voteSet) (*fastpay.Batch, error)
	failed func(error) // reports an error of the signer
	gossip func(context.Context, *fastpay.Batch) error

	saturated atomic.Bool // the timers of recent rounds were late; see [wake.Lag]
}

// paceOf returns the current conditions for a committee's rounds.
func (v *Validator) paceOf(committee common.Hash) pace {
	return pace{urgent: v.node.HasVoteObservers(committee), saturated: v.publisher.saturated.Load()}
}

func (p *publisher) run(ctx context.Context) error {
	var last signedBatch // the newest batch of the unpublished round
	var end, overdue <-chan time.Time
	var due time.Time // of end
	var lag wake.Lag
	for {
		select {
		case next := <-p.signed:
			if last.votes != nil && !last.ballot.sameRound(&next.ballot) {
				p.publish(ctx, last)
			}
			wait := max(next.ballot.round.end.Sub(p.now()), 0)
			last, end, overdue, due = next, p.after(wait), nil, time.Now().Add(wait)
			continue
		case <-end:
			lag.Observe(due)
			p.saturated.Store(lag.Saturated())
			if last.ballot.round.hasGrown() {
				overdue = p.after(maxBallotWait)
				continue
			}
		case <-overdue:
		case <-ctx.Done():
			return ctx.Err()
		}
		p.publish(ctx, last)
		last = signedBatch{}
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
