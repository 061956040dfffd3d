package devchain

import (
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/rpc"
)

// JSON-RPC error codes (EIP-1474 and EIP-7966).
const (
	codeTimeout       = 4
	codeInvalidParams = -32602
	codeNotFound      = -32001
	codeRejected      = -32003
	codeLimit         = -32005
)

// rpcError is an error with a JSON-RPC code.
type rpcError struct {
	code int
	err  error
}

// Error implements error.
func (e *rpcError) Error() string { return e.err.Error() }

// ErrorCode implements [rpc.Error].
func (e *rpcError) ErrorCode() int { return e.code }

// withCode attaches a JSON-RPC code to an error. It returns nil for nil.
func withCode(code int, err error) error {
	if err == nil {
		return nil
	}
	return &rpcError{code: code, err: err}
}

// latest is the default block parameter.
var latest = rpc.BlockNumberOrHashWithNumber(rpc.LatestBlockNumber)

// byNumber resolves a number or tag. It returns nil for a future block and an error for a pruned one. The pending block
// is the latest block.
func (c *Chain) byNumber(n rpc.BlockNumber) (*block, error) {
	switch n {
	case rpc.LatestBlockNumber, rpc.PendingBlockNumber:
		return c.head(), nil
	case rpc.FinalizedBlockNumber, rpc.SafeBlockNumber:
		return c.final(), nil
	case rpc.EarliestBlockNumber:
		n = 0
	}
	b, err := c.blockByNumber(uint64(n))
	return b, withCode(codeNotFound, err)
}

// resolve resolves a number, a tag or an EIP-1898 object; nil means latest. It returns nil for a future block or an
// unknown hash.
func (c *Chain) resolve(ref *rpc.BlockNumberOrHash) (*block, error) {
	if ref == nil {
		ref = &latest
	}
	if hash, ok := ref.Hash(); ok {
		return c.blockByHash(hash), nil
	}
	n, ok := ref.Number()
	if !ok {
		return nil, withCode(codeInvalidParams, errors.New("block is neither a number, a tag nor an object with blockHash"))
	}
	return c.byNumber(n)
}

// stateAt opens the state after a block. Unlike resolve, it returns an error if the block does not exist.
func (c *Chain) stateAt(ref *rpc.BlockNumberOrHash) (*world, error) {
	_, w, err := c.blockAndState(ref)
	return w, err
}

// blockAndState is like stateAt, but also returns the block.
func (c *Chain) blockAndState(ref *rpc.BlockNumberOrHash) (*block, *world, error) {
	b, err := c.resolve(ref)
	if err != nil {
		return nil, nil, err
	}
	if b == nil {
		return nil, nil, withCode(codeNotFound, fmt.Errorf("block %s not found: it does not exist or this chain no longer retains it", ref))
	}
	w, err := c.open(b)
	return b, w, withCode(codeNotFound, err)
}
