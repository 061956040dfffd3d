//go:build e2e

package devchain_test

import (
	"math/big"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ethereum/go-ethereum"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
)

// These tests cover the requests of ordinary wallets. Package conformance compares the basics with other chains.

// eip1559 signs a call as an EIP-1559 transaction.
func eip1559(from account, nonce, gas uint64, tip int64, to *common.Address, input []byte) *types.Transaction {
	return types.MustSignNewTx(from.key, types.LatestSignerForChainID(big.NewInt(31337)), &types.DynamicFeeTx{
		Nonce: nonce, Gas: gas, GasTipCap: big.NewInt(tip), GasFeeCap: big.NewInt(2 * devchain.MaxBaseFee), To: to, Data: input,
	})
}

// payBob submits a transfer of $1 from Alice with her next pending nonce.
func (c *chain) payBob(tip int64) *types.Transaction {
	c.t.Helper()
	nonce, err := c.client.PendingNonceAt(c.t.Context(), c.alice.address)
	require.NoError(c.t, err)
	tx := eip1559(c.alice, nonce, 400_000, tip, &tempo.PathUSD, pay(c.bob, usd(1)).Input)
	require.NoError(c.t, c.client.SendTransaction(c.t.Context(), tx))
	return tx
}

func TestWalletSendsSeveralTransactionsForOneBlock(t *testing.T) {
	for _, fork := range devchain.Forks() {
		c := start(t, func(cfg *devchain.Config) { cfg.Fork = fork })
		sent := []*types.Transaction{c.payBob(0), c.payBob(0), c.payBob(0)}
		shown, pending, err := c.client.TransactionByHash(t.Context(), sent[2].Hash())
		require.NoError(t, err)
		require.Equal(t, []any{sent[2].Hash(), true}, []any{shown.Hash(), pending})
		latest, err := c.client.NonceAt(t.Context(), c.alice.address, nil)
		require.NoError(t, err)
		require.Zero(t, latest)
		c.mine()
		c.holds(c.bob, usd(8))
	}
}

func TestEthereumTransactionsOutlastARestart(t *testing.T) {
	c := start(t, today, storedIn(t.TempDir()))
	tx := c.payBob(1)
	block := c.mine()
	c = c.restart(today)
	require.Equal(t, block, c.receipt(tx.Hash()).BlockHash)
	c.holds(c.bob, usd(6))
}

func TestRefusedEthereumTransactions(t *testing.T) {
	c := start(t)
	signer := types.LatestSignerForChainID(big.NewInt(31337))
	for want, tx := range map[string]*types.Transaction{
		"fee token balance":   eip1559(c.carol, 0, 400_000, 0, &tempo.PathUSD, pay(c.bob, usd(1)).Input),
		"EIP-155":             types.MustSignNewTx(c.alice.key, types.HomesteadSigner{}, &types.LegacyTx{Gas: 400_000, To: &tempo.PathUSD}),
		"no blobs":            types.MustSignNewTx(c.alice.key, signer, &types.BlobTx{}),
		"authorization lists": types.MustSignNewTx(c.alice.key, signer, &types.SetCodeTx{}),
		"too large":           types.MustSignNewTx(c.alice.key, signer, &types.DynamicFeeTx{GasFeeCap: new(big.Int).Lsh(common.Big1, 300)}),
		"signature":           types.NewTx(&types.DynamicFeeTx{ChainID: big.NewInt(31337)}),
	} {
		require.ErrorContains(t, c.client.SendTransaction(t.Context(), tx), want)
	}
}

func TestEstimateGas(t *testing.T) {
	c := start(t)
	toBob, toCarol := hexutil.Bytes(pay(c.bob, usd(1)).Input), hexutil.Bytes(pay(c.carol, usd(1)).Input)
	type request = map[string]any
	estimate := func(r request) (gas hexutil.Uint64, err error) {
		r["from"] = c.alice.address
		err = c.rpc.Call(&gas, "eth_estimateGas", r)
		return gas, err
	}
	viemCall := request{"to": tempo.PathUSD, "value": "0x", "data": toBob}
	for want, r := range map[hexutil.Uint64]request{
		302_570: {"to": tempo.PathUSD, "data": toBob},
		52_570:  {"to": tempo.PathUSD, "input": toBob, "nonce": "0x1"},
		549_770: {"to": tempo.PathUSD, "data": toCarol},
		57_770:  {"calls": []any{viemCall}, "nonceKey": "0x7", "nonce": "0x1"},
		89_140:  {"calls": []any{viemCall, viemCall}, "nonce": "0x1", "keyType": "webAuthn"},
		65_570:  {"calls": []any{viemCall}, "nonceKey": common.MaxHash},
	} {
		gas, err := estimate(r)
		require.NoError(t, err, "%v", r)
		require.Equal(t, want, gas, "%v", r)
	}
	for want, r := range map[string]request{
		"exceeds allowance (60000)": {"to": tempo.PathUSD, "data": toBob, "gas": "0xea60"},
		"native value":              {"to": c.bob.address, "value": "0x1"},
		"keychain":                  {"calls": []any{viemCall}, "keyId": c.bob.address},
		"unknown keyType":           {"calls": []any{viemCall}, "keyType": "rsa"},
	} {
		_, err := estimate(r)
		require.ErrorContains(t, err, want)
	}
	c.holds(c.bob, usd(5))
}

// A contract that requires more gas than it uses gets a sufficient estimate.
func TestEstimateCoversGasThatIsNotUsed(t *testing.T) {
	c := start(t, today)
	code := common.FromHex("0x620186a05a11600b575ffd5b00") // reverts unless 100,000 gas is left
	gas, err := c.client.EstimateGas(t.Context(), ethereum.CallMsg{From: c.alice.address, Data: code})
	require.NoError(t, err)
	tx := eip1559(c.alice, 0, gas, 0, nil, code)
	require.NoError(t, c.client.SendTransaction(t.Context(), tx))
	c.mine()
	c.status(tx.Hash(), types.ReceiptStatusSuccessful)
	require.InEpsilon(t, c.receipt(tx.Hash()).GasUsed+100_000, gas, 0.02)
}

func TestFeeHistory(t *testing.T) {
	c := start(t, today)
	c.mine()
	c.payBob(30) // uses most of the block's gas, because it is Alice's first
	c.payBob(10)
	last := c.headerOf(c.mine())
	next, err := c.client.SuggestGasPrice(t.Context())
	require.NoError(t, err)

	history, err := c.client.FeeHistory(t.Context(), 2, nil, []float64{0, 10, 50, 100})
	require.NoError(t, err)
	require.EqualValues(t, 1, history.OldestBlock.Int64())
	require.Equal(t, []*big.Int{c.header(1).BaseFee, last.BaseFee, next}, history.BaseFee)
	require.Equal(t, []float64{0, float64(last.GasUsed) / float64(last.GasLimit)}, history.GasUsedRatio)
	var tips []int64
	for _, block := range history.Reward {
		for _, tip := range block {
			tips = append(tips, tip.Int64())
		}
	}
	require.Equal(t, []int64{0, 0, 0, 0, 10, 10, 30, 30}, tips)

	history, err = c.client.FeeHistory(t.Context(), 1<<40, nil, nil)
	require.NoError(t, err)
	require.Len(t, history.GasUsedRatio, 3)
	_, err = c.client.FeeHistory(t.Context(), 1, nil, []float64{50, 10})
	require.ErrorContains(t, err, "percentiles")
	_, err = c.client.FeeHistory(t.Context(), 1, big.NewInt(9), nil)
	require.ErrorContains(t, err, "beyond head")
}

func TestSendAndWaitForTheReceipt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t)
		send := func(nonce uint64, args ...any) (receipt *types.Receipt, err error) {
			raw, err := eip1559(c.alice, nonce, 400_000, 0, &tempo.PathUSD, pay(c.bob, usd(1)).Input).MarshalBinary()
			require.NoError(t, err)
			err = c.rpc.Call(&receipt, "eth_sendRawTransactionSync", append([]any{hexutil.Bytes(raw)}, args...)...)
			return receipt, err
		}
		mined := make(chan common.Hash, 1)
		time.AfterFunc(5*time.Second, func() { mined <- c.mine() })
		receipt, err := send(0)
		require.NoError(t, err)
		require.Equal(t, <-mined, receipt.BlockHash)

		_, err = send(1, 2_000)
		var coded rpc.Error
		require.ErrorAs(t, err, &coded)
		require.Equal(t, 4, coded.ErrorCode())
		require.ErrorContains(t, err, "within 2s")
	})
}
