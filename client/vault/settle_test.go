package vault

import (
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	contract "github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

func settled(n int) []string { return slices.Repeat([]string{string(Settled)}, n) }

func TestVaultSettleSplitsBySizeAndCommittee(t *testing.T) {
	inBothLabs(t, func(l *lab) {
		l.payroll(30) // the gas of so many new payees needs two batches
		results, transactions := l.settle(l.Client, l.pay(1, richKey, common.Address{2}, 1))
		require.Equal(l.t, settled(31), results)
		require.Equal(l.t, 3, transactions)
	})
}

func TestVaultSettleReportsTheOutcome(t *testing.T) {
	inBothLabs(t, func(l *lab) {
		to := common.Address{1}
		conflicting := l.pay(0, richKey, to, 2)
		clear(l.last)
		first, second, late := l.pay(0, richKey, to, 1), l.pay(1, richKey, to, 1), l.pay(0, richKey, to, 1)
		l.send(first)
		time.Sleep(300 * time.Second)
		results, _ := l.settle(l.Client, conflicting, first, second, late)
		require.Equal(l.t, []string{string(Settled), explain(contract.Expired), "another payment of the payer has taken its slot", string(AlreadySettled)}, results)
	})
}

// A payment that was executed before its parent leaves the next one in need of that parent.
func TestVaultSettleFindsTheParentsOfAnExecutedPayment(t *testing.T) {
	inLab(t, contract.V2, func(l *lab) {
		key := crypto.ToECDSAUnsafe(crypto.Keccak256([]byte("bob")))
		bob := crypto.PubkeyToAddress(key.PublicKey)
		funds, parent := l.pay(0, richKey, bob, 10), l.pay(0, richKey, bob, 10)
		early, above := l.pay(0, key, common.Address{1}, 10, parent.Tx().ID()), l.pay(0, key, common.Address{2}, 10)
		l.send(funds, early)
		results, _ := l.settle(l.Client, above)
		require.Equal(l.t, settled(2), results)
	})
}

func TestVaultSettleWithMissingQCs(t *testing.T) {
	inLab(t, contract.V2, func(l *lab) {
		l.pay(0, richKey, common.Address{1}, 1, fastpay.ID{9}) // the balance suffices without that credit
		results, _ := l.settle(l.Client, l.pay(0, richKey, common.Address{1}, 1))
		require.Equal(l.t, settled(2), results)

		delete(l.held, l.pay(0, richKey, common.Address{1}, 1).Tx().ID())
		results, transactions := l.settle(l.Client, l.pay(0, richKey, common.Address{1}, 1))
		require.Equal(l.t, []string{explain(contract.Turn)}, results)
		require.Zero(l.t, transactions)
	})
}

func TestVaultSettleRaisesItsTip(t *testing.T) {
	inLab(t, contract.V2, func(l *lab) {
		b := l.newBatcher()
		b.prices.MaxFee.Clear() // the usual tip alone is below the base fee
		require.NoError(l.t, b.send(l.t.Context(), []*fastpay.QC{l.payroll(1)}))
		require.Len(l.t, b.sent, 1)
		require.NotZero(l.t, b.prices.Raised)
	})
}

// fillBlocks sends one call for each of the next blocks, with a gas limit and a multiple of the usual tip.
func (l *lab) fillBlocks(blocks, gas, tips uint64, code []byte) {
	for nonce := range blocks {
		filler := tx76.Transaction{
			ChainID: l.cfg.Rules.ChainID(), Gas: gas, Nonce: nonce, NonceKey: *uint256.NewInt(7), FeeToken: &tempo.PathUSD,
			MaxFeePerGas: *uint256.NewInt(400 * tempo.UsualTip), MaxPriorityFeePerGas: *uint256.NewInt(tips * tempo.UsualTip),
			Calls: []tx76.Call{{Input: code}},
		}
		var err error
		filler.Signature, err = tx76.SignSecp256k1(filler.SignHash(), richKey)
		require.NoError(l.t, err)
		_, err = l.cfg.Chain.Send(l.t.Context(), filler.Encode())
		require.NoError(l.t, err)
	}
}

// Each batch takes a block, so a payee that split a small batch too early could miss the deadline of its last payment.
func TestVaultSettleKeepsASmallBatchTogether(t *testing.T) {
	for name, c := range map[string]struct {
		blocks, tips         uint64
		misses, transactions int
	}{
		"while a higher tip helps": {16, 2, 1, 1},
		"until the highest fails":  {64, 300, 5, 3},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, contract.V2, func(l *lab) {
				payee := common.Address{1}
				l.send(l.pay(0, richKey, payee, 1))
				l.fillBlocks(c.blocks, 29_700_000, c.tips, []byte{0xfe}) // uses all of its gas, which leaves room for one payment
				var messages []string
				l.cfg.Notify = func(m string) { messages = append(messages, m) }
				l.pay(0, richKey, payee, 1)
				l.pay(0, richKey, payee, 1)
				results, transactions := l.settle(l.Client, l.pay(0, richKey, payee, 1))
				require.Equal(l.t, settled(3), results)
				require.Len(l.t, messages, c.misses)
				require.Equal(l.t, c.transactions, transactions)
			})
		})
	}
}

// A missed batch costs 20 s, so a payee that always began with the usual tip would run out of time in full blocks.
func TestVaultSettleRaisesItsTipBeforeTheDeadline(t *testing.T) {
	for name, c := range map[string]struct {
		left         time.Duration
		others, tips uint64 // the gas of other calls in each block, and their multiple of the usual tip
		budget       uint64
		raised       uint
	}{
		"time for one batch":   {20 * time.Second, 29_900_000, 200, dollar, tempo.MaxRaise},
		"time for two batches": {55 * time.Second, 29_900_000, 200, dollar, tempo.MaxRaise},
		"the first one wins":   {55 * time.Second, 29_900_000, 50, dollar, tempo.MaxRaise - tipDoublings},
		"blocks with room":     {20 * time.Second, 20_000_000, 200, dollar, 0},
		"a small budget":       {20 * time.Second, 29_900_000, 20, 40_000, 5},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, contract.V2, func(l *lab) {
				qc := l.payroll(1)
				// The wait ends between two blocks. A block that is being built at that instant would lack the other calls.
				time.Sleep(time.Until(time.Unix(int64(qc.Tx().Envelope().ValidBefore), 0)) - c.left - 4*time.Second)
				l.fillBlocks(16, c.others, c.tips, []byte{0xfe})
				b := l.newBatcher()
				head, err := l.cfg.Chain.Header(l.t.Context(), tempo.Latest)
				require.NoError(l.t, err)
				require.True(l.t, b.awaitBlock(l.t.Context(), head))

				l.cfg.Budget = NewBudget(*uint256.NewInt(c.budget))
				require.NoError(l.t, b.send(l.t.Context(), []*fastpay.QC{qc}))
				require.Empty(l.t, b.refused)
				require.Len(l.t, b.sent, 1)
				require.Equal(l.t, c.raised, b.prices.Raised)
			})
		})
	}
}

func TestVaultSettleTakesAnUnreadableBlockForFull(t *testing.T) {
	inLab(t, contract.V2, func(l *lab) {
		var messages []string
		l.cfg.Notify = func(m string) { messages = append(messages, m) }
		head, err := l.cfg.Chain.Header(l.t.Context(), tempo.Latest)
		require.NoError(l.t, err)
		require.True(l.t, l.newBatcher().hadRoom(l.t.Context(), head, batchGas))
		require.Empty(l.t, messages)

		head.Hash = common.Hash{1} // as after a reorganisation
		require.False(l.t, l.newBatcher().hadRoom(l.t.Context(), head, batchGas))
		require.Len(l.t, messages, 1)
	})
}

// The budget covers a tip that wins, but not the next multiple of four.
func TestVaultSettleOffersWhatItsBudgetCovers(t *testing.T) {
	for name, c := range map[string]struct {
		tips    uint64 // the other calls' multiple of the usual tip
		settled bool
	}{
		"that suffices":        {20, true},
		"that is still outbid": {200, false},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, contract.V2, func(l *lab) {
				qc := l.payroll(1)
				l.fillBlocks(32, 29_900_000, c.tips, []byte{0xfe})
				l.cfg.Budget = NewBudget(*uint256.NewInt(40_000))
				b := l.newBatcher()
				err := b.send(l.t.Context(), []*fastpay.QC{qc})
				if c.settled {
					require.NoError(l.t, err)
					require.Len(l.t, b.sent, 1)
				} else {
					require.ErrorAs(l.t, err, new(*BudgetError))
					require.Empty(l.t, b.sent)
				}
			})
		})
	}
}

// Other calls use about 25,000,000 of each block's 30,000,000 gas, so the first batch fits no block.
func TestVaultSettleHalvesABatchThatNoBlockTakes(t *testing.T) {
	inLab(t, contract.V2, func(l *lab) {
		const blocks = 16
		ctx := l.t.Context()
		l.fillBlocks(blocks, 30_000_000, 300, common.FromHex("6000623600005200")) // expands the memory
		var messages []string
		l.cfg.Notify = func(m string) { messages = append(messages, m) }
		results, _ := l.settle(l.Client, l.payroll(25))
		require.Equal(l.t, settled(25), results)
		require.Len(l.t, messages, 1, "one batch is missed")

		head, err := l.cfg.Chain.Header(ctx, tempo.Latest)
		require.NoError(l.t, err)
		executed, err := l.cfg.Chain.NonceAt(ctx, head.Number, head.Hash, l.cfg.Account, *uint256.NewInt(7))
		require.NoError(l.t, err)
		require.Less(l.t, executed, uint64(blocks), "the blocks are still full")
	})
}

// The latest block is so old that the node refuses an expiry that is derived from it.
func TestVaultSettleAfterALateBlock(t *testing.T) {
	onChain(t, func(cfg *devchain.Config) { cfg.BlockTime = 9 * time.Second }, func(t *testing.T, chain *devchain.Chain) {
		l := newLab(t, contract.V2, chain.Dial)
		l.open()
		l.cfg.Network.Chain.BlockTimeSeconds = 1
		time.Sleep(time.Until(chain.NextBlock()) - time.Second)
		results, _ := l.settle(l.Client, l.payroll(1))
		require.Equal(t, settled(1), results)
	})
}

func TestVaultSettleShrinksToAnAffordableBatch(t *testing.T) {
	inLab(t, contract.V2, func(l *lab) {
		const balance = 100_000 // a full batch could cost three times as much
		results, transactions := l.settle(l.newcomer(balance), l.payroll(12))
		require.Equal(l.t, settled(12), results)
		require.Greater(l.t, transactions, 1)

		_, err := l.newcomer(1).Settle(l.t.Context(), []*fastpay.QC{l.payroll(1)}, nil)
		require.ErrorAs(l.t, err, new(*FeeError))
	})
}

func TestVaultSettleKeepsItsBudget(t *testing.T) {
	inLab(t, contract.V2, func(l *lab) {
		const limit = 30_000
		c := l.newcomer(dollar)
		c.cfg.Budget = NewBudget(*uint256.NewInt(limit))
		s, err := c.Settle(l.t.Context(), []*fastpay.QC{l.payroll(20)}, l.source)
		require.ErrorAs(l.t, err, new(*BudgetError))
		require.Equal(l.t, Settled, s.Payments[0].Status)
		require.Equal(l.t, Unsettled, s.Payments[19].Status)
		require.Equal(l.t, limit-(dollar-l.outside(c)), new(c.cfg.Budget.Remaining()).Uint64(), "the budget is charged what the chain charged")
	})
}
