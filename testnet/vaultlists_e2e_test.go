//go:build e2e

package testnet_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// forger votes correctly, but signs a different batch than the requested one.
type forger struct{ *validator.KeySigner }

func (f forger) SignList(ctx context.Context, c *fastpay.Committee, list []fastpay.ID) ([64]byte, error) {
	return f.KeySigner.SignList(ctx, c, append([]fastpay.ID{{1}}, list...))
}

// Validators cosign batches. One invalid signature would revert a whole batch, so it is omitted. Without a quorum of
// valid signatures, the payments carry their own QCs. In both cases the next block includes them.
func TestVaultListsAreCosigned(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		forgers     map[string]bool
		want, never string
	}{
		"one of four forges": {map[string]bool{"dave": true}, "cosigned", "qcs"},
		"two of four forge":  {map[string]bool{"dave": true, "frank": true}, "qcs", "cosigned"},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) {
				v := startVirtual(t, 71, func(cfg *testnet.Config) {
					inVault(cfg)
					four(cfg)
					editValidators(cfg, func(name string, config *validator.Config) {
						if c.forgers[name] {
							config.Signer = forger{config.Signer.(*validator.KeySigner)}
						}
					})
				})
				defer v.close(t)
				require.NoError(t, v.WaitReady(ctx))
				res, err := v.Play(ctx, func(testnet.Event) {})
				require.NoError(t, err)
				require.Empty(t, res.Reason)
				for _, hop := range res.Hops {
					require.Equal(t, res.Edge+1, hop.Included, hop.Name)
				}
				require.NotZero(t, v.total(t, "allegro_settle_lists_total", prometheus.Labels{"votes": c.want}))
				require.Zero(t, v.total(t, "allegro_settle_lists_total", prometheus.Labels{"votes": c.never}))
				v.requireSound(t)
			})
		})
	}
}

// Alice sends Frank a different first payment than the other validators, and the dishonest Grace votes only for the
// second payment. Bob then has a QC whose predecessor can never get one. The validators still settle both.
func TestVaultSettlesTheDependenciesOfAQC(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 73, func(cfg *testnet.Config) { inVault(cfg); four(cfg) })
		defer v.close(t)
		grace := v.impostor(t, ctx, "grace", func(*p2ptest.Recorder) {})
		alice, bob := v.manualPayer(t, "alice"), v.manualPayer(t, "bob")
		below := alice.sign(t, alice.envelope(common.Address{1}, 1))
		conflicting := alice.sign(t, alice.envelope(common.Address{2}, 15))
		above := alice.sign(t, alice.after(below, bob.address, 10))
		v.net.Partition([]string{"frank"}, []string{"dave", "edgar"})
		grace.vote(t, ctx, "dave", below)
		grace.vote(t, ctx, "frank", conflicting)
		grace.vote(t, ctx, "edgar", below)
		v.net.Heal()
		grace.vote(t, ctx, "dave", above)
		grace.vote(t, ctx, "edgar", above)
		signature, err := v.signers["grace"].(validator.VaultSigner).SignVaultVotes(ctx, v.Committee(), 1, above.ID())
		require.NoError(t, err)
		votes, err := fastpay.NewBatch(v.Committee(), v.signer("grace"), []fastpay.ID{above.ID()}, signature)
		require.NoError(t, err)
		require.NoError(t, grace.PublishBatch(ctx, votes))

		dave := v.Peer("dave")
		waitStage(t, ctx, dave, above.ID(), fastpay.StageFinalized)
		dave.Replica.Read(func(b *fastpay.Board) { require.False(t, b.Proved(below.ID())) })
		v.requireBalances(t, ctx, dave, map[string]uint64{"alice": 4 * testnet.Dollar, "bob": 15 * testnet.Dollar})
		v.requireSound(t, alice.address)
	})
}

// One lane has more waiting payments than fit into a batch. They are sent in several batches, which one block executes
// in order.
func TestVaultBacklogSettlesAtOnce(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		var accepts atomic.Bool
		v := startReady(t, ctx, 75, func(cfg *testnet.Config) {
			inVault(cfg)
			closeNodes(cfg, &accepts)
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		var ids []fastpay.ID
		for range fastpay.MaxList + 44 {
			ids = append(ids, payCents(t, ctx, alice, bob, 1))
		}
		waitBlocks(t, ctx, bob, 3)
		accepts.Store(true)
		last := ids[len(ids)-1]
		waitStage(t, ctx, bob, last, fastpay.StageFinalized)
		require.Equal(t, outcome(t, bob, ids[0]), outcome(t, bob, last))
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 12 * testnet.Dollar, "bob": 8 * testnet.Dollar})
	})
}

// listed plays the scene that changes the metrics of vaults.
func (w *recorder) listed(t *testing.T) {
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 76, func(cfg *testnet.Config) {
			inVault(cfg)
			cfg.Validators, cfg.Fees = 1, netfile.DefaultFees(cfg.Lane)
		})
		defer v.close(t)
		k := w.begin(t, listing, v.Peer("dave"))
		payCents(t, ctx, v.Peer("alice"), v.Peer("bob"), 1)
		k.await(t)
	})
}
