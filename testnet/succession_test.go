package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
)

// quickEpochs configures a network whose committee can change quickly: one-second blocks, and a maximum lifetime of 30
// s.
func quickEpochs(cfg *testnet.Config) {
	four(cfg)
	cfg.BlockTime = time.Second
	cfg.EditFile = func(f *netfile.File) {
		f.Limits.MinSettleSeconds, f.Limits.DefaultLifeSeconds, f.Limits.MaxLifeSeconds = f.Chain.LeastSettleSeconds(), 20, 30
	}
}

// approve makes the operators of validators approve a proposal.
func (*virtual) approve(t *testing.T, ctx context.Context, p *fastpay.Proposal, by []*testnet.Peer) {
	t.Helper()
	for _, peer := range by {
		_, err := peer.Validator.Successions().Await(ctx, p.Hash())
		require.NoError(t, err)
		_, err = peer.Validator.Approve(ctx, p.Hash())
		require.NoError(t, err)
	}
}

// propose makes a validator propose the next committee with changed members. proofs covers the new vote keys.
func (v *virtual) propose(t *testing.T, by string, start uint64, change func([]netfile.Member) []netfile.Member, proofs map[netfile.Key][]byte) *fastpay.Proposal {
	t.Helper()
	member := v.Peer(by).Validator
	all := member.Successions().Network().AllCommittees()
	next := all[len(all)-1]
	next.Epoch, next.Start, next.End, next.Members = next.Epoch+1, start, start+1<<30, change(next.Members)
	p, err := member.Propose(t.Context(), next, proofs)
	require.NoError(t, err)
	return p
}
