package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
)

var payeePolicies = map[string]acceptance.Policy{"no policy": nil, "at finalized": {{At: fastpay.StageFinalized}}}

// Carol loses power before a block includes Bob's payment to her, which Alice's payment funds. Her disk has both QCs
// when she accepts the payment, or soon after the QC if she waits for a later stage.
func TestVaultPayeeKeepsItsDependencies(t *testing.T) {
	t.Parallel()
	for name, policy := range payeePolicies {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) {
				v := startVirtual(t, 62, func(cfg *testnet.Config) {
					inVault(cfg)
					cfg.EditClient = func(_ string, c *client.Config) { c.Policy = policy }
				})
				defer v.close(t)
				require.NoError(t, v.WaitReady(ctx))
				alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
				waitBlocks(t, ctx, carol, 1)
				height := v.Chain.Height()
				t1 := pay(t, ctx, alice, bob, 10)
				waitBoard(t, ctx, bob, "the QC", func(b *fastpay.Board) bool { return b.Proved(t1) })
				t2 := pay(t, ctx, bob, carol, 12)
				require.Equal(t, policy == nil, acceptsWithin(t, carol, t2, time.Second))
				require.Equal(t, height, v.Chain.Height())
				v.requireOnDisk(t, "carol", t1, t2)
			})
		})
	}
}

// acceptsWithin reports whether a payee accepts a payment within a limit of virtual time.
func acceptsWithin(t *testing.T, payee *testnet.Peer, id fastpay.ID, limit time.Duration) bool {
	t.Helper()
	for began := time.Now(); time.Since(began) < limit; time.Sleep(time.Millisecond) {
		order, _, err := payee.Client.Orders().Show(id)
		require.NoError(t, err)
		if order.State == orders.Accepted {
			return true
		}
	}
	return false
}

// requireOnDisk cuts a client's power, and requires that its store has the QCs while no validator is reachable.
func (v *virtual) requireOnDisk(t *testing.T, name string, ids ...fastpay.ID) {
	t.Helper()
	disk := v.crash(t, name)
	for _, p := range v.validators() {
		require.NoError(t, p.Stop())
	}
	v.restart(t, name, disk)
	for _, id := range ids {
		_, err := v.Peer(name).Client.QC(id)
		require.NoError(t, err)
	}
}
