//go:build e2e

package testnet_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	clientvault "github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/disktest"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	metricPushed      = "allegro_client_qcs_pushed_total"
	metricSelfSettled = "allegro_client_self_settled_total"
	metricSelfFees    = "allegro_client_self_settle_fees_units_total"
)

// shops is a network whose wallets accept payments at CERTIFIED.
type shops struct {
	*virtual
	accepts atomic.Bool // the validators' nodes accept transactions
}

// startShops starts such a network. caps are fee caps that differ from the default, by wallet.
func startShops(t *testing.T, ctx context.Context, kind func(*testnet.Config), caps map[string]uint64) *shops {
	t.Helper()
	s := new(shops)
	s.accepts.Store(true)
	s.virtual = startVirtual(t, 91, func(cfg *testnet.Config) {
		cfg.Aggregators = 0
		kind(cfg)
		closeNodes(cfg, &s.accepts)
		cfg.EditClient = func(name string, c *client.Config) {
			if cfg.Lane != netfile.VaultLane {
				c.Policy = acceptance.Policy{{At: fastpay.StageCertified}}
			}
			if units, set := caps[name]; set {
				c.SelfSettlement.MaxFeePerHour = *uint256.NewInt(units)
			}
		}
	})
	require.NoError(t, s.WaitReady(ctx))
	return s
}

// giveFeeToken withdraws a dollar of a wallet from the vault, if the network has one.
func (s *shops) giveFeeToken(t *testing.T, ctx context.Context, name string) {
	t.Helper()
	if s.File().Chain.Lane != netfile.VaultLane {
		return
	}
	p := s.Peer(name)
	id, err := clientvault.Withdraw(ctx, p.Client, s.rules(t), p.Client.Address(), testnet.Asset, uint256.NewInt(testnet.Dollar))
	require.NoError(t, err)
	waitStage(t, ctx, p, id, fastpay.StageFinalized)
}

func inAccounts(*testnet.Config) {}

func charging(cfg *testnet.Config) { cfg.Fees = netfile.DefaultFees(cfg.Lane) }

var (
	bothKinds = map[string]func(*testnet.Config){"ordinary": inAccounts, "vault": inVault}
	allKinds  = map[string]func(*testnet.Config){
		"ordinary":           inAccounts,
		"ordinary with fees": charging,
		"ordinary unordered": func(cfg *testnet.Config) { cfg.EditFile = func(f *netfile.File) { f.Chain.FIFO = false } },
		"vault 1":            func(cfg *testnet.Config) { inVault(cfg); cfg.VaultVersion = 1 },
		"vault 2 with fees":  func(cfg *testnet.Config) { inVault(cfg); charging(cfg) },
	}
)

func forKinds(t *testing.T, kinds map[string]func(*testnet.Config), run func(t *testing.T, ctx context.Context, kind func(*testnet.Config))) {
	t.Parallel()
	for name, kind := range kinds {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) { run(t, ctx, kind) })
		})
	}
}

// Bob pays Carol with Alice's money, or in ordinary accounts with his own after an earlier payment. Then all validators
// and both payers vanish, and Carol's machine loses power too.
func TestPayeeSettlesAloneAfterARestart(t *testing.T) {
	forKinds(t, allKinds, func(t *testing.T, ctx context.Context, kind func(*testnet.Config)) {
		s := startShops(t, ctx, kind, nil)
		defer s.close(t)
		s.giveFeeToken(t, ctx, "carol")
		s.accepts.Store(false)
		from, to, earlier, amount := s.Peer("alice"), s.Peer("bob"), uint64(10), uint64(12)
		if s.File().Chain.Lane != netfile.VaultLane {
			from, to, earlier, amount = to, from, 1, 3
		}
		first := pay(t, ctx, from, to, earlier)
		waitStage(t, ctx, s.Peer("bob"), first, fastpay.StageCertified)
		second := pay(t, ctx, s.Peer("bob"), s.Peer("carol"), amount)
		require.True(t, acceptsWithin(t, s.Peer("carol"), second, 4*time.Second))
		disk := s.crash(t, "carol")
		for _, name := range []string{"dave", "edgar", "alice", "bob"} {
			s.crash(t, name)
		}
		s.restart(t, "carol", disk)

		carol := s.Peer("carol")
		waitStage(t, ctx, carol, second, fastpay.StageFinalized)
		requireStage(t, ctx, carol, first, fastpay.StageFinalized)
		waitBlocks(t, ctx, carol, 4)
		require.EqualValues(t, 2, metric(t, carol, metricSelfSettled, nil))
		require.Positive(t, metric(t, carol, metricSelfFees, nil))
		require.Equal(t, health.OK, conditionOf(t, carol, "self-settlement").Severity)
		all, err := carol.Client.Orders().List("", 10)
		require.NoError(t, err)
		require.Equal(t, second, all[0].ID)
		require.Equal(t, orders.Final, all[0].State)
		for _, o := range all {
			require.Nil(t, o.Transfer, "Carol's earned fees do not count as a sale")
		}
	})
}

// A fee that is not on disk would escape the hourly cap after a power cut.
func TestPayeeStoresTheFeeBeforeItSettles(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		disk := disktest.Wrap(vfs.NewMem())
		s := startShops(t, ctx, func(cfg *testnet.Config) {
			others := cfg.FS
			cfg.FS = func(name string) vfs.FS {
				if name == "bob" {
					return disk
				}
				return others(name)
			}
		}, nil)
		defer s.close(t)
		s.accepts.Store(false)
		alice, bob := s.Peer("alice"), s.Peer("bob")
		id := pay(t, ctx, alice, bob, 1)
		require.True(t, acceptsWithin(t, bob, id, 4*time.Second))
		release := disk.Hold()
		time.Sleep(3 * time.Minute) // in virtual time; the payee waits one minute for the validators
		assert.Equal(t, fastpay.StageCertified, stage(alice, id))
		release()
		waitStage(t, ctx, bob, id, fastpay.StageFinalized)
	})
}

// The validators are connected and report no fault, but settle nothing.
func TestPayeeSettlesAloneWhileValidatorsAreIdle(t *testing.T) {
	forKinds(t, bothKinds, func(t *testing.T, ctx context.Context, kind func(*testnet.Config)) {
		s := startShops(t, ctx, kind, nil)
		defer s.close(t)
		s.giveFeeToken(t, ctx, "bob")
		s.accepts.Store(false)
		bob := s.Peer("bob")
		id := pay(t, ctx, s.Peer("alice"), bob, 1)
		require.True(t, acceptsWithin(t, bob, id, 4*time.Second))
		waitStage(t, ctx, bob, id, fastpay.StageFinalized)
		require.Positive(t, metric(t, bob, metricPushed, nil), "the validators get their chance first")
	})
}

// The payment's lifetime is shorter than the time that the wallet would otherwise give the validators.
func TestPayeeSettlesAloneBeforeAnEarlyDeadline(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		s := startShops(t, ctx, func(cfg *testnet.Config) { cfg.EditFile = shortLives }, nil)
		defer s.close(t)
		s.accepts.Store(false)
		bob := s.Peer("bob")
		id := pay(t, ctx, s.Peer("alice"), bob, 1)
		require.True(t, acceptsWithin(t, bob, id, 4*time.Second))
		waitStage(t, ctx, bob, id, fastpay.StageFinalized)
	})
}

// The two validators cannot reach each other, so neither has the QC. Bob has, and pays no fees.
func TestPayeeSendsAQCThatNoValidatorHolds(t *testing.T) {
	forKinds(t, bothKinds, func(t *testing.T, ctx context.Context, kind func(*testnet.Config)) {
		s := startShops(t, ctx, kind, map[string]uint64{"bob": 0})
		defer s.close(t)
		s.net.Partition([]string{"dave"}, []string{"edgar"})
		bob := s.Peer("bob")
		id := pay(t, ctx, s.Peer("alice"), bob, 1)
		require.True(t, acceptsWithin(t, bob, id, 4*time.Second))
		s.crash(t, "alice")
		waitBlocks(t, ctx, bob, 1)
		for _, p := range s.validators() {
			require.Equal(t, fastpay.StageAccepted, stage(p, id), p.Name)
		}
		waitStage(t, ctx, bob, id, fastpay.StageFinalized)
		require.Positive(t, metric(t, bob, metricPushed, nil))
		require.Zero(t, metric(t, bob, metricSelfFees, nil))
	})
}

// No wallet has accepted the payment, and one of the two that hold its QC goes offline. The other one is enough.
// The blocks are short, so that no validator finds the QC by a periodic sync first.
func TestEitherWalletSendsAQCThatNoValidatorHolds(t *testing.T) {
	t.Parallel()
	for remains, leaves := range map[string]string{"alice": "bob", "bob": "alice"} {
		t.Run(remains, func(t *testing.T) {
			t.Parallel()
			inBubble(t, func(t *testing.T, ctx context.Context) {
				v := startReady(t, ctx, 1, func(cfg *testnet.Config) { cfg.Aggregators, cfg.BlockTime = 0, time.Second })
				defer v.close(t)
				v.net.Partition([]string{"dave"}, []string{"edgar"})
				id := pay(t, ctx, v.Peer("alice"), v.Peer("bob"), 1)
				waitStage(t, ctx, v.Peer(remains), id, fastpay.StageCertified)
				v.crash(t, leaves)
				waitBlocks(t, ctx, v.Peer(remains), 1)
				for _, p := range v.validators() {
					require.Equal(t, fastpay.StageAccepted, stage(p, id), p.Name)
				}
				waitBlocks(t, ctx, v.Peer(remains), 9)
				require.True(t, stage(v.Peer(remains), id).Executed())
				require.Positive(t, metric(t, v.Peer(remains), metricPushed, nil))
				require.Zero(t, metric(t, v.Peer(remains), metricSelfFees, nil))
			})
		})
	}
}

func TestPayeeIsIdleOnAHealthyNetwork(t *testing.T) {
	forKinds(t, bothKinds, func(t *testing.T, ctx context.Context, kind func(*testnet.Config)) {
		s := startShops(t, ctx, kind, nil)
		defer s.close(t)
		res, err := s.Play(ctx, func(testnet.Event) {})
		require.NoError(t, err)
		require.Equal(t, testnet.Pass, res.Verdict, res.Reason)
		waitBlocks(t, ctx, s.Peer("carol"), 20)
		s.requireBalances(t, ctx, s.Peer("carol"), map[string]uint64{"alice": 5 * testnet.Dollar, "bob": 5 * testnet.Dollar, "carol": 15 * testnet.Dollar})
		for _, p := range s.Clients() {
			require.Zero(t, metric(t, p, metricPushed, nil)+metric(t, p, metricSelfFees, nil), p.Name)
		}
	})
}

// The cap covers the maximum fee of one transaction and little more. The fee of the first one still counts after a restart.
func TestPayeeKeepsItsFeeCap(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		const oneMaximumFee = 19_500
		s := startShops(t, ctx, inAccounts, map[string]uint64{"bob": oneMaximumFee + 10})
		defer s.close(t)
		s.accepts.Store(false)
		waitStage(t, ctx, s.Peer("bob"), pay(t, ctx, s.Peer("alice"), s.Peer("bob"), 1), fastpay.StageFinalized)
		s.restart(t, "bob", s.crash(t, "bob"))

		bob := s.Peer("bob")
		id := pay(t, ctx, s.Peer("carol"), bob, 1)
		waitBlocks(t, ctx, bob, 20)
		require.Equal(t, fastpay.StageCertified, stage(bob, id))
		condition := conditionOf(t, bob, "self-settlement")
		require.Equal(t, health.Degraded, condition.Severity)
		require.Contains(t, condition.Text, "left under the fee cap")
	})
}

// Bob has promised his whole balance to Carol. A fee for Alice's payment to him would make that payment fail.
func TestSelfSettlementSparesPromisedMoney(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		s := startShops(t, ctx, inAccounts, map[string]uint64{"carol": 0})
		defer s.close(t)
		s.accepts.Store(false)
		bob := s.Peer("bob")
		out := pay(t, ctx, bob, s.Peer("carol"), 5)
		in := pay(t, ctx, s.Peer("alice"), bob, 1)
		waitBlocks(t, ctx, bob, 20)
		require.Contains(t, conditionOf(t, bob, "self-settlement").Text, "has 0 that are not promised")
		s.requireBalances(t, ctx, bob, map[string]uint64{"bob": 5 * testnet.Dollar})

		s.accepts.Store(true)
		waitStage(t, ctx, bob, out, fastpay.StageFinalized)
		waitStage(t, ctx, bob, in, fastpay.StageFinalized)
	})
}

// While Bob's fee is in no final block, validators would still certify a payment of his whole balance.
func TestPaymentsSpareTheFeeOfSelfSettlement(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		s := startShops(t, ctx, inAccounts, map[string]uint64{"carol": 0})
		defer s.close(t)
		s.accepts.Store(false)
		bob, carol := s.Peer("bob"), s.Peer("carol")
		waitStage(t, ctx, bob, pay(t, ctx, s.Peer("alice"), bob, 10), fastpay.StageIncluded)

		order := orderOf(carol, 1500)
		_, err := bob.Client.Pay(ctx, order)
		require.ErrorIs(t, err, fastpay.TemporaryUnavailable)
		funds, _, err := bob.Client.Funds(ctx, bob.Client.Address(), testnet.Asset)
		require.NoError(t, err)
		order.Amount = *uint256.MustFromBig(funds.Spendable)
		id, err := bob.Client.Pay(ctx, order)
		require.NoError(t, err)
		s.accepts.Store(true)
		waitStage(t, ctx, bob, id, fastpay.StageFinalized)
	})
}

// Alice pays Bob with his own pending payment. Bob could not sponsor that one, so he waits until a block includes it.
func TestPayeeWaitsForItsOwnPaymentInAClosure(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		s := startShops(t, ctx, inAccounts, nil)
		defer s.close(t)
		s.accepts.Store(false)
		alice, bob := s.Peer("alice"), s.Peer("bob")
		own := pay(t, ctx, bob, alice, 4)
		waitStage(t, ctx, alice, own, fastpay.StageCertified)
		id := pay(t, ctx, alice, bob, 18)
		requireWaits(t, bob, id, "its payer has yet to receive the money")
		waitStage(t, ctx, bob, own, fastpay.StageFinalized) // Alice settles it
		waitStage(t, ctx, bob, id, fastpay.StageFinalized)
	})
}

// certifyByHand signs the validators' votes for a payment, and gives the QC to a peer.
func (v *virtual) certifyByHand(t *testing.T, ctx context.Context, tx *fastpay.Tx, to *testnet.Peer, signers ...string) {
	t.Helper()
	require.NoError(t, to.Replica.AddPayment(fastpay.Payment{Tx: tx, Parents: []*fastpay.QC{v.forgeQC(t, ctx, v.Committee(), tx, signers...)}}))
}

// Every validator reports an empty sponsor but still certifies, as older versions do.
func TestAcceptanceWhileNoValidatorCanPay(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		kind    func(*testnet.Config)
		caps    map[string]uint64
		accepts bool
	}{
		"a payee with the fee token":   {inAccounts, nil, true},
		"a payee with a cap of zero":   {inAccounts, map[string]uint64{"bob": 0}, false},
		"a payee with nothing outside": {inVault, nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) {
				s := startShops(t, ctx, func(cfg *testnet.Config) {
					c.kind(cfg)
					cfg.EditChain = func(chain *devchain.Config) {
						for _, held := range chain.Alloc[testnet.FeeToken] {
							if held.Uint64() == testnet.SponsorBalance {
								held.SetOne()
							}
						}
					}
				}, c.caps)
				defer s.close(t)
				alice, bob := s.manualPayer(t, "alice"), s.Peer("bob")
				waitBlocks(t, ctx, bob, 6)
				env := alice.envelope(bob.Client.Address(), 1)
				paid := alice.sign(t, env)
				s.certifyByHand(t, ctx, paid, bob, "dave", "edgar")
				require.Equal(t, c.accepts, acceptsWithin(t, bob, paid.ID(), 8*time.Second))
				if c.accepts {
					waitStage(t, ctx, bob, paid.ID(), fastpay.StageFinalized)
					return
				}
				order, _, err := bob.Client.Orders().Show(paid.ID())
				require.NoError(t, err)
				require.Equal(t, fastpay.StageIncluded, order.Decision.At)
				require.Contains(t, order.Decision.Reason, "no validator can pay the chain's fees")
			})
		})
	}
}

// The old key of a replaced committee certifies a payment that the vault can never execute.
func TestPayeeAcceptsNothingOfAReplacedCommittee(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startChanging(t, ctx, 82, 1)
		defer v.close(t)
		next := v.choose(t, ctx, v.Peer("dave"))
		time.Sleep(time.Until(time.Unix(int64(next.Start()), 0)) + 90*time.Second)
		alice, bob := v.manualPayer(t, "alice"), v.Peer("bob")
		env := alice.envelope(bob.Client.Address(), 10)
		env.ValidBefore = uint64(time.Now().Unix()) + 3600
		paid := alice.sign(t, env)
		v.certifyByHand(t, ctx, paid, bob, "dave")
		require.False(t, acceptsWithin(t, bob, paid.ID(), 20*time.Second))
		require.Equal(t, fastpay.StageRejected, stage(bob, paid.ID()))
	})
}

func TestWithdrawingEverythingLeavesRoomForTheFee(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		s := startShops(t, ctx, allKinds["vault 2 with fees"], nil)
		defer s.close(t)
		bob := s.Peer("bob")
		id, err := clientvault.Withdraw(ctx, bob.Client, s.rules(t), bob.Client.Address(), testnet.Asset, nil)
		require.NoError(t, err)
		waitStage(t, ctx, bob, id, fastpay.StageFinalized)
		s.requireBalances(t, ctx, bob, map[string]uint64{"bob": 0})
		_, err = clientvault.Withdraw(ctx, bob.Client, s.rules(t), bob.Client.Address(), testnet.Asset, nil)
		require.ErrorIs(t, err, fastpay.InsufficientFunds)
	})
}
