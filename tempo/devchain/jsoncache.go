package devchain

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/internal/wire"
)

// textBlocks is the number of the newest blocks that are kept as text.
const cachedBlocks = 4

// text is JSON in pieces, so that what several readers ask for is not copied for each.
// Nobody may change it.
type jsonChunks [][]byte

// none is what there is not.
var jsonNull = jsonChunks{[]byte("null")}

// MarshalJSON implements [json.Marshaler].
func (t jsonChunks) MarshalJSON() ([]byte, error) { return slices.Concat(t...), nil }

// blockText is the JSON of a block. Every peer reads that of the newest blocks, so it is
// written once for all.
type jsonCache struct {
	mu      sync.Mutex // guards what follows
	enabled bool       // it is kept for the next reader
	header  []byte     // the block with the hashes of its transactions
	logs    []byte     // each with a comma behind it
	ends    []int      // of each log in logs
}

// keep makes the text one that is kept, or drops it.
func (t *jsonCache) reset(yes bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.enabled, t.header, t.logs, t.ends = yes, nil, nil, nil
}

// headerOf returns the block with the hashes of its transactions.
func (t *jsonCache) headerOf(b *block) (jsonChunks, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.header != nil {
		return jsonChunks{t.header}, nil
	}
	written, err := json.Marshal(newBlockJSON(b, false))
	if t.enabled {
		t.header = written
	}
	return jsonChunks{written}, err
}

// logsOf returns the block's logs and where each ends; nothing if they are not kept.
func (t *jsonCache) logsOf(b *block) ([]byte, []int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.enabled || t.logs != nil {
		return t.logs, t.ends
	}
	const payment = 4 * 640 // bytes
	t.logs = make([]byte, 0, 16+payment*len(b.txs))
	for _, tx := range b.txs {
		for _, l := range tx.receipt.Logs {
			t.logs = append(appendLog(t.logs, l), ',')
			t.ends = append(t.ends, len(t.logs))
		}
	}
	return t.logs, t.ends
}

// appendLogs adds the logs of a block that pass the filter, each with a comma behind it, and
// counts them.
func (t jsonChunks) appendLogs(b *block, f *logFilter) (_ jsonChunks, found int) {
	if !f.mayMatch(b.header.Bloom) {
		return t, 0
	}
	kept, ends := b.cache.logsOf(b)
	if kept == nil {
		var written []byte
		for _, log := range f.in(b) {
			written = append(appendLog(written, log), ',')
			found++
		}
		if found > 0 {
			t = append(t, written)
		}
		return t, found
	}
	index, begin, from := 0, 0, -1 // of the log, of its text, and of the first of a piece
	for _, tx := range b.txs {
		for _, log := range tx.receipt.Logs {
			switch matches := f.matches(log); {
			case matches && from < 0:
				from = begin
			case !matches && from >= 0:
				t, from = append(t, kept[from:begin]), -1
			}
			if from >= 0 {
				found++
			}
			begin = ends[index]
			index++
		}
	}
	if from >= 0 {
		t = append(t, kept[from:])
	}
	return t, found
}

// appendLog writes a log as go-ethereum does.
func appendLog(text []byte, l *types.Log) []byte {
	text = wire.AppendHex(append(text, `{"address":`...), l.Address[:])
	text = append(text, `,"topics":[`...)
	for i, topic := range l.Topics {
		if i > 0 {
			text = append(text, ',')
		}
		text = wire.AppendHex(text, topic[:])
	}
	text = wire.AppendHex(append(text, `],"data":`...), l.Data)
	text = wire.AppendQuantity(append(text, `,"blockNumber":`...), l.BlockNumber)
	text = wire.AppendHex(append(text, `,"transactionHash":`...), l.TxHash[:])
	text = wire.AppendQuantity(append(text, `,"transactionIndex":`...), uint64(l.TxIndex))
	text = wire.AppendHex(append(text, `,"blockHash":`...), l.BlockHash[:])
	text = wire.AppendQuantity(append(text, `,"blockTimestamp":`...), l.BlockTimestamp)
	text = wire.AppendQuantity(append(text, `,"logIndex":`...), uint64(l.Index))
	return append(text, `,"removed":false}`...)
}

// appendReceipt writes the receipt of a transaction in a block: Ethereum's fields, and who
// paid the fee in what.
func appendReceipt(text []byte, b *block, tx *includedTx) []byte {
	r := tx.receipt
	text = wire.AppendQuantity(append(text, `{"type":`...), uint64(r.Type))
	text = wire.AppendQuantity(append(text, `,"status":`...), r.Status)
	text = wire.AppendQuantity(append(text, `,"cumulativeGasUsed":`...), r.CumulativeGasUsed)
	text = wire.AppendHex(append(text, `,"logsBloom":`...), r.Bloom[:])
	text = append(text, `,"logs":[`...)
	if kept, ends := b.cache.logsOf(b); kept != nil && len(r.Logs) > 0 {
		first, begin := int(r.Logs[0].Index), 0
		if first > 0 {
			begin = ends[first-1]
		}
		text = append(text, kept[begin:ends[first+len(r.Logs)-1]-1]...) // without the last comma
	} else {
		for i, l := range r.Logs {
			if i > 0 {
				text = append(text, ',')
			}
			text = appendLog(text, l)
		}
	}
	text = wire.AppendHex(append(text, `],"transactionHash":`...), r.TxHash[:])
	text = wire.AppendQuantity(append(text, `,"gasUsed":`...), r.GasUsed)
	text = fmt.Appendf(text, `,"effectiveGasPrice":"%#x"`, r.EffectiveGasPrice)
	text = wire.AppendHex(append(text, `,"blockHash":`...), b.hash[:])
	text = wire.AppendQuantity(append(text, `,"blockNumber":`...), b.number())
	text = wire.AppendQuantity(append(text, `,"transactionIndex":`...), uint64(r.TransactionIndex))
	text = wire.AppendHex(append(text, `,"from":`...), tx.sender[:])
	text = appendAddress(append(text, `,"to":`...), tx.tx.Calls[0].To)
	var created *common.Address
	if r.ContractAddress != (common.Address{}) {
		created = &r.ContractAddress
	}
	text = appendAddress(append(text, `,"contractAddress":`...), created)
	text = wire.AppendHex(append(text, `,"feePayer":`...), tx.payer[:])
	text = wire.AppendHex(append(text, `,"feeToken":`...), tx.feeToken[:])
	return append(text, '}')
}

// appendAddress appends an address or null.
func appendAddress(text []byte, a *common.Address) []byte {
	if a == nil {
		return append(text, "null"...)
	}
	return wire.AppendHex(text, a[:])
}
