package tempo

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// blockRef is a block parameter that selects a block by hash and requires it to be canonical (EIP-1898).
type blockRef struct {
	BlockHash        common.Hash `json:"blockHash"`
	RequireCanonical bool        `json:"requireCanonical"`
}

// callMsg is the transaction object of eth_call.
type callMsg struct {
	From *common.Address `json:"from,omitempty"`
	To   common.Address  `json:"to"`
	Data hexutil.Bytes   `json:"input"`
}

func pinnedTo(block Header) blockRef {
	return blockRef{BlockHash: block.Hash, RequireCanonical: true}
}

// callQuery calls a contract at block.
func callQuery(block Header, contract common.Address, input []byte, into *hexutil.Bytes) query {
	return query{"eth_call", []any{callMsg{To: contract, Data: input}, pinnedTo(block)}, into}
}

// atNumber returns the result of callQuery for the canonical block with a number instead.
func (q query) atNumber(number uint64) query {
	return query{q.method, []any{q.args[0], hexutil.Uint64(number)}, q.into}
}

// blockQuery reads a block without its transaction bodies. ref is a [Tag] or a [hexutil.Uint64].
func blockQuery(ref, into any) query {
	return query{"eth_getBlockByNumber", []any{ref, false}, into}
}

func receiptQuery(tx common.Hash, into any) query {
	return query{"eth_getTransactionReceipt", []any{tx}, into}
}

// codeQuery reads an account's code. ref is a [Tag], a [hexutil.Uint64] or the result of pinnedTo.
func codeQuery(account common.Address, ref any, into *hexutil.Bytes) query {
	return query{"eth_getCode", []any{account, ref}, into}
}

func balanceQuery(block Header, token, owner common.Address, into *hexutil.Bytes) query {
	return callQuery(block, token, EncodeBalanceOf(owner), into)
}

func nonceQuery(block Header, lane tx76.Lane, into *hexutil.Bytes) query {
	return callQuery(block, NoncePrecompile, EncodeGetNonce(lane.Owner, &lane.NonceKey), into)
}
