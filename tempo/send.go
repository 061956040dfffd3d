package tempo

import (
	"context"
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"
)

// Nodes have no error codes for rejected transactions, so the client matches their messages. The texts are those of
// reth, on which Tempo's node is based, of anvil and of geth.
var (
	// checkNonceTexts mean that the node already has the transaction, or another one with its nonce.
	checkNonceTexts = []string{
		"already imported",
		"already known",
		"known transaction",
		"nonce too low",
		"replacement", // "replacement transaction underpriced": another one has the same nonce
		"replace existing",
	}
	// outbidTexts mean that the transaction was rejected for its price. A transaction that is immediately evicted from
	// a full pool gets the "pool is full" message.
	outbidTexts = []string{
		"underpriced",
		"pool is full",
		"less than block base fee",
		"priority fee below minimum",
	}
)

// Send submits a signed 0x76 transaction to the node's pool. It returns the hash of raw, even with an error.
//
// A nil error does not guarantee inclusion, because nodes drop transactions silently. After [ErrUnreachable] and
// [ErrBadAnswer] the transaction may be in the pool. The other errors are [ErrCheckNonce], [ErrOutbid] and
// [ErrRefused].
func (c *Chain) Send(ctx context.Context, raw []byte) (common.Hash, error) {
	hashes, errs := c.SendAll(ctx, [][]byte{raw})
	return hashes[0], errs[0]
}

// SendAll is like [Chain.Send] for many transactions, which it sends in order and in as few requests as the node
// allows. It returns a hash and an error for each. Once the node is unreachable, the remaining transactions are not
// sent.
func (c *Chain) SendAll(ctx context.Context, raws [][]byte) ([]common.Hash, []error) {
	hashes, got := make([]common.Hash, len(raws)), make([]common.Hash, len(raws))
	queries := make([]query, len(raws))
	for i, raw := range raws {
		hashes[i] = crypto.Keccak256Hash(raw)
		queries[i] = query{"eth_sendRawTransaction", []any{hexutil.Bytes(raw)}, &got[i]}
	}
	errs := c.batchEach(ctx, queries)
	for i, err := range errs {
		if nodeErr, ok := errors.AsType[*nodeError](err); ok && nodeErr.kind() != ErrUnreachable {
			errs[i] = fmt.Errorf("transaction %s: %w: node says %q", hashes[i], classifyRejection(nodeErr), nodeErr.message)
		} else if err == nil && got[i] != hashes[i] {
			errs[i] = fmt.Errorf("submitted transaction %s but the node returned hash %s: %w", hashes[i], got[i], ErrBadAnswer)
		}
	}
	return hashes, errs
}

// classifyRejection returns the sentinel error for a node's rejection of a transaction.
func classifyRejection(nodeErr *nodeError) error {
	switch {
	case nodeErr.mentions(checkNonceTexts...):
		return ErrCheckNonce
	case nodeErr.mentions(outbidTexts...):
		return ErrOutbid
	}
	return ErrRefused
}
