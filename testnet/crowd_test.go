//go:build e2e

package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
)

// crowd configures far more clients than fit into the gossip meshes of two validators.
func crowd(cfg *testnet.Config) {
	cfg.Clients, cfg.Aggregators = testnet.SceneAccounts(12), 0
}

// Many clients are paid, and no validator gossips payments to most of them. Each receives the votes after two half
// round trips, and the payment itself after one more round trip.
func TestManyWalletsAreNotifiedAtOnce(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			crowd(cfg)
			cfg.Clients[0].Balance = 100 * testnet.Dollar
		})
		defer v.close(t)
		time.Sleep(5 * time.Second) // meshes are pruned
		payer := v.Clients()[0]
		trip := v.roundTrip(t, ctx, payer)
		unmeshed := 0
		for _, payee := range v.Clients()[1:] {
			if !payee.Node.Forwarded() {
				unmeshed++
			}
			begin := time.Now()
			id := pay(t, ctx, payer, payee, 1)
			requireStage(t, ctx, payee, id, fastpay.StageCertified)
			require.Less(t, time.Since(begin), 5*trip/2, payee.Name)
			time.Sleep(100 * time.Millisecond)
		}
		require.Greater(t, unmeshed, 4, "vacuous: meshes had room for everybody")
	})
}

// A payee is killed repeatedly within seconds. Each time it grafts to validators whose backoff it has forgotten. It
// must still receive the next QC as fast as the network allows.
func TestKilledPayeeIsStillNotified(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, crowd)
		defer v.close(t)
		payer, payee := v.Clients()[0], v.Clients()[10].Name
		trip := v.roundTrip(t, ctx, payer)
		for range 5 {
			disk := v.crash(t, payee)
			v.restart(t, payee, disk)
			_, err := v.Peer(payee).Node.WaitReady(ctx, v.Committee().ID())
			require.NoError(t, err)
			time.Sleep(time.Second)
		}
		time.Sleep(10 * time.Second) // dead connections have timed out
		_, err := v.Peer(payee).Node.WaitReady(ctx, v.Committee().ID())
		require.NoError(t, err)
		begin := time.Now()
		id := pay(t, ctx, payer, v.Peer(payee), 1)
		requireStage(t, ctx, v.Peer(payee), id, fastpay.StageCertified)
		require.Less(t, time.Since(begin), 5*trip/2)
		for _, member := range v.validators() {
			require.NotEmpty(t, member.Node.Scores())
			for _, s := range member.Node.Scores() {
				require.GreaterOrEqual(t, s.Score, 0., "%s of %s", member.Name, s.ID)
			}
		}
	})
}

// roundTrip returns a peer's round-trip time to a validator.
func (v *virtual) roundTrip(t *testing.T, ctx context.Context, p *testnet.Peer) time.Duration {
	t.Helper()
	d, err := p.Node.Ping(ctx, v.validators()[0].Node.ID())
	require.NoError(t, err)
	return d
}
