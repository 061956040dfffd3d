package tempo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"
)

// Nodes have no codes for why they refuse a transaction. The texts are those of
// reth, which Tempo's node is made of, of anvil and of geth.
var (
	// checkNonceTexts say that a transaction, or another one in its place, is
	// already there.
	checkNonceTexts = []string{
		"already imported",
		"already known",
		"known transaction",
		"nonce too low",
		"replacement", // "replacement transaction underpriced": beside one for the same nonce
		"replace existing",
	}
	// outbidTexts say that a transaction offers too little and was not taken. One
	// that others push out of a full pool at once is answered as if that were full.
	outbidTexts = []string{
		"underpriced",
		"pool is full",
		"less than block base fee",
		"priority fee below minimum",
	}
)

// Send submits a signed transaction of type 0x76 to the node's pool and
// returns its hash, which is that of raw, also beside an error.
//
// A nil error is no promise: nodes drop transactions without a word. Besides
// [ErrUnreachable] and [ErrBadAnswer], after which the transaction may be in
// the pool, the errors are [ErrCheckNonce], [ErrOutbid] and [ErrRefused].
func (c *Chain) Send(ctx context.Context, raw []byte) (common.Hash, error) {
	hashes, errs := c.SendAll(ctx, [][]byte{raw})
	return hashes[0], errs[0]
}

// SendAll is [Chain.Send] for many transactions, which reach the node in their order and in
// as few requests as it allows. It returns a hash and an error for each of them. Once the
// node gives no answer, the rest is not sent.
func (c *Chain) SendAll(ctx context.Context, raws [][]byte) ([]common.Hash, []error) {
	hashes, got := make([]common.Hash, len(raws)), make([]common.Hash, len(raws))
	queries := make([]query, len(raws))
	for i, raw := range raws {
		hashes[i] = crypto.Keccak256Hash(raw)
		queries[i] = query{"eth_sendRawTransaction", []any{hexutil.Bytes(raw)}, &got[i]}
	}
	errs := c.batchEach(ctx, queries)
	for i, err := range errs {
		if answer, ok := errors.AsType[*nodeError](err); ok && answer.kind() != ErrUnreachable {
			errs[i] = fmt.Errorf("transaction %s: %w: node says %q", hashes[i], classifyRejection(answer), answer.message)
		} else if err == nil && got[i] != hashes[i] {
			errs[i] = fmt.Errorf("submitted transaction %s but the node returned hash %s: %w", hashes[i], got[i], ErrBadAnswer)
		}
	}
	return hashes, errs
}

// refusal returns the sentinel for what a node answers to a transaction.
func classifyRejection(answer *nodeError) error {
	text := strings.ToLower(answer.message)
	says := func(known string) bool { return strings.Contains(text, known) }
	switch {
	case slices.ContainsFunc(checkNonceTexts, says):
		return ErrCheckNonce
	case slices.ContainsFunc(outbidTexts, says):
		return ErrOutbid
	}
	return ErrRefused
}
