//go:build e2e

package conformance_test

import (
	"math/big"

	"github.com/ethereum/go-ethereum"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// lane is the nonce key of the payments.
var lane = *uint256.NewInt(0x41)

// Prices in 10^-18 USD per gas. All transactions have the same maximum fee, because anvil orders by that by default.
// Every chain charges a tip.
var (
	maxFee = *uint256.NewInt(40_000_000_000)
	tip    = *uint256.NewInt(1_000_000_000)
)

// draft returns an unsigned transaction at a nonce of the lane. Signing sets its chain id.
func draft(nonce uint64, calls ...tx76.Call) *tx76.Transaction {
	return &tx76.Transaction{
		Gas: 1_000_000, MaxFeePerGas: maxFee,
		Calls: calls, NonceKey: lane, Nonce: nonce,
	}
}

func call(to common.Address, input []byte) tx76.Call { return tx76.Call{To: &to, Input: input} }

// transfer returns a call that transfers pathUSD.
func transfer(to person, amount *uint256.Int) tx76.Call {
	return call(tempo.PathUSD, tempo.EncodeTransfer(to.address, amount))
}

// payment returns a call that transfers pathUSD with a memo.
func payment(to person, amount *uint256.Int, memo byte) tx76.Call {
	return call(tempo.PathUSD, tempo.EncodeTransferWithMemo(to.address, amount, common.Hash{memo}))
}

// sign signs as the sender, who pays the fee.
func (c *chain) sign(tx *tx76.Transaction, from person) *tx76.Transaction {
	c.t.Helper()
	if tx.ChainID == 0 {
		tx.ChainID = c.id
	}
	signature, err := tx76.SignSecp256k1(tx.SignHash(), from.key)
	require.NoError(c.t, err)
	tx.Signature = signature
	return tx
}

// sponsored signs as the sender and has the sponsor pay the fee, in AlphaUSD.
func (c *chain) sponsored(tx *tx76.Transaction, from person) *tx76.Transaction {
	c.t.Helper()
	tx.FeeToken = &tempo.AlphaUSD
	return c.sponsoredBy(tx, from, c.sponsor)
}

// sponsoredBy makes payer sponsor the transaction, in the transaction's fee token.
func (c *chain) sponsoredBy(tx *tx76.Transaction, from, payer person) *tx76.Transaction {
	c.t.Helper()
	tx.Sponsored = true
	c.sign(tx, from)
	require.NoError(c.t, tx.SignSponsor(from.address, payer.key))
	return tx
}

// offer submits a transaction and returns the node's error.
func (c *chain) offer(tx *tx76.Transaction) error {
	c.t.Helper()
	hash, err := c.node.Send(c.t.Context(), tx.Encode())
	require.Equal(c.t, tx.Hash(), hash)
	return err
}

// send submits a transaction that the chain must accept.
func (c *chain) send(tx *tx76.Transaction) common.Hash {
	c.t.Helper()
	require.NoError(c.t, c.offer(tx))
	return tx.Hash()
}

// absent checks that no block includes a transaction.
func (c *chain) absent(hash common.Hash) {
	c.t.Helper()
	_, err := c.eth.TransactionReceipt(c.t.Context(), hash)
	require.ErrorIs(c.t, err, ethereum.NotFound)
}

// result is a receipt with its parsed logs.
type result struct {
	*types.Receipt
	use       *tempo.NonceIncremented // nil for the protocol nonce
	transfers []tempo.Transfer        // excluding the fee
	memos     []tx76.MemoTransfer
	fee       *tempo.Transfer // nil if nothing was paid
}

// result returns the receipt of an included transaction. It checks the invariants of every receipt: the indexes of the
// transaction and its logs, and a fee that matches gas and price.
func (c *chain) result(hash common.Hash) result {
	c.t.Helper()
	receipt, err := c.eth.TransactionReceipt(c.t.Context(), hash)
	require.NoError(c.t, err, "receipt of %s", hash)
	require.EqualValues(c.t, tx76.Type, receipt.Type)
	require.Equal(c.t, hash, receipt.TxHash)
	require.Equal(c.t, common.Address{}, receipt.ContractAddress)
	block, err := c.node.HeaderByNumber(c.t.Context(), receipt.BlockNumber.Uint64())
	require.NoError(c.t, err)
	require.Equal(c.t, block.Hash, receipt.BlockHash)
	require.Equal(c.t, types.CreateBloom(receipt), receipt.Bloom)

	r := result{Receipt: receipt}
	for i, log := range receipt.Logs {
		require.Equal(c.t, []any{hash, receipt.TransactionIndex, block.Hash, block.Number, block.Time, false},
			[]any{log.TxHash, log.TxIndex, log.BlockHash, log.BlockNumber, log.BlockTimestamp, log.Removed})
		require.Equal(c.t, receipt.Logs[0].Index+uint(i), log.Index)
		if use, ok := tempo.ParseNonceIncremented(log); ok {
			require.Zero(c.t, i, "the nonce is used before anything else")
			r.use = &use
		} else if t, ok := tempo.ParseTransfer(log); ok && t.To == tempo.FeeManager && i == len(receipt.Logs)-1 {
			r.fee = &t
		} else if ok {
			r.transfers = append(r.transfers, t)
		} else if m, ok := tempo.ParseTransferWithMemo(log); ok {
			require.Equal(c.t, tempo.Transfer{Token: m.Token, From: m.From, To: m.To, Amount: m.Amount},
				r.transfers[len(r.transfers)-1], "the plain log comes first")
			r.memos = append(r.memos, m)
		} else {
			require.Fail(c.t, "unknown log", "%+v", log)
		}
	}
	want := feeOf(receipt)
	if want.IsZero() {
		require.Nil(c.t, r.fee)
	} else {
		require.NotNil(c.t, r.fee, "fee of %s", want)
		require.Equal(c.t, *want, r.fee.Amount)
	}
	return r
}

// feeOf returns a receipt's fee from its gas and price, in token units, rounded up.
func feeOf(receipt *types.Receipt) *uint256.Int {
	const scale = 1_000_000_000_000
	fee := new(big.Int).Mul(new(big.Int).SetUint64(receipt.GasUsed), receipt.EffectiveGasPrice)
	fee.Add(fee, big.NewInt(scale-1)).Div(fee, big.NewInt(scale))
	return uint256.MustFromBig(fee)
}

// requireStatus checks the status of an included transaction.
func (c *chain) requireStatus(hash common.Hash, status uint64) result {
	c.t.Helper()
	r := c.result(hash)
	require.Equal(c.t, status, r.Status, "status of %s", hash)
	return r
}

// plainTransfer returns a transfer of pathUSD.
func plainTransfer(from, to person, amount *uint256.Int) tempo.Transfer {
	return tempo.Transfer{Token: tempo.PathUSD, From: from.address, To: to.address, Amount: *amount}
}

// memoTransfer returns a transfer of pathUSD with a memo.
func memoTransfer(from, to person, amount *uint256.Int, memo byte) tx76.MemoTransfer {
	return tx76.MemoTransfer{Token: tempo.PathUSD, From: from.address, To: to.address, Amount: *amount, Memo: common.Hash{memo}}
}
