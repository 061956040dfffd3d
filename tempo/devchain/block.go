package devchain

import (
	"bytes"
	"fmt"
	"math/big"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/state"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/ethereum/go-ethereum/trie"
)

// blockGasLimit is Tempo's block gas limit. It bounds the number of payments in a block.
const blockGasLimit = 500_000_000

// block is a block with its executed transactions. A sealed block is immutable, except for its JSON cache, and is read
// without locks.
type block struct {
	header         *types.Header
	hash           common.Hash
	txs            []*includedTx
	sharedGasLimit uint64 // gas reserved for sub-blocks

	cache jsonCache
}

// includedTx is an executed transaction of a block.
type includedTx struct {
	*signedTx
	receipt  *types.Receipt
	feeToken common.Address
}

func (b *block) number() uint64 { return b.header.Number.Uint64() }

// weight returns the number of transactions that the block counts as; see [Config.RetainTransactions].
func (b *block) weight() (n int) {
	for _, tx := range b.txs {
		size := len(tx.raw)
		for _, l := range tx.receipt.Logs {
			size += len(l.Topics)*common.HashLength + len(l.Data)
		}
		n += max(1, size>>10)
	}
	return n
}

// newHeader returns the header of the block after parent, or of block 0 if parent is nil. The caller must set its time,
// number, parent hash and roots.
func newHeader(cfg Config, parent *types.Header) *types.Header {
	// The extra data gives different hashes to chains that differ only in id or hardfork.
	extra := fmt.Appendf(nil, "allegro devchain %d", cfg.ChainID)
	if cfg.Fork != T4 {
		extra = fmt.Appendf(extra, " %s", cfg.Fork)
	}
	return &types.Header{
		UncleHash:  types.EmptyUncleHash,
		Difficulty: new(big.Int),
		Number:     new(big.Int),
		GasLimit:   blockGasLimit,
		BaseFee:    new(big.Int).SetUint64(cfg.baseFee(parent)),
		Extra:      extra,
	}
}

// seal commits the state, sets the header's roots, bloom filter and gas, and stores the block hash in the receipts and
// logs.
func seal(cfg Config, db state.Database, header *types.Header, w *world, txs []*includedTx) (*block, error) {
	root, err := w.commit(db, header.Number.Uint64())
	if err != nil {
		return nil, fmt.Errorf("devchain: committing the state of block %s: %w", header.Number, err)
	}
	header.Root = root
	header.TxHash = types.DeriveSha(transactionList(txs), trie.NewStackTrie(nil))
	header.ReceiptHash = types.DeriveSha(receiptList(txs), trie.NewStackTrie(nil))
	for _, tx := range txs {
		header.GasUsed += tx.receipt.GasUsed
		for i, bits := range tx.receipt.Bloom {
			header.Bloom[i] |= bits
		}
	}
	b := &block{header: header, hash: header.Hash(), txs: txs, sharedGasLimit: cfg.Fork.sharedGasLimit()}
	for _, tx := range txs {
		tx.receipt.BlockHash = b.hash
		for _, l := range tx.receipt.Logs {
			l.BlockHash = b.hash
		}
	}
	return b, nil
}

// transactionList and receiptList provide the encodings for a block's tries. go-ethereum's own lists do not support
// type 0x76.
type (
	transactionList []*includedTx
	receiptList     []*includedTx
)

// Len implements [types.DerivableList].
func (l transactionList) Len() int { return len(l) }

// EncodeIndex implements [types.DerivableList]: it writes the wire form of transaction i.
func (l transactionList) EncodeIndex(i int, w *bytes.Buffer) { w.Write(l[i].raw) }

// Len implements [types.DerivableList].
func (l receiptList) Len() int { return len(l) }

// EncodeIndex implements [types.DerivableList]. It writes the consensus form of receipt i: the type byte unless it is a
// legacy transaction's, then the list of status, cumulative gas, bloom and logs.
func (l receiptList) EncodeIndex(i int, w *bytes.Buffer) {
	r := l[i].receipt
	if r.Type != types.LegacyTxType {
		w.WriteByte(r.Type)
	}
	buffer := rlp.NewEncoderBuffer(w)
	list := buffer.List()
	buffer.WriteUint64(r.Status)
	buffer.WriteUint64(r.CumulativeGasUsed)
	buffer.WriteBytes(r.Bloom[:])
	logs := buffer.List()
	for _, log := range r.Logs {
		item := buffer.List()
		buffer.WriteBytes(log.Address[:])
		topics := buffer.List()
		for _, topic := range log.Topics {
			buffer.WriteBytes(topic[:])
		}
		buffer.ListEnd(topics)
		buffer.WriteBytes(log.Data)
		buffer.ListEnd(item)
	}
	buffer.ListEnd(logs)
	buffer.ListEnd(list)
	_ = buffer.Flush() // writing to a bytes.Buffer cannot fail
}
