package replica

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// Refresh fetches payments and their votes from every connected validator, even if the replica already has the
// payments. A payer or payee that waits for a quorum thus does not depend on gossip.
func (r *Replica) Refresh(ctx context.Context, network Network, ids []fastpay.ID) error {
	return r.eachValidator(ctx, network, func(ctx context.Context, peer p2p.PeerInfo) error {
		return r.fetchIDs(ctx, network, peer, kindIDs, ids)
	})
}

// FetchLane fetches a lane's payments from every connected validator, starting at a slot.
func (r *Replica) FetchLane(ctx context.Context, network Network, lane common.Hash, from uint64) error {
	return r.eachValidator(ctx, network, func(ctx context.Context, peer p2p.PeerInfo) error {
		return r.fetchLane(ctx, network, peer, lane, from)
	})
}

// FetchAccount fetches an account's newest payments from every connected validator. A wallet that seems to lack funds
// may only have missed an incoming payment.
func (r *Replica) FetchAccount(ctx context.Context, network Network, account common.Address) error {
	return r.eachValidator(ctx, network, func(ctx context.Context, peer p2p.PeerInfo) error {
		req := p2p.SyncRequest{Kind: p2p.SyncAccount, Account: account, Limit: p2p.MaxSyncItems}
		_, err := r.fetch(ctx, network, peer, kindAccount, req)
		return err
	})
}

// eachValidator calls ask for all connected validators, and returns the errors of the calls that failed or were canceled.
//
// Once a quorum has answered, the other calls are canceled after hedgeDelay, so that a silent validator does not delay every
// lookup. Each quorum includes an honest voter of every certified payment, which receives the other votes by gossip.
func (r *Replica) eachValidator(ctx context.Context, network Network, ask func(ctx context.Context, peer p2p.PeerInfo) error) error {
	ctx, cancelRest := context.WithCancel(ctx)
	defer cancelRest()
	var mu sync.Mutex // guards answers
	var answers quorumCounter
	r.Read(func(b *fastpay.Board) { answers.committee = r.cfg.Rules.CommitteeAt(b.Finalized().Time) })
	validators := greetedValidators(network)
	return errors.Join(parallel(len(validators), func(i int) error {
		ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
		defer cancel()
		err := ask(ctx, validators[i])
		mu.Lock()
		defer mu.Unlock()
		if err == nil && answers.add(validators[i].Member) {
			time.AfterFunc(hedgeDelay, cancelRest)
		}
		return err
	})...)
}
