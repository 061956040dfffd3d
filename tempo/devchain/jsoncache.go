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

// cachedBlocks is the number of recent blocks whose JSON is cached.
const cachedBlocks = 4

// jsonChunks is JSON in several slices, so that cached parts are not copied for each reader. The slices must not be
// modified.
type jsonChunks [][]byte

var jsonNull = jsonChunks{[]byte("null")}

// MarshalJSON implements [json.Marshaler].
func (t jsonChunks) MarshalJSON() ([]byte, error) { return slices.Concat(t...), nil }

// jsonCache holds the JSON of a recent block. Every peer reads the same recent blocks, so each is encoded only once.
type jsonCache struct {
	mu      sync.Mutex // guards the fields below
	enabled bool       // false once the block is no longer recent
	header  []byte     // the block with the hashes of its transactions
	logs    []byte     // each followed by a comma
	ends    []int      // end offset of each log in logs
}

// reset empties the cache, and enables or disables it.
func (t *jsonCache) reset(enabled bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.enabled, t.header, t.logs, t.ends = enabled, nil, nil, nil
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

// logsOf returns the JSON of the block's logs and the end offset of each, or nil if the cache is disabled.
func (t *jsonCache) logsOf(b *block) ([]byte, []int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.enabled || t.logs != nil {
		return t.logs, t.ends
	}
	const logSize = 720 // enough for the JSON of a log with four topics and one word of data
	logs := 0
	for _, tx := range b.txs {
		logs += len(tx.receipt.Logs)
	}
	t.logs, t.ends = make([]byte, 0, logs*logSize), make([]int, 0, logs)
	for _, tx := range b.txs {
		for _, l := range tx.receipt.Logs {
			t.logs = append(appendLog(t.logs, l), ',')
			t.ends = append(t.ends, len(t.logs))
		}
	}
	return t.logs, t.ends
}

// appendLogs appends the block's matching logs, each followed by a comma, and returns their number.
func (t jsonChunks) appendLogs(b *block, f *logFilter) (_ jsonChunks, found int) {
	if !f.mayMatch(b.header.Bloom) {
		return t, 0
	}
	cached, ends := b.cache.logsOf(b)
	if cached == nil {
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
	index, begin, from := 0, 0, -1 // the log's index, its offset, and the offset at which the current run of matches began
	for _, tx := range b.txs {
		for _, log := range tx.receipt.Logs {
			switch matches := f.matches(log); {
			case matches && from < 0:
				from = begin
			case !matches && from >= 0:
				t, from = append(t, cached[from:begin]), -1
			}
			if from >= 0 {
				found++
			}
			begin = ends[index]
			index++
		}
	}
	if from >= 0 {
		t = append(t, cached[from:])
	}
	return t, found
}

// appendLog appends the same JSON as go-ethereum's encoder of logs, but without allocating.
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

// appendReceipt appends a transaction's receipt: Ethereum's fields, the fee payer and the fee token.
func appendReceipt(text []byte, b *block, tx *includedTx) []byte {
	r := tx.receipt
	text = wire.AppendQuantity(append(text, `{"type":`...), uint64(r.Type))
	text = wire.AppendQuantity(append(text, `,"status":`...), r.Status)
	text = wire.AppendQuantity(append(text, `,"cumulativeGasUsed":`...), r.CumulativeGasUsed)
	text = wire.AppendHex(append(text, `,"logsBloom":`...), r.Bloom[:])
	text = append(text, `,"logs":[`...)
	if cached, ends := b.cache.logsOf(b); cached != nil && len(r.Logs) > 0 {
		first, begin := int(r.Logs[0].Index), 0
		if first > 0 {
			begin = ends[first-1]
		}
		text = append(text, cached[begin:ends[first+len(r.Logs)-1]-1]...) // without the last comma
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
