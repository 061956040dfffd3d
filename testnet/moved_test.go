package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
)

// A wallet loses power and returns at another address. The validators need two seconds to detect its dead connections, and
// announce their subscriptions only then. Its payment does not wait for that.
func TestMovedWalletPaysBeforeGossipWorks(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			place := cfg.Place
			cfg.EditPeer = func(name string, c *peer.Config) { place(name, &c.Node) } // with the host's current address
		})
		defer v.close(t)
		disk := v.crash(t, "alice")
		v.net.Host("alice").Move()
		v.restart(t, "alice", disk)

		alice, committee := v.Peer("alice"), v.rules(t).Committees()[0].ID()
		began := time.Now()
		requireStage(t, ctx, alice, pay(t, ctx, alice, v.Peer("bob"), 1), fastpay.StageCertified)
		require.Less(t, time.Since(began), time.Second) // in virtual time
		require.False(t, alice.Node.GossipReachesValidator(committee))
		require.True(t, v.Peer("bob").Node.GossipReachesValidator(committee))
	})
}
