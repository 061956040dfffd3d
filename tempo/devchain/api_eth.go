package devchain

import (
	"errors"
	"fmt"
	"strings"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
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

// GasPrice returns the base fee of the next block.
func (a *ethAPI) GasPrice() hexutil.Uint64 {
	return hexutil.Uint64(a.chain.cfg.baseFee(a.chain.head().header))
}

// MaxPriorityFeePerGas returns 0, as Tempo does while blocks have room.
func (a *ethAPI) MaxPriorityFeePerGas() hexutil.Uint64 { return 0 }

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
func (a *ethAPI) GetTransactionByHash(hash common.Hash) *transactionJSON {
	b, tx, s := a.chain.find(hash)
	if s == nil {
		return nil
	}
	out := newTransactionJSON(s)
	if tx != nil {
		out.include(b, tx)
	}
	return out
}

// SendRawTransaction adds a signed transaction to the pool, or to the sub-block lane of this endpoint's validator, and
// returns its hash. This does not guarantee inclusion. Before T12, a transaction with the wrong nonce is silently
// dropped when the next block is built; from T12 on, a transaction that is outbid is.
func (a *ethAPI) SendRawTransaction(raw hexutil.Bytes) (common.Hash, error) {
	hashes, errs := a.chain.submit([][]byte{raw}, a.server.lane)
	return hashes[0], withCode(codeRejected, errs[0])
}

// placeholderBalance is the native balance that Tempo reports for every account, although it has no native currency. It
// is 4242…42 in decimal, so that wallets assume they can pay for gas.
var placeholderBalance = hexutil.U256(*uint256.MustFromDecimal(strings.Repeat("42", 38)))

// GetBalance returns a placeholder for every account, as Tempo does.
func (a *ethAPI) GetBalance(common.Address, *rpc.BlockNumberOrHash) hexutil.U256 {
	return placeholderBalance
}

// GetTransactionCount returns the protocol nonce of an account.
func (a *ethAPI) GetTransactionCount(account common.Address, ref *rpc.BlockNumberOrHash) (hexutil.Uint64, error) {
	w, err := a.chain.stateAt(ref)
	if err != nil {
		return 0, err
	}
	return hexutil.Uint64(w.protocolNonce(account)), w.err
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

// callJSON is the call object of eth_call. Fees and gas limits are ignored.
type callJSON struct {
	From  *common.Address `json:"from"`
	To    *common.Address `json:"to"`
	Value *hexutil.Big    `json:"value"`
	Data  hexutil.Bytes   `json:"data"`
	Input hexutil.Bytes   `json:"input"`
}

// callGas is the gas limit of a call that is not charged.
const callGas = 1 << 62

// Call runs a call on the state after a block and returns its result, without changing state. A revert is an error with
// code 3 and the revert data.
func (a *ethAPI) Call(args callJSON, ref *rpc.BlockNumberOrHash) (hexutil.Bytes, error) {
	input := args.Input
	if input == nil {
		input = args.Data
	}
	switch {
	case args.To == nil:
		return nil, withCode(codeInvalidParams, unsupported("contract creation"))
	case args.Value != nil && args.Value.ToInt().Sign() != 0:
		return nil, withCode(codeInvalidParams, errors.New("native value transfer not allowed in Tempo mode"))
	}
	b, w, err := a.chain.blockAndState(ref)
	if err != nil {
		return nil, err
	}
	f := frame{world: w, gas: &gasMeter{limit: callGas}, fork: a.chain.cfg.Fork, chainID: a.chain.cfg.ChainID, header: b.header}
	if args.From != nil {
		f.caller = *args.From
	}
	result, err := f.call(*args.To, input)
	if w.err != nil {
		return nil, withCode(codeNotFound, w.err)
	}
	return result, err
}
