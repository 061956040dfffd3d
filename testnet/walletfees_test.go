//go:build e2e

package testnet_test

import (
	"context"
	"encoding/csv"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// feeOf returns the fee of a payment that a peer holds, in units.
func feeOf(t *testing.T, p *testnet.Peer, id fastpay.ID) uint64 {
	t.Helper()
	record, held := p.Replica.Record(id)
	require.True(t, held)
	return new(record.Tx.Fee()).Uint64()
}

// The payer is debited the amount plus the fee, the payee receives the amount, and both wallets' histories show that.
func TestWalletsPayFees(t *testing.T) {
	t.Parallel()
	for _, lane := range []netfile.Lane{netfile.PaymentLane, netfile.VaultLane} {
		t.Run(string(lane), func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) { walletsPayFees(t, ctx, lane) })
		})
	}
}

func walletsPayFees(t *testing.T, ctx context.Context, lane netfile.Lane) {
	fees := netfile.DefaultFees(lane)
	base, highest := fees.Base.Uint64(), new(fees.Max()).Uint64()
	v := startVirtual(t, 91, func(cfg *testnet.Config) {
		cfg.Lane, cfg.Fees, cfg.Aggregators = lane, fees, 0
		cfg.EditClient = func(name string, c *client.Config) {
			c.DailyLimit = map[common.Address]uint256.Int{testnet.Asset: *uint256.NewInt(2*testnet.Dollar + highest)}
			if name == "carol" {
				c.MaxFee = uint256.NewInt(base - 1)
			}
		}
	})
	defer v.close(t)
	require.NoError(t, v.WaitReady(ctx))
	alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")

	_, err := alice.Client.Pay(ctx, orderOf(bob, 1500))
	require.ErrorIs(t, err, fastpay.InsufficientFunds, "the whole balance leaves nothing for the fee")
	_, err = carol.Client.Pay(ctx, orderOf(bob, 1))
	require.ErrorIs(t, err, client.ErrFeeAboveMax)

	first, _, err := alice.Client.Allowance().Pay(ctx, "first", orderOf(bob, 100))
	require.NoError(t, err)
	_, left, err := alice.Client.Allowance().Left(testnet.Asset)
	require.NoError(t, err)
	require.Equal(t, testnet.Dollar+highest-feeOf(t, alice, first), left.Uint64(), "the daily limit counts the exact fee")
	_, _, err = alice.Client.Allowance().Pay(ctx, "second", orderOf(bob, 100))
	require.ErrorAs(t, err, new(*client.LimitError))

	known := payCents(t, ctx, alice, bob, 100)
	require.Equal(t, base, feeOf(t, alice, known))
	order := orderOf(bob, 100)
	order.To = common.Address{0x77, 1}
	fresh, err := alice.Client.Pay(ctx, order)
	require.NoError(t, err)
	require.Equal(t, highest, feeOf(t, alice, fresh))

	waitStage(t, ctx, alice, fresh, fastpay.StageFinalized)
	waitBlocks(t, ctx, bob, 1)
	paid := 3*testnet.Dollar + feeOf(t, alice, first) + base + highest
	v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 15*testnet.Dollar - paid, "bob": 7 * testnet.Dollar, "carol": 5 * testnet.Dollar})
	funds, _, err := alice.Client.Funds(ctx, alice.Client.Address(), testnet.Asset)
	require.NoError(t, err)
	require.Equal(t, 15*testnet.Dollar-paid, funds.Spendable.Uint64(), "the balance that the wallet follows from logs")
	require.Equal(t, fees, funds.Fees)

	var sheet strings.Builder
	require.NoError(t, bob.Client.Export(&sheet, client.Export{Assets: v.File().Assets}))
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(sheet.String(), "\ufeff"))).ReadAll()
	require.NoError(t, err)
	require.Len(t, rows, 3)
	column := slices.Index(rows[0], "fee")
	require.Equal(t, []string{"fee", "fee_paid"}, rows[0][column:column+2])
	require.Equal(t, []string{netfile.FormatAmount(fees.Base, 6), "0.00"}, rows[2][column:column+2])
}

// An ordinary network without fees adopts them with a committee change, and no peer is restarted.
func TestNetworkAdoptsFeesWithACommitteeChange(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 92, func(cfg *testnet.Config) { quickEpochs(cfg); cfg.Validators, cfg.Aggregators = 2, 0 })
		defer v.close(t)
		alice, bob, dave := v.Peer("alice"), v.Peer("bob"), v.Peer("dave")
		require.Zero(t, feeOf(t, alice, payCents(t, ctx, alice, bob, 100)))

		fees, next := netfile.DefaultFees(netfile.PaymentLane), v.File().Committees[0]
		next.Epoch, next.Start = 2, uint64(time.Now().Unix())+40
		next.SetFees(netfile.PaymentLane, fees)
		proposal, err := dave.Validator.Propose(ctx, next, nil)
		require.NoError(t, err)
		v.approve(t, ctx, proposal, v.validators())
		waitBoard(t, ctx, alice, "the new epoch", func(b *fastpay.Board) bool { return b.Finalized().Time > next.Start })

		id := payCents(t, ctx, alice, bob, 100)
		require.Equal(t, fees.Base.Uint64(), feeOf(t, alice, id))
		waitStage(t, ctx, bob, id, fastpay.StageFinalized)
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 13*testnet.Dollar - fees.Base.Uint64(), "bob": 7 * testnet.Dollar})
	})
}
