package devchain

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/common/math"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/holiman/uint256"
)

// ethAPI implements the eth namespace. Each exported method is a JSON-RPC method: GetLogs serves eth_getLogs.
type ethAPI struct {
	chain  *Chain
	server *server
}

// ChainId returns the chain id. The JSON-RPC method name dictates the spelling.
func (a *ethAPI) ChainId() hexutil.Uint64 { return hexutil.Uint64(a.chain.cfg.ChainID) }

// BlockNumber returns the number of the latest block.
func (a *ethAPI) BlockNumber() hexutil.Uint64 { return hexutil.Uint64(a.chain.head().number()) }

// Syncing always returns false.
func (a *ethAPI) Syncing() bool { return false }

// Accounts returns an empty list, because the chain holds no keys.
func (a *ethAPI) Accounts() []common.Address { return []common.Address{} }

// GasPrice returns the base fee of the next block.
func (a *ethAPI) GasPrice() hexutil.Uint64 {
	return hexutil.Uint64(a.chain.cfg.baseFee(a.chain.head().header))
}

// MaxPriorityFeePerGas returns 0, as Tempo does while blocks have room.
func (a *ethAPI) MaxPriorityFeePerGas() hexutil.Uint64 { return 0 }

// Limits of eth_feeHistory, as on a real node.
const (
	maxFeeHistory  = 1_024
	maxPercentiles = 100
)

// feeHistoryJSON is the result of eth_feeHistory.
type feeHistoryJSON struct {
	OldestBlock  hexutil.Uint64   `json:"oldestBlock"`
	BaseFee      []hexutil.Uint64 `json:"baseFeePerGas,omitempty"` // also of the block after the newest
	GasUsedRatio []float64        `json:"gasUsedRatio"`
	Reward       [][]hexutil.U256 `json:"reward,omitempty"`
}

// FeeHistory returns the fees of up to count retained blocks that end at newest, with the tips at the given percentiles
// of each block's gas.
func (a *ethAPI) FeeHistory(count math.HexOrDecimal64, newest rpc.BlockNumber, percentiles *[]float64) (*feeHistoryJSON, error) {
	var wanted []float64
	if percentiles != nil {
		wanted = *percentiles
	}
	if len(wanted) > maxPercentiles || !slices.IsSorted(wanted) || len(wanted) > 0 && (wanted[0] < 0 || wanted[len(wanted)-1] > 100) {
		return nil, withCode(codeInvalidParams, fmt.Errorf("percentiles must be at most %d ascending numbers from 0 to 100", maxPercentiles))
	}
	last, err := a.chain.byNumber(newest)
	if err != nil {
		return nil, err
	}
	if last == nil {
		return nil, withCode(codeInvalidParams, errors.New("request beyond head block"))
	}
	var blocks []*block
	for b := last; b != nil && len(blocks) < int(min(count, maxFeeHistory)); b = a.chain.blockByHash(b.header.ParentHash) {
		blocks = append(blocks, b)
	}
	out := &feeHistoryJSON{GasUsedRatio: []float64{}}
	if len(blocks) == 0 {
		return out, nil
	}
	slices.Reverse(blocks)
	out.OldestBlock = hexutil.Uint64(blocks[0].number())
	for _, b := range blocks {
		out.BaseFee = append(out.BaseFee, hexutil.Uint64(b.header.BaseFee.Uint64()))
		out.GasUsedRatio = append(out.GasUsedRatio, float64(b.header.GasUsed)/float64(b.header.GasLimit))
		if len(wanted) > 0 {
			out.Reward = append(out.Reward, b.tips(wanted))
		}
	}
	out.BaseFee = append(out.BaseFee, hexutil.Uint64(a.chain.cfg.baseFee(last.header)))
	return out, nil
}

// GetBlockByNumber returns a block, or null if it does not exist yet.
func (a *ethAPI) GetBlockByNumber(number rpc.BlockNumber, full bool) (any, error) {
	if !full {
		return a.blockByNumber(number)
	}
	b, err := a.chain.byNumber(number)
	if err != nil || b == nil {
		return nil, err
	}
	return newBlockJSON(b, full), nil
}

// blockByNumber returns a block with the hashes of its transactions.
func (a *ethAPI) blockByNumber(number rpc.BlockNumber) (jsonChunks, error) {
	b, err := a.chain.byNumber(number)
	if err != nil || b == nil {
		return jsonNull, err
	}
	return b.cache.headerOf(b)
}

// GetBlockByHash returns a block, or null if there is none with that hash.
func (a *ethAPI) GetBlockByHash(hash common.Hash, full bool) *blockJSON {
	if b := a.chain.blockByHash(hash); b != nil {
		return newBlockJSON(b, full)
	}
	return nil
}

// GetHeaderByNumber returns a block's header, or null if it does not exist yet.
func (a *ethAPI) GetHeaderByNumber(number rpc.BlockNumber) (jsonChunks, error) {
	b, err := a.chain.byNumber(number)
	if err != nil || b == nil {
		return jsonNull, err
	}
	written, err := json.Marshal(newHeaderJSON(b))
	return jsonChunks{written}, err
}

// GetHeaderByHash returns a block's header, or null if there is none with that hash.
func (a *ethAPI) GetHeaderByHash(hash common.Hash) *headerJSON {
	if b := a.chain.blockByHash(hash); b != nil {
		return new(newHeaderJSON(b))
	}
	return nil
}

// GetBlockTransactionCountByNumber returns how many transactions a block has, or
// null.
func (a *ethAPI) GetBlockTransactionCountByNumber(number rpc.BlockNumber) (*hexutil.Uint, error) {
	b, err := a.chain.byNumber(number)
	return transactionCount(b), err
}

// GetBlockTransactionCountByHash returns how many transactions a block has, or
// null.
func (a *ethAPI) GetBlockTransactionCountByHash(hash common.Hash) *hexutil.Uint {
	return transactionCount(a.chain.blockByHash(hash))
}

func transactionCount(b *block) *hexutil.Uint {
	if b == nil {
		return nil
	}
	n := hexutil.Uint(len(b.txs))
	return &n
}

// GetBlockReceipts returns the receipts of a block in order, or null.
func (a *ethAPI) GetBlockReceipts(ref rpc.BlockNumberOrHash) (jsonChunks, error) {
	b, err := a.chain.resolve(&ref)
	if err != nil || b == nil || a.chain.pruned(b) {
		return jsonNull, err
	}
	receipts := []byte{'['}
	for i, tx := range b.txs {
		if i > 0 {
			receipts = append(receipts, ',')
		}
		receipts = appendReceipt(receipts, b, tx)
	}
	return jsonChunks{append(receipts, ']')}, nil
}

// GetTransactionReceipt returns the receipt of an included transaction, or
// null.
func (a *ethAPI) GetTransactionReceipt(hash common.Hash) jsonChunks {
	if b, tx, _ := a.chain.find(hash); tx != nil && !a.chain.pruned(b) {
		return jsonChunks{appendReceipt(nil, b, tx)}
	}
	return jsonNull
}

// GetTransactionByHash returns an included or pending transaction, or null.
func (a *ethAPI) GetTransactionByHash(hash common.Hash) any {
	b, tx, s := a.chain.find(hash)
	if s == nil {
		return nil
	}
	return newTransactionJSON(b, tx, s)
}

// SendRawTransaction adds a signed transaction to the pool, or to the sub-block lane of this endpoint's validator, and
// returns its hash. This does not guarantee inclusion. Before T12, a transaction with the wrong nonce is silently
// dropped when the next block is built; from T12 on, a transaction that is outbid is.
func (a *ethAPI) SendRawTransaction(raw hexutil.Bytes) (common.Hash, error) {
	hashes, errs := a.chain.submit([][]byte{raw}, a.server.lane)
	return hashes[0], withCode(codeRejected, errs[0])
}

// maxSyncWait is the longest time that eth_sendRawTransactionSync waits, as on a real node.
const maxSyncWait = 30 * time.Second

// SendRawTransactionSync is like SendRawTransaction, but waits for the receipt and returns it (EIP-7966).
func (a *ethAPI) SendRawTransactionSync(ctx context.Context, raw hexutil.Bytes, millis *math.HexOrDecimal64) (jsonChunks, error) {
	hash, err := a.SendRawTransaction(raw)
	if err != nil {
		return nil, err
	}
	wait := maxSyncWait
	if millis != nil && *millis > 0 && uint64(*millis) < uint64(wait.Milliseconds()) {
		wait = time.Duration(*millis) * time.Millisecond
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	err = a.chain.feed.subscribe(func(blocks <-chan *block) {
		defer cancel()
		for open := true; open && !a.chain.includes(hash); {
			select {
			case _, open = <-blocks:
			case <-ctx.Done():
				return
			}
		}
	}, cancel)
	if err != nil {
		return nil, withCode(codeLimit, fmt.Errorf("transaction %s was added to the pool, but cannot be awaited: %w", hash, err))
	}
	<-ctx.Done()
	if !a.chain.includes(hash) {
		return nil, withCode(codeTimeout, fmt.Errorf("transaction %s was added to the pool, but not included within %s", hash, wait))
	}
	return a.GetTransactionReceipt(hash), nil
}

// placeholderBalance is the native balance that Tempo reports for every account, although it has no native currency. It
// is 4242…42 in decimal, so that wallets assume they can pay for gas.
var placeholderBalance = hexutil.U256(*uint256.MustFromDecimal(strings.Repeat("42", 38)))

// GetBalance returns a placeholder for every account, as Tempo does.
func (a *ethAPI) GetBalance(common.Address, *rpc.BlockNumberOrHash) hexutil.U256 {
	return placeholderBalance
}

// GetTransactionCount returns the protocol nonce of an account. With the tag pending it counts the account's pending
// transactions too, so that a wallet can send several for one block.
func (a *ethAPI) GetTransactionCount(account common.Address, ref *rpc.BlockNumberOrHash) (hexutil.Uint64, error) {
	var pending map[uint64]bool
	if ref != nil && ref.BlockNumber != nil && *ref.BlockNumber == rpc.PendingBlockNumber {
		pending = a.chain.pendingNonces(account) // before the state, so that a new block cannot hide a transaction from both
	}
	w, err := a.chain.stateAt(ref)
	if err != nil {
		return 0, err
	}
	nonce := w.protocolNonce(account)
	for pending[nonce] {
		nonce++
	}
	return hexutil.Uint64(nonce), w.err
}

// GetCode returns the code of an account. The code of a precompile is 0xef.
func (a *ethAPI) GetCode(account common.Address, ref *rpc.BlockNumberOrHash) (hexutil.Bytes, error) {
	w, err := a.chain.stateAt(ref)
	if err != nil {
		return nil, err
	}
	return w.code(account), w.err
}

// GetStorageAt returns one storage slot.
func (a *ethAPI) GetStorageAt(account common.Address, slot slotNumber, ref *rpc.BlockNumberOrHash) (common.Hash, error) {
	w, err := a.chain.stateAt(ref)
	if err != nil {
		return common.Hash{}, err
	}
	return w.cells[w.cell(location{account, common.Hash(slot)})].value, w.err
}

// slotNumber is a storage slot in JSON. Clients write it in hex, with or without leading zeros.
type slotNumber common.Hash

// UnmarshalText implements [encoding.TextUnmarshaler].
func (s *slotNumber) UnmarshalText(text []byte) error {
	digits, ok := strings.CutPrefix(string(text), "0x")
	if !ok || len(digits) == 0 || len(digits) > 64 {
		return fmt.Errorf("storage slot %q is not 0x and 1 to 64 hex digits", text)
	}
	if len(digits)%2 == 1 {
		digits = "0" + digits
	}
	b, err := hexutil.Decode("0x" + digits)
	if err != nil {
		return fmt.Errorf("storage slot %q: %w", text, err)
	}
	*s = slotNumber(common.BytesToHash(b))
	return nil
}
