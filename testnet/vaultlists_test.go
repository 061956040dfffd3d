//go:build e2e

package testnet_test

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// editValidators adds an edit of the validators' configurations.
func editValidators(cfg *testnet.Config, edit func(name string, c *validator.Config)) {
	before := cfg.EditValidator
	cfg.EditValidator = func(name string, c *validator.Config) {
		if before != nil {
			before(name, c)
		}
		edit(name, c)
	}
}

// A validator cosigns batches only for other validators, and only with payments that it has voted for or knows to be
// certified.
func TestVaultMemberSignsNoOtherList(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 72, inVault)
		defer v.close(t)
		alice, s := v.manualPayer(t, "alice"), v.stranger(t, ctx, "mallory", nil)
		good := alice.sign(t, alice.envelope(common.Address{1}, 10))
		uncovered := alice.sign(t, alice.after(good, common.Address{1}, 10))
		s.vote(t, ctx, "dave", good)
		s.refused(t, ctx, "dave", fastpay.InsufficientFunds, uncovered)
		ask := func(from *p2p.Node, list ...fastpay.ID) error {
			_, err := from.Cosign(ctx, v.Committee(), v.signer("dave"), list)
			return err
		}
		edgar := v.Peer("edgar").Node
		require.NoError(t, ask(edgar, good.ID()))
		require.Error(t, ask(s.Node, good.ID()), "a stranger asks")
		require.Error(t, ask(edgar, good.ID(), uncovered.ID()), "a payment that was refused")
		require.Error(t, ask(edgar, fastpay.ID{7}), "an unknown payment")
		require.Error(t, ask(edgar), "no payment")
	})
}

// A payer who has reached the sponsoring limit gets no certificate, because no validator would settle it.
func TestVaultCertifiesOnlySponsoredPayments(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 74, func(cfg *testnet.Config) {
			inVault(cfg)
			editValidators(cfg, func(_ string, c *validator.Config) { c.Settlement.PerPayer = 1 })
		})
		defer v.close(t)
		alice, s := v.manualPayer(t, "alice"), v.stranger(t, ctx, "mallory", nil)
		first := alice.sign(t, alice.envelope(common.Address{1}, 1))
		second := alice.sign(t, alice.after(first, common.Address{1}, 1))
		for _, p := range v.validators() {
			s.vote(t, ctx, p.Name, first)
			require.Contains(t, s.refused(t, ctx, p.Name, fastpay.PayerLimit, second).Text, "within an hour")
		}
		waitStage(t, ctx, v.Peer("dave"), first.ID(), fastpay.StageFinalized)
	})
}

// revertingNode simulates a vault that reverts on any batch with a payment to one payee.
type revertingNode struct {
	closedNode
	payee common.Address
}

func (n revertingNode) View(ctx context.Context, contract common.Address, input []byte) ([]byte, error) {
	if bytes.Contains(input, n.payee[:]) {
		return nil, &tempo.RevertError{Message: "execution reverted"}
	}
	return n.Chain.View(ctx, contract, input)
}

// One payment makes the call revert, and the vault would skip its successor. No sponsor pays for either, and they delay
// no other payment.
func TestVaultListsOmitFailingPayments(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		var accepts atomic.Bool
		poison := common.HexToAddress("0xbadbadbadbadbadbadbadbadbadbadbadbadbad0")
		v := startReady(t, ctx, 77, func(cfg *testnet.Config) {
			inVault(cfg)
			cfg.Validators = 1
			editValidators(cfg, func(_ string, c *validator.Config) {
				c.Chain = revertingNode{closedNode{c.Chain.(*tempo.Chain), &accepts}, poison}
			})
		})
		defer v.close(t)
		alice, dave, s := v.manualPayer(t, "alice"), v.Peer("dave"), v.stranger(t, ctx, "mallory", nil)
		fails := alice.sign(t, alice.envelope(poison, 1))
		above := alice.sign(t, alice.after(fails, common.Address{1}, 1))
		s.vote(t, ctx, "dave", fails)
		s.vote(t, ctx, "dave", above)
		bystander := payCents(t, ctx, v.Peer("bob"), v.Peer("carol"), 100)
		waitBlocks(t, ctx, dave, 4)
		accepts.Store(true)
		waitStage(t, ctx, dave, bystander, fastpay.StageFinalized)
		waitBlocks(t, ctx, dave, 4)
		for _, tx := range []*fastpay.Tx{fails, above} {
			done, _ := dave.Validator.Submission(tx.ID())
			require.Equal(t, "skipped", done.Result)
		}
		require.Equal(t, 1.0, v.total(t, "allegro_settle_lists_total", prometheus.Labels{"votes": "cosigned"}))
	})
}

// lossyNode drops the first transaction that any such node receives.
type lossyNode struct {
	*tempo.Chain
	lost *atomic.Bool
}

func (n lossyNode) Send(ctx context.Context, raw []byte) (common.Hash, error) {
	if !n.lost.Swap(true) {
		return common.Hash{}, nil
	}
	return n.Chain.Send(ctx, raw)
}

// Alice pays at every block, and her first batch is lost. After a few blocks each payment is again included in the next
// block.
func TestVaultLaneCatchesUpAfterALostList(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		var lost atomic.Bool
		v := startReady(t, ctx, 78, func(cfg *testnet.Config) {
			inVault(cfg)
			editValidators(cfg, func(_ string, c *validator.Config) { c.Chain = lossyNode{c.Chain.(*tempo.Chain), &lost} })
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		var last fastpay.ID
		var height uint64
		for range 7 {
			waitBlocks(t, ctx, bob, 1)
			last = payCents(t, ctx, alice, bob, 1)
			bob.Replica.Read(func(b *fastpay.Board) { height = b.Latest().Number })
		}
		waitStage(t, ctx, bob, last, fastpay.StageFinalized)
		require.Equal(t, height+1, outcome(t, bob, last))
	})
}

// While no block comes, no validator resubmits a payment.
func TestVaultLateChainGetsOneList(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 79, func(cfg *testnet.Config) { inVault(cfg); cfg.Manual = true })
		defer v.close(t)
		payCents(t, ctx, v.Peer("alice"), v.Peer("bob"), 1)
		time.Sleep(time.Minute) // of virtual time: six turns, if blocks came
		require.Equal(t, 1.0, v.total(t, "allegro_settle_lists_total", prometheus.Labels{"votes": "cosigned"}))
	})
}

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
		grace := v.impostor(t, ctx, "grace", nil)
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
