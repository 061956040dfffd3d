//go:build e2e

package conformance_test

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// feePayment returns a payment from Alice to Carol, whose second call pays a fee to the sponsor.
func (c *chain) feePayment(nonce, amount, fee uint64) *tx76.Transaction {
	tx := draft(nonce, payment(c.carol, dollars(amount), 7), transfer(c.sponsor, dollars(fee)))
	tx.Gas = fastpay.FeePaymentGas
	return tx
}

// A payment with a fee has the outcome of one without, and the logs give exact balances. If the balance covers the amount
// but not the fee, both calls revert and the outcome still names the payment.
func TestPaymentWithAFee(t *testing.T) {
	everywhere(t, func(t *testing.T, c *chain) {
		c.finalize(nil)
		f := follow(t, c.url, tempo.Finalized)
		f.reaches(c.head())
		settled := c.send(c.sponsored(c.feePayment(0, 3, 3), c.alice))
		c.mine()
		t.Logf("the first payment of a lane, to a new payee and a new fee recipient, uses %d gas", c.requireStatus(settled, types.ReceiptStatusSuccessful).GasUsed)
		reverted := c.send(c.sponsored(c.feePayment(1, 9, 1), c.alice))
		c.mine()
		c.requireStatus(reverted, types.ReceiptStatusFailed)
		c.finalize(f)

		require.Len(t, f.outcomes, 2)
		for _, o := range []*tx76.Outcome{&f.outcomes[0], c.outcome(c.alice, 0)} {
			require.True(t, o.Success)
			require.Equal(t, []tx76.MemoTransfer{memoTransfer(c.alice, c.carol, dollars(3), 7)}, o.Transfers)
			require.Equal(t, 1, o.Plain)
		}
		for _, o := range []*tx76.Outcome{&f.outcomes[1], c.outcome(c.alice, 1)} {
			require.False(t, o.Success)
			require.Equal(t, common.Hash{7}, o.Attempted)
		}
		require.Equal(t, []int64{-6e6, 3e6, 3e6}, []int64{f.change(c.alice), f.change(c.carol), f.change(c.sponsor)})
		c.has(c.alice, dollars(9))
	})
}

// Only a transfer of the same token counts as a fee. Any other second call makes it a foreign transaction.
func TestRevertWithAnotherSecondCallIsNoPayment(t *testing.T) {
	everywhere(t, func(t *testing.T, c *chain) {
		fee := transfer(c.sponsor, dollars(1))
		for nonce, rest := range [][]tx76.Call{{call(tempo.BetaUSD, fee.Input)}, {payment(c.bob, dollars(1), 8)}, {fee, fee}} {
			calls := append([]tx76.Call{payment(c.carol, dollars(100), 7)}, rest...)
			hash := c.send(c.sponsored(draft(uint64(nonce), calls...), c.alice))
			c.mine()
			c.requireStatus(hash, types.ReceiptStatusFailed)
			require.Zero(t, c.outcome(c.alice, uint64(nonce)).Attempted)
		}
	})
}

// The most expensive payment is the first of a lane that also causes the chain's first refusal by a receive policy. The
// fee's recipient cannot use that to make a payment fail.
func TestPaymentWhoseFeeIsRefused(t *testing.T) {
	for name, payeeRefuses := range map[string]bool{"alone": false, "with the payee": true} {
		t.Run(name, func(t *testing.T) {
			among(t, kindsWith(func(k kind) bool { return k.fork == "T12" }), func(t *testing.T, c *chain) {
				refuse := call(tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(0, 1, common.Address{}))
				c.send(c.sponsored(draft(0, refuse), c.bob))
				if payeeRefuses {
					c.send(c.sponsored(draft(0, refuse), c.carol))
				}
				c.mine()
				c.finalize(nil)
				f := follow(t, c.url, tempo.Finalized)
				f.reaches(c.head())

				tx := c.feePayment(0, 3, 1)
				tx.Calls[1] = transfer(c.bob, dollars(1))
				hash := c.send(c.sponsored(tx, c.alice))
				c.mine()
				r, err := c.eth.TransactionReceipt(t.Context(), hash)
				require.NoError(t, err)
				t.Logf("it uses %d gas", r.GasUsed)
				require.Equal(t, types.ReceiptStatusSuccessful, r.Status)
				require.Less(t, r.GasUsed, uint64(fastpay.FeePaymentGas*3/4))
				c.finalize(f)
				require.Equal(t, !payeeRefuses, len(c.outcome(c.alice, 0).Transfers) == 1, "the payment has settled")
				require.Equal(t, []int64{-4e6, 0}, []int64{f.change(c.alice), f.change(c.bob)})
			})
		})
	}
}

// A payment with a fee does not compete with contract calls for their 30M gas.
func TestPaymentWithAFeeIsInThePaymentLane(t *testing.T) {
	among(t, kindsWith(func(k kind) bool { return k.fork == "T12" }), func(t *testing.T, c *chain) {
		general := draft(0, call(c.carol.address, nil))
		general.MaxPriorityFeePerGas = tip
		tx := c.feePayment(0, 3, 1)
		tx.Gas = 30_000_000 // would not fit after the other call
		first, second := c.send(c.sponsored(general, c.bob)), c.send(c.sponsored(tx, c.alice))
		c.mine()
		require.Equal(t, c.result(first).BlockNumber, c.requireStatus(second, types.ReceiptStatusSuccessful).BlockNumber)
	})
}
