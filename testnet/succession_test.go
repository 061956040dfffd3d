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

// brief is a network in which a successor can take office soon: blocks of a second, and payments that live for 30.
func brief(cfg *testnet.Config) {
	four(cfg)
	cfg.BlockTime = time.Second
	cfg.EditFile = func(f *netfile.File) {
		f.Limits.MinSettleSeconds, f.Limits.DefaultLifeSeconds, f.Limits.MaxLifeSeconds = f.Chain.LeastSettleSeconds(), 20, 30
	}
}

// approve has the operators of validators stand by a proposal.
func (*virtual) approve(t *testing.T, ctx context.Context, p *fastpay.Proposal, by []*testnet.Peer) {
	t.Helper()
	for _, peer := range by {
		_, err := peer.Validator.Successions().Await(ctx, p.Hash())
		require.NoError(t, err)
		_, err = peer.Validator.Approve(ctx, p.Hash())
		require.NoError(t, err)
	}
}
