//go:build e2e

package devchain

import (
	"encoding/json"
	"math/big"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// appendLog produces the same JSON as go-ethereum.
func TestAppendLog(t *testing.T) {
	for _, l := range []*types.Log{
		{Topics: []common.Hash{}},
		{
			Address: common.Address{1, 0xab}, Topics: []common.Hash{{2}, {3}, {4}, {5}}, Data: []byte{0, 1, 2},
			BlockNumber: 1 << 63, TxHash: common.Hash{6}, TxIndex: 16, BlockHash: common.Hash{7}, BlockTimestamp: 9, Index: 255,
		},
	} {
		want, err := json.Marshal(l)
		if err != nil {
			t.Fatal(err)
		}
		if got := appendLog(nil, l); string(got) != string(want) {
			t.Errorf("%s\nwant %s", got, want)
		}
	}
}

// receiptJSON is the reference encoding of a receipt, through encoding/json.
type receiptJSON struct {
	Type              hexutil.Uint64  `json:"type"`
	Status            hexutil.Uint64  `json:"status"`
	CumulativeGasUsed hexutil.Uint64  `json:"cumulativeGasUsed"`
	Bloom             types.Bloom     `json:"logsBloom"`
	Logs              []*types.Log    `json:"logs"`
	TxHash            common.Hash     `json:"transactionHash"`
	GasUsed           hexutil.Uint64  `json:"gasUsed"`
	EffectiveGasPrice *hexutil.Big    `json:"effectiveGasPrice"`
	BlockHash         common.Hash     `json:"blockHash"`
	BlockNumber       *hexutil.Big    `json:"blockNumber"`
	TransactionIndex  hexutil.Uint    `json:"transactionIndex"`
	From              common.Address  `json:"from"`
	To                *common.Address `json:"to"` // of the first call
	ContractAddress   *common.Address `json:"contractAddress"`
	FeePayer          common.Address  `json:"feePayer"`
	FeeToken          common.Address  `json:"feeToken"`
}

func newReceiptJSON(tx *includedTx) *receiptJSON {
	r := tx.receipt
	return &receiptJSON{
		Type:              hexutil.Uint64(r.Type),
		Status:            hexutil.Uint64(r.Status),
		CumulativeGasUsed: hexutil.Uint64(r.CumulativeGasUsed),
		Bloom:             r.Bloom,
		Logs:              r.Logs,
		TxHash:            r.TxHash,
		GasUsed:           hexutil.Uint64(r.GasUsed),
		EffectiveGasPrice: (*hexutil.Big)(r.EffectiveGasPrice),
		BlockHash:         r.BlockHash,
		BlockNumber:       (*hexutil.Big)(r.BlockNumber),
		TransactionIndex:  hexutil.Uint(r.TransactionIndex),
		From:              tx.sender,
		To:                tx.tx.Calls[0].To,
		FeePayer:          tx.payer,
		FeeToken:          tx.feeToken,
	}
}

// appendReceipt produces the same JSON as encoding/json, with and without cached logs.
func TestAppendReceipt(t *testing.T) {
	b := &block{header: &types.Header{Number: big.NewInt(300)}, hash: common.Hash{7}}
	index := uint(0)
	for i := range 4 {
		tx := &includedTx{
			signedTx: &signedTx{tx: &tx76.Transaction{Calls: []tx76.Call{{To: &common.Address{byte(i)}}}}, sender: common.Address{1}, payer: common.Address{2}},
			feeToken: common.Address{3},
			receipt: &types.Receipt{
				Type: tx76.Type, Status: uint64(i % 2), CumulativeGasUsed: 1 << i, GasUsed: uint64(i), EffectiveGasPrice: big.NewInt(int64(1_000_000 * i)),
				BlockHash: b.hash, BlockNumber: b.header.Number, TxHash: common.Hash{9, byte(i)}, TransactionIndex: uint(i), Logs: []*types.Log{},
			},
		}
		for range i % 3 {
			tx.receipt.Logs = append(tx.receipt.Logs, &types.Log{Topics: []common.Hash{{byte(index)}}, Index: index})
			index++
		}
		b.txs = append(b.txs, tx)
	}
	for _, kept := range []bool{true, false} {
		b.cache.reset(kept)
		for _, tx := range b.txs {
			want, err := json.Marshal(newReceiptJSON(tx))
			if err != nil {
				t.Fatal(err)
			}
			if got := appendReceipt(nil, b, tx); string(got) != string(want) {
				t.Errorf("%s\nwant %s", got, want)
			}
		}
	}
}
