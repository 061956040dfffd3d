//go:build e2e

package testnet_test

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
)

// batchLog records the batches that validators send.
type batchLog struct {
	mu   sync.Mutex
	sent []*tx76.Transaction
	// edit may change a batch, which its sponsor then signs again.
	edit func(*tx76.Transaction)
}

func (b *batchLog) all() []*tx76.Transaction {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.sent
}

func (b *batchLog) highestTip() (tip uint64) {
	for _, tx := range b.all() {
		tip = max(tip, tx.MaxPriorityFeePerGas.Uint64())
	}
	return tip
}

// record puts every validator behind a loggingNode.
func (b *batchLog) record(cfg *testnet.Config) {
	cfg.EditValidator = func(_ string, c *validator.Config) { c.Chain = loggingNode{c.Chain.(*tempo.Chain), b, c} }
}

type loggingNode struct {
	*tempo.Chain
	log *batchLog
	cfg *validator.Config
}

func (n loggingNode) Send(ctx context.Context, raw []byte) (common.Hash, error) {
	tx, err := tx76.Decode(raw)
	if err != nil {
		return common.Hash{}, err
	}
	n.log.mu.Lock()
	n.log.sent = append(n.log.sent, tx)
	n.log.mu.Unlock()
	if n.log.edit == nil {
		return n.Chain.Send(ctx, raw)
	}
	changed := *tx
	n.log.edit(&changed)
	if changed.Signature, err = tx76.SignSecp256k1(changed.SignHash(), n.cfg.Settlement.Sponsor); err != nil {
		return common.Hash{}, err
	}
	return n.Chain.Send(ctx, changed.Encode())
}

// fillBlocks makes a third party use the given contract gas in each block at a tip of 3 gwei, until the test ends.
func (l *settlementLab) fillBlocks(gas uint64) {
	ctx, stop := context.WithCancel(l.ctx)
	chain, done := l.Chain.Dial(tempo.Options{Now: time.Now}), make(chan struct{})
	l.closers = append(l.closers, func() error { stop(); <-done; chain.Close(); return nil })
	go func() {
		defer close(done)
		for key := uint64(100); ctx.Err() == nil; key++ {
			var head fastpay.Block
			l.dave.Replica.Read(func(b *fastpay.Board) { head = b.Latest() })
			tx := &tx76.Transaction{
				ChainID: l.Committee().ChainID(), Gas: gas, FeeToken: &testnet.FeeToken, NonceKey: *uint256.NewInt(key),
				Calls:                []tx76.Call{{Input: []byte{0xfe}}}, // a creation whose invalid instruction uses all gas
				MaxPriorityFeePerGas: *uint256.NewInt(3 * tempo.UsualTip), MaxFeePerGas: *uint256.NewInt(20 * tempo.UsualTip),
			}
			var err error
			if tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), l.sponsors["dave"]); err == nil {
				_, err = chain.Send(ctx, tx.Encode())
			}
			if err == nil {
				err = l.dave.Replica.Wait(ctx, func(b *fastpay.Board) bool { return b.Latest() != head })
			}
			if err != nil && ctx.Err() == nil {
				l.t.Errorf("filling a block: %v", err)
				return
			}
		}
	}()
	waitBlocks(l.t, l.ctx, l.dave, 1)
}

// One payer pays new addresses faster than blocks take them. The payments wait at the usual tip, each is in one batch,
// and blocks are used well.
func TestValidatorsDoNotOutbidThemselves(t *testing.T) {
	t.Parallel()
	for name, version := range map[string]vault.Version{"version 1": vault.V1, "version 2": vault.V2} {
		t.Run(name, func(t *testing.T) {
			var log batchLog
			inSettlementLab(t, netfile.VaultLane, func(cfg *testnet.Config) { cfg.VaultVersion = version; log.record(cfg) }, func(l *settlementLab) {
				const payments = 700
				first := l.certify(1, 0)
				last := l.certify(payments-1, 0)
				require.Positive(l.t, metric(l.t, l.dave, "allegro_settle_backlog_seconds", nil))
				require.Equal(l.t, health.Degraded, conditionOf(l.t, l.dave, "backlog").Severity)
				l.finalized(last)
				require.EqualValues(l.t, tempo.UsualTip, log.highestTip())
				require.EqualValues(l.t, payments, submissions(l.t, l.dave)+submissions(l.t, l.Peer("edgar")))
				require.LessOrEqual(l.t, outcome(l.t, l.dave, last.ID())-outcome(l.t, l.dave, first.ID()), uint64(8))
				require.Equal(l.t, health.OK, conditionOf(l.t, l.dave, "backlog").Severity)
			})
		})
	}
}

// distantNode passes each transaction on after a delay.
type distantNode struct {
	*tempo.Chain
	t     *testing.T
	delay time.Duration
}

func (n distantNode) Send(ctx context.Context, raw []byte) (common.Hash, error) {
	time.AfterFunc(n.delay, func() {
		if _, err := n.Chain.Send(ctx, raw); err != nil && ctx.Err() == nil {
			n.t.Errorf("sending a batch: %v", err)
		}
	})
	return crypto.Keccak256Hash(raw), nil
}

// A batch that is sent after one block misses the next, so only the batches that are already pending can fill that. A batch to
// known payees uses less than half of its gas limit.
func TestBacklogFillsEveryBlock(t *testing.T) {
	t.Parallel()
	inSettlementLab(t, netfile.VaultLane, func(cfg *testnet.Config) {
		cfg.EditFile = func(f *netfile.File) { f.Limits.SponsoredPerPayerPerHour = 10_000 }
		editValidators(cfg, func(_ string, c *validator.Config) { c.Chain = distantNode{c.Chain.(*tempo.Chain), t, cfg.BlockTime} })
	}, func(l *settlementLab) {
		const payments = 5_000 // four blocks
		l.regular = true
		l.finalized(l.certify(1, 0))
		first := l.certify(1, 0)
		last := l.certify(payments-1, 0)
		l.finalized(last)
		require.LessOrEqual(l.t, outcome(l.t, l.dave, last.ID())-outcome(l.t, l.dave, first.ID()), uint64(4))
		require.EqualValues(l.t, 1+payments, submissions(l.t, l.dave)+submissions(l.t, l.Peer("edgar")))
	})
}

// A batch is valid for only two of these blocks, and other calls take a fifth of each.
func TestBacklogDoesNotOutlastItsBatches(t *testing.T) {
	t.Parallel()
	inSettlementLab(t, netfile.VaultLane, func(cfg *testnet.Config) {
		cfg.BlockTime = 12 * time.Second
		cfg.EditFile = func(f *netfile.File) { f.Limits.SponsoredPerPayerPerHour = 10_000 }
	}, func(l *settlementLab) {
		const payments = 3_000
		l.regular = true
		l.finalized(l.certify(1, 0))
		l.fillBlocks(vaultlist.BlockGas / 5)
		l.finalized(l.certify(payments, 0))
		require.EqualValues(l.t, 1+payments, submissions(l.t, l.dave)+submissions(l.t, l.Peer("edgar")))
	})
}

// Each validator may send one batch regardless of its share, so a large committee sends more than slow blocks execute before
// the batches expire. Those batches are replaced at the usual tip, and no payment is in two executed batches.
func TestExpiredBatchesOfALargeCommitteeCostNothing(t *testing.T) {
	t.Parallel()
	var log batchLog
	var payers []*ecdsa.PrivateKey
	inSettlementLab(t, netfile.VaultLane, func(cfg *testnet.Config) {
		cfg.Validators, cfg.MoreAccounts, cfg.BlockTime = 10, 30, 12*time.Second
		payers = cfg.MoreKeys("alice")
		log.record(cfg)
	}, func(l *settlementLab) {
		var payments []*fastpay.Tx
		for _, key := range payers {
			l.alice.key, l.alice.address, l.last = key, crypto.PubkeyToAddress(key.PublicKey), nil
			payments = append(payments, l.certifyEach(20, 0)...)
		}
		for _, tx := range payments {
			l.finalized(tx)
		}
		sent := log.all()
		executed := l.executedInputs(sent)
		require.Less(l.t, len(executed), len(sent), "no batch expired")
		input := slices.Concat(executed...)
		for _, tx := range payments {
			require.Equal(l.t, 1, bytes.Count(input, tx.Envelope().Recipient.Bytes()), "batches with %s", tx.ID())
		}
		require.EqualValues(l.t, tempo.UsualTip, log.highestTip())
	})
}

// executedInputs returns the call data of the batches that are in a block.
func (l *settlementLab) executedInputs(batches []*tx76.Transaction) (inputs [][]byte) {
	chain := l.Chain.Dial(tempo.Options{Now: time.Now})
	defer chain.Close()
	for _, tx := range batches {
		receipts, err := chain.Receipts(l.ctx, []common.Hash{crypto.Keccak256Hash(tx.Encode())})
		require.NoError(l.t, err)
		if receipts[0].Found {
			inputs = append(inputs, tx.Calls[0].Input)
		}
	}
	return inputs
}

// Other calls take a tenth of each block at a higher tip. Batches still fit at the usual tip.
func TestBatchesLeaveRoomForOtherCalls(t *testing.T) {
	t.Parallel()
	var log batchLog
	inSettlementLab(t, netfile.VaultLane, log.record, func(l *settlementLab) {
		l.fillBlocks(vaultlist.BlockGas / 10)
		l.finalized(l.certify(150, 0))
		require.EqualValues(l.t, tempo.UsualTip, log.highestTip())
	})
}

// Other calls fill the blocks. Batches get smaller, and the tip rises until they get in.
func TestDisplacedBatchesRaiseTheTip(t *testing.T) {
	t.Parallel()
	var log batchLog
	inSettlementLab(t, netfile.VaultLane, func(cfg *testnet.Config) { cfg.Validators = 1; log.record(cfg) }, func(l *settlementLab) {
		l.fillBlocks(vaultlist.BlockGas - 100_000)
		l.finalized(l.certify(25, 0))
		require.EqualValues(l.t, 4*tempo.UsualTip, log.highestTip())
		require.EqualValues(l.t, 4*tempo.UsualTip, l.total(l.t, "allegro_settle_tip_attodollars", nil))
		sent := log.all()
		require.Less(l.t, sent[len(sent)-1].Gas, uint64(vaultlist.DefaultMaxGas/3))
	})
}

// A payment with a short lifetime is refused while the backlog would outlast it, and one with a long lifetime is not.
func TestBacklogRefusesPaymentsThatWouldExpire(t *testing.T) {
	t.Parallel()
	var open atomic.Bool
	inSettlementLab(t, netfile.VaultLane, func(cfg *testnet.Config) { cfg.Validators = 1; closeNodes(cfg, &open) }, func(l *settlementLab) {
		last := l.certify(400, 0)
		short := l.next(l.rules(l.t).MinSettle() + 5)
		require.True(l.t, l.courier.refused(l.t, l.ctx, "dave", fastpay.SettlementBacklog, short).Retryable)
		l.last = last
		last = l.certify(1, 0)
		open.Store(true)
		l.finalized(last)
	})
}

// With fees on, strangers cannot cost the validators money.
func TestSmallestPaymentsLeaveValidatorsNoPoorer(t *testing.T) {
	t.Parallel()
	inBothLabs(t, func(cfg *testnet.Config) {
		cfg.Fees, cfg.BlockTime = netfile.DefaultFees(cfg.Lane), time.Second
		cfg.EditFile = func(f *netfile.File) { f.Limits.SponsoredPerPayerPerHour = 10_000 }
		cfg.EditValidator = func(_ string, c *validator.Config) {
			c.Settlement.Budget = validator.DefaultBudget(netfile.Chain{ID: 4217})
		}
	}, func(l *settlementLab) {
		before := map[string]int64{"dave": l.sponsorBalance(l.t, l.ctx, "dave"), "edgar": l.sponsorBalance(l.t, l.ctx, "edgar")}
		l.finalized(l.certify(10_000, 0))
		waitBlocks(l.t, l.ctx, l.dave, 2)
		for name, held := range before {
			profit := l.sponsorBalance(l.t, l.ctx, name) - held
			l.t.Logf("%s has gained %d units", name, profit)
			require.GreaterOrEqual(l.t, profit, int64(0), name)
			p := l.Peer(name)
			require.EqualValues(l.t, profit, metric(l.t, p, "allegro_settle_fees_earned_units_total", nil)-metric(l.t, p, "allegro_settle_gas_spent_units_total", nil))
		}
	})
}

// The chain needs twice the gas that the validator expects, so batches revert. They are split, and a single payment gets
// more gas: no batch is sent twice.
func TestRevertedBatchIsNotResentUnchanged(t *testing.T) {
	t.Parallel()
	log := batchLog{edit: func(tx *tx76.Transaction) { tx.Gas /= 2 }}
	inSettlementLab(t, netfile.VaultLane, func(cfg *testnet.Config) { cfg.Validators = 1; log.record(cfg) }, func(l *settlementLab) {
		l.finalized(l.certify(4, 0))
		type call struct {
			gas   uint64
			input string
		}
		seen := make(map[call]bool)
		for _, tx := range log.all() {
			c := call{tx.Gas, string(tx.Calls[0].Input)}
			require.False(l.t, seen[c], "a batch with a gas limit of %d was sent twice", tx.Gas)
			seen[c] = true
		}
		require.Greater(l.t, len(seen), 1, "no batch reverted")
		require.EqualValues(l.t, tempo.UsualTip, log.highestTip())
	})
}

// Three of four validators can certify without the home validator. Once its budget is exhausted the next validator
// pays, so the budgets bound the amount that one payer can make any sponsor spend.
func TestExhaustedBudgetPassesTheTurn(t *testing.T) {
	t.Parallel()
	var budget uint64
	inBothLabs(t, func(cfg *testnet.Config) {
		four(cfg)
		cfg.EditValidator = func(_ string, c *validator.Config) {
			budget = validator.PaymentCost(c.Rules, c.Rules.Committees()[0]).Uint64() + 3_000
			c.Settlement.Budget = budget
		}
	}, func(l *settlementLab) {
		home := l.home(l.t, l.alice, 0)
		for submissions(l.t, l.home(l.t, l.alice, 1)) == 0 {
			l.finalized(l.certify(1, 0))
			waitBlocks(l.t, l.ctx, l.dave, 1)
		}
		require.Less(l.t, metric(l.t, home, "allegro_settle_gas_spent_units_total", nil), float64(budget))
	})
}
