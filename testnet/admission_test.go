//go:build e2e

package testnet_test

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// settlementLab is a network in which the test signs Alice's payments and no wallet settles anything.
type settlementLab struct {
	*virtual
	t       *testing.T
	ctx     context.Context
	dave    *testnet.Peer
	alice   *manualPayer
	courier *stranger
	last    *fastpay.Tx // of Alice
	regular bool        // Alice always pays the same address
}

// inSettlementLab runs a test in virtual time, in a network with the given kind of lanes.
func inSettlementLab(t *testing.T, lane netfile.Lane, change func(*testnet.Config), run func(*settlementLab)) {
	t.Helper()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 90, func(cfg *testnet.Config) {
			cfg.Lane, cfg.Aggregators, cfg.Clients = lane, 0, []testnet.Account{{Name: "alice", Balance: 1_000 * testnet.Dollar}}
			if change != nil {
				change(cfg)
			}
		})
		defer v.close(t)
		require.NoError(t, v.Peer("alice").Stop())
		l := &settlementLab{virtual: v, t: t, ctx: ctx, dave: v.Peer("dave"), alice: v.manualPayer(t, "alice"), courier: v.stranger(t, ctx, "courier", nil)}
		waitBlocks(t, ctx, l.dave, 1)
		run(l)
	})
}

// inBothLabs runs a test in ordinary accounts and in a vault.
func inBothLabs(t *testing.T, change func(*testnet.Config), run func(*settlementLab)) {
	t.Helper()
	for _, lane := range []netfile.Lane{netfile.PaymentLane, netfile.VaultLane} {
		t.Run(string(lane), func(t *testing.T) { inSettlementLab(t, lane, change, run) })
	}
}

// next signs Alice's next payment: one unit, normally to a new address, with the highest fee. A life of 0 selects the default.
func (l *settlementLab) next(life uint64) *fastpay.Tx {
	env := l.alice.envelope(common.Address{7}, 0)
	if l.last != nil {
		env = l.alice.after(l.last, common.Address{7}, 0)
	}
	if !l.regular {
		copy(env.Recipient[1:], env.Sender[:])
		binary.BigEndian.PutUint64(env.Recipient[12:], env.Seq)
	}
	env.Amount, env.Fee = *uint256.NewInt(1), l.Committee().Fees().Max()
	if life > 0 {
		env.ValidBefore = uint64(time.Now().Unix()) + life
	}
	l.last = l.alice.sign(l.t, env)
	return l.last
}

// certify is like certifyEach, but returns only the last payment.
func (l *settlementLab) certify(count int, life uint64) *fastpay.Tx {
	l.t.Helper()
	l.certifyEach(count, life)
	return l.last
}

// certifyEach delivers the QCs of Alice's next payments to Dave, and returns the payments. Validators retry the
// payments that they refuse.
func (l *settlementLab) certifyEach(count int, life uint64) (payments []*fastpay.Tx) {
	l.t.Helper()
	for count > 0 {
		var some []fastpay.Payment
		for ; count > 0 && len(some) < 25; count-- {
			tx := l.next(life)
			some, payments = append(some, fastpay.Payment{Tx: tx}), append(payments, tx)
		}
		for _, p := range l.running() {
			_, err := l.courier.Submit(l.ctx, p.Node.ID(), some)
			require.NoError(l.t, err)
		}
		waitBoard(l.t, l.ctx, l.dave, "the QC", func(b *fastpay.Board) bool { return b.Proved(l.last.ID()) })
	}
	return payments
}

func (l *settlementLab) running() []*testnet.Peer {
	return slices.DeleteFunc(l.validators(), func(p *testnet.Peer) bool {
		select {
		case <-p.Done():
			return true
		default:
			return false
		}
	})
}

func (l *settlementLab) finalized(tx *fastpay.Tx) {
	l.t.Helper()
	waitStage(l.t, l.ctx, l.dave, tx.ID(), fastpay.StageFinalized)
}

// fundSponsors sets every sponsor's initial balance.
func fundSponsors(cfg *testnet.Config, units uint64) {
	cfg.EditChain = func(c *devchain.Config) {
		for _, held := range c.Alloc[testnet.FeeToken] {
			if held.Uint64() == testnet.SponsorBalance {
				held.SetUint64(units)
			}
		}
	}
}

// closedNode refuses transactions of either kind of network until it is opened.
type closedNode struct {
	*tempo.Chain
	open *atomic.Bool
}

func (n closedNode) Send(ctx context.Context, raw []byte) (common.Hash, error) {
	hashes, errs := n.SendAll(ctx, [][]byte{raw})
	return hashes[0], errs[0]
}

func (n closedNode) SendAll(ctx context.Context, raws [][]byte) ([]common.Hash, []error) {
	if n.open.Load() {
		return n.Chain.SendAll(ctx, raws)
	}
	return make([]common.Hash, len(raws)), slices.Repeat([]error{errors.New("the node takes no transactions")}, len(raws))
}

// closeNodes puts every validator behind a closedNode.
func closeNodes(cfg *testnet.Config, open *atomic.Bool) {
	editValidators(cfg, func(_ string, c *validator.Config) { c.Chain = closedNode{c.Chain.(*tempo.Chain), open} })
}

func TestEmptySponsorGivesNoVote(t *testing.T) {
	t.Parallel()
	inBothLabs(t, func(cfg *testnet.Config) { fundSponsors(cfg, 1) }, func(l *settlementLab) {
		require.True(l.t, l.courier.refused(l.t, l.ctx, "dave", fastpay.SponsorUnfunded, l.next(0)).Retryable)
		require.Equal(l.t, health.Down, conditionOf(l.t, l.dave, "sponsor").Severity)
		require.Equal(l.t, 1.0, metric(l.t, l.dave, "allegro_settle_sponsor_dry", nil))
	})
}

// The sponsor can pay for one payment. The second one gets no vote while the first is unsettled, also after a restart.
func TestReservationsSurviveARestart(t *testing.T) {
	t.Parallel()
	var open atomic.Bool
	inSettlementLab(t, netfile.PaymentLane, func(cfg *testnet.Config) {
		cfg.Validators = 1
		fundSponsors(cfg, 35_000)
		closeNodes(cfg, &open)
	}, func(l *settlementLab) {
		l.certify(1, 0)
		second := l.next(0)
		l.courier.refused(l.t, l.ctx, "dave", fastpay.SponsorUnfunded, second)
		l.restart(l.t, "dave", l.crash(l.t, "dave"))
		l.dave = l.Peer("dave")
		waitBlocks(l.t, l.ctx, l.dave, 3)
		courier := l.stranger(l.t, l.ctx, "another", nil)
		courier.refused(l.t, l.ctx, "dave", fastpay.SponsorUnfunded, second)
		open.Store(true)
		l.finalized(second)
	})
}

// Without fees, the budget bounds the amount that strangers can make a sponsor spend. Time renews it, and a restart
// does not.
func TestBudgetBoundsTheLoss(t *testing.T) {
	t.Parallel()
	const budget = 30_000
	inBothLabs(t, func(cfg *testnet.Config) {
		cfg.Validators = 1
		cfg.EditValidator = func(_ string, c *validator.Config) { c.Settlement.Budget = budget }
	}, func(l *settlementLab) {
		before := l.sponsorBalance(l.t, l.ctx, "dave")
		for l.courier.submit(l.t, l.ctx, "dave", l.next(0)).Reject == nil {
			l.finalized(l.last)
			time.Sleep(time.Second) // of virtual time: the block is booked
		}
		l.courier.refused(l.t, l.ctx, "dave", fastpay.BudgetExhausted, l.last)
		spent := before - l.sponsorBalance(l.t, l.ctx, "dave")
		require.Positive(l.t, spent)
		require.LessOrEqual(l.t, spent, int64(budget))
		require.Equal(l.t, float64(spent), l.total(l.t, "allegro_settle_gas_spent_units_total", nil))
		require.Equal(l.t, health.Down, conditionOf(l.t, l.dave, "budget").Severity)

		require.NoError(l.t, l.dave.Stop())
		l.restart(l.t, "dave", l.disks["dave"])
		l.dave = l.Peer("dave")
		require.NoError(l.t, l.dave.Validator.AwaitSigning(l.ctx, l.Committee().ID()))
		waitBlocks(l.t, l.ctx, l.dave, 1)
		l.stranger(l.t, l.ctx, "another", nil).refused(l.t, l.ctx, "dave", fastpay.BudgetExhausted, l.last)
	})
}

// Payments that pay their fees do not use up a budget that is smaller than their gas.
func TestFeesRenewTheBudget(t *testing.T) {
	t.Parallel()
	const budget = 40_000
	inBothLabs(t, func(cfg *testnet.Config) {
		cfg.Validators, cfg.Fees = 1, netfile.DefaultFees(cfg.Lane)
		cfg.EditValidator = func(_ string, c *validator.Config) { c.Settlement.Budget = budget }
	}, func(l *settlementLab) {
		const payments = 30
		l.finalized(l.certify(payments, 0))
		waitBlocks(l.t, l.ctx, l.dave, 1)
		fee := l.Committee().Fees().Max()
		require.Equal(l.t, payments*fee.Float64(), l.total(l.t, "allegro_settle_fees_earned_units_total", nil))
		require.Greater(l.t, l.total(l.t, "allegro_settle_gas_spent_units_total", nil), float64(budget)/2)
		require.Equal(l.t, float64(budget), l.total(l.t, "allegro_settle_budget_remaining_units", nil))
		require.Equal(l.t, health.OK, conditionOf(l.t, l.dave, "income").Severity)
	})
}

func TestFeesBelowTheGasAreReported(t *testing.T) {
	t.Parallel()
	inBothLabs(t, func(cfg *testnet.Config) { cfg.Validators, cfg.Fees = 1, fastpay.Fees{Base: *uint256.NewInt(1)} }, func(l *settlementLab) {
		l.finalized(l.certify(75, 0))
		waitBlocks(l.t, l.ctx, l.dave, 1)
		require.Equal(l.t, health.Degraded, conditionOf(l.t, l.dave, "income").Severity)
	})
}

// The home validator and the next two report no fault, but their nodes accept no transactions. The last validator does
// not wait for its turn, which would come after the expiry.
func TestEveryValidatorSubmitsNearTheDeadline(t *testing.T) {
	t.Parallel()
	var open map[string]*atomic.Bool
	inBothLabs(t, func(cfg *testnet.Config) {
		four(cfg)
		open, cfg.EditFile = make(map[string]*atomic.Bool), shortLives
		cfg.EditValidator = func(name string, c *validator.Config) {
			open[name] = new(atomic.Bool)
			c.Chain = closedNode{c.Chain.(*tempo.Chain), open[name]}
		}
	}, func(l *settlementLab) {
		open[l.File().MemberName(l.Committee().ID(), l.alice.lane().Home(l.Committee(), 3))].Store(true)
		l.finalized(l.certify(1, 30))
	})
}

// A validator that has refused to vote settles the payment when it receives its QC.
func TestQCIsSettledWithoutAVote(t *testing.T) {
	t.Parallel()
	inBothLabs(t, func(cfg *testnet.Config) {
		four(cfg)
		cfg.EditValidator = func(name string, c *validator.Config) {
			if name != "grace" {
				c.Chain = closedNode{c.Chain.(*tempo.Chain), new(atomic.Bool)}
			} else {
				c.Settlement.Budget = 1
			}
		}
	}, func(l *settlementLab) {
		others := []string{"dave", "edgar", "frank"}
		l.net.Partition([]string{"grace"}, others)
		tx := l.next(0)
		l.courier.refused(l.t, l.ctx, "grace", fastpay.BudgetExhausted, tx)
		var votes []*fastpay.Certificate
		for _, name := range others {
			votes = append(votes, l.courier.vote(l.t, l.ctx, name, tx))
		}
		for _, name := range others {
			require.NoError(l.t, l.Peer(name).Stop())
		}
		slices.SortFunc(votes, func(a, b *fastpay.Certificate) int { return a.Signer() - b.Signer() })
		l.courier.submit(l.t, l.ctx, "grace", tx, fastpay.NewQC(l.Committee(), tx, votes))
		waitStage(l.t, l.ctx, l.Peer("grace"), tx.ID(), fastpay.StageFinalized)
	})
}

// Alice empties her account, and has payments certified before that block is final. Few of them are submitted, and the
// others hold no reservation for long.
func TestVoidedPaymentsAreNotPaidFor(t *testing.T) {
	t.Parallel()
	inSettlementLab(t, netfile.PaymentLane, func(cfg *testnet.Config) {
		cfg.Validators, cfg.Fees = 1, netfile.DefaultFees(cfg.Lane)
	}, func(l *settlementLab) {
		l.foreign(l.t, l.ctx, l.alice, *uint256.NewInt(77), 0, common.Address{9}, 1_000)
		waitBlocks(l.t, l.ctx, l.dave, 1)
		last := l.certify(50, 0)
		waitBlocks(l.t, l.ctx, l.dave, 8)
		require.Equal(l.t, 8.0, l.total(l.t, "allegro_settle_submissions_total", prometheus.Labels{"result": "ok"}))
		require.Equal(l.t, fastpay.StageCertified, stage(l.dave, last.ID()))
		done, _ := l.dave.Validator.Submission(last.ID())
		require.Equal(l.t, "skipped", done.Result)
		require.Equal(l.t, float64(l.sponsorBalance(l.t, l.ctx, "dave")), l.total(l.t, "allegro_settle_budget_remaining_units", nil))
	})
}
