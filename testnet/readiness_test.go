//go:build e2e

package testnet_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
)

// faultyNode wraps a validator's chain and follower.
type faultyNode struct {
	*tempo.Chain
	follower        validator.Follower
	behind, failing atomic.Bool
}

func (n *faultyNode) Run(ctx context.Context, handle func(tempo.Update) error) error {
	genesis, err := n.HeaderByNumber(ctx, 0)
	if err != nil {
		return err
	}
	return n.follower.Run(ctx, func(u tempo.Update) error {
		if n.behind.Load() {
			u = tempo.Update{Latest: genesis, Finalized: genesis, FinalizedSeen: time.Now()}
		}
		return handle(u)
	})
}

func (n *faultyNode) CanTransfer(ctx context.Context, at tempo.Header, token, from, to common.Address, memo common.Hash) error {
	if n.failing.Load() {
		return tempo.ErrBadAnswer
	}
	return n.Chain.CanTransfer(ctx, at, token, from, to, memo)
}

// A validator that gives no votes reports that itself and to wallets, and recovers without a restart.
func TestValidatorWithoutVotesIsNotReady(t *testing.T) {
	for _, condition := range []string{"signing", "voting"} {
		inBubble(t, func(t *testing.T, ctx context.Context) {
			node := new(faultyNode)
			v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
				four(cfg)
				cfg.EditValidator = func(name string, c *validator.Config) {
					if name == "dave" {
						node.Chain, node.follower = c.Chain.(*tempo.Chain), c.Follower
						c.Chain, c.Follower = node, node
					}
				}
			})
			defer v.close(t)
			alice := v.Peer("alice")
			requireAfterPayments := func(own, atWallet health.Severity) {
				for range 25 {
					requireStage(t, ctx, alice, payNow(t, ctx, alice, v.Peer("bob"), 1), fastpay.StageCertified)
					time.Sleep(time.Second)
				}
				require.Equal(t, own, conditionOf(t, v.Peer("dave"), condition).Severity, condition)
				require.Equal(t, atWallet, conditionOf(t, alice, "quorum").Severity, condition)
			}
			if node.failing.Store(condition == "voting"); condition == "signing" {
				requireAfterPayments(health.OK, health.OK)
				disk := v.crash(t, "dave")
				node.behind.Store(true)
				v.restart(t, "dave", disk)
			}
			requireAfterPayments(health.Down, health.Degraded)
			node.behind.Store(false)
			node.failing.Store(false)
			requireAfterPayments(health.OK, health.OK)
		})
	}
}
