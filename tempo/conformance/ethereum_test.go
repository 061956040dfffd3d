//go:build e2e

package conformance_test

import (
	"math/big"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/ethclient"
	"github.com/ethereum/go-ethereum/trie"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
)

// signEthereum signs one of Ethereum's own transaction types. For those, anvil differs from Tempo in requiring a native
// balance, so the sender gets one there.
func (c *chain) signEthereum(data types.TxData, from person) *types.Transaction {
	c.t.Helper()
	if strings.HasPrefix(c.name, "anvil") {
		c.do(nil, "anvil_setBalance", from.address, "0xffffffffffffffff")
	}
	tx, err := types.SignNewTx(from.key, types.LatestSignerForChainID(new(big.Int).SetUint64(c.id)), data)
	require.NoError(c.t, err)
	return tx
}

// A wallet that knows only Ethereum can transfer tokens. It pays the fee in the token that it transfers.
func TestEthereumTransactions(t *testing.T) {
	everywhere(t, func(t *testing.T, c *chain) {
		ctx, price := t.Context(), maxFee.ToBig()
		input := payment(c.carol, dollars(1), 7).Input
		for _, build := range []func(nonce, gas uint64) types.TxData{
			func(nonce, gas uint64) types.TxData {
				return &types.DynamicFeeTx{Nonce: nonce, Gas: gas, GasFeeCap: price, GasTipCap: tip.ToBig(), To: &tempo.PathUSD, Data: input}
			},
			func(nonce, gas uint64) types.TxData {
				return &types.AccessListTx{Nonce: nonce, Gas: gas, GasPrice: price, To: &tempo.PathUSD, Data: input}
			},
			func(nonce, gas uint64) types.TxData {
				return &types.LegacyTx{Nonce: nonce, Gas: gas, GasPrice: price, To: &tempo.PathUSD, Data: input}
			},
		} {
			nonce, err := c.eth.PendingNonceAt(ctx, c.alice.address)
			require.NoError(t, err)
			gas, err := c.eth.EstimateGas(ctx, ethereum.CallMsg{From: c.alice.address, To: &tempo.PathUSD, Data: input})
			require.NoError(t, err)
			tx := c.signEthereum(build(nonce, gas), c.alice)
			require.NoError(t, c.eth.SendTransaction(ctx, tx))
			c.mine()

			receipt, err := c.eth.TransactionReceipt(ctx, tx.Hash())
			require.NoError(t, err)
			require.Equal(t, []any{tx.Type(), types.ReceiptStatusSuccessful}, []any{receipt.Type, receipt.Status})
			require.Len(t, receipt.Logs, 3)
			memo, _ := tempo.ParseTransferWithMemo(receipt.Logs[1])
			require.Equal(t, memoTransfer(c.alice, c.carol, dollars(1), 7), memo)
			fee, _ := tempo.ParseTransfer(receipt.Logs[2])
			require.Equal(t, plainTransfer(c.alice, person{address: tempo.FeeManager}, feeOf(receipt)), fee)

			shown, pending, err := c.eth.TransactionByHash(ctx, tx.Hash())
			require.NoError(t, err)
			require.Equal(t, []any{tx.Hash(), false}, []any{shown.Hash(), pending})
			if !c.live { // Tempo adds system transactions
				block, err := c.eth.BlockByNumber(ctx, receipt.BlockNumber)
				require.NoError(t, err)
				require.Equal(t, block.TxHash(), types.DeriveSha(block.Transactions(), trie.NewStackTrie(nil)))
				require.Equal(t, block.ReceiptHash(), types.DeriveSha(types.Receipts{receipt}, trie.NewStackTrie(nil)))
			}
		}
		c.has(c.carol, dollars(3))
	})
}

func TestEthereumTransactionsAreValidated(t *testing.T) {
	everywhere(t, func(t *testing.T, c *chain) {
		plain := types.DynamicFeeTx{Gas: 1_000_000, GasFeeCap: maxFee.ToBig(), To: &tempo.PathUSD, Data: transfer(c.carol, dollars(1)).Input}
		foreign, err := types.SignNewTx(c.alice.key, types.LatestSignerForChainID(common.Big1), &plain)
		require.NoError(t, err)
		require.Error(t, c.eth.SendTransaction(t.Context(), foreign), "another chain")

		plain.Value = common.Big1
		require.Error(t, c.eth.SendTransaction(t.Context(), c.signEthereum(&plain, c.alice)), "native value")
	})
}

// The estimate of a call that reverts is an error with the revert data, from which a wallet shows the reason.
func TestEstimateOfARevert(t *testing.T) {
	everywhere(t, func(t *testing.T, c *chain) {
		_, err := c.eth.EstimateGas(t.Context(), ethereum.CallMsg{From: c.alice.address, To: &tempo.PathUSD, Data: transfer(c.carol, dollars(1_000)).Input})
		data, reverted := ethclient.RevertErrorData(err)
		require.True(t, reverted, "%v", err)
		require.Equal(t, tempo.SelectorInsufficientBalance[:], data[:4])
	})
}
