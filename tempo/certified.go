package tempo

import (
	"context"
	"encoding/json"
	"errors"
)

// Certified reports whether a node of a public Tempo chain verifies the consensus certificates of a block before it
// reports the block as final. A node that runs with --follow.nocertify, or follows in a release before 1.9.1, trusts
// its upstream node. Such a node lacks the consensus RPC methods, which is how Certified detects it.
func (c *Chain) Certified(ctx context.Context) (bool, error) {
	var state json.RawMessage
	err := c.call(ctx, query{"consensus_getLatest", nil, &state})
	switch {
	case errors.Is(err, errUnsupported):
		return false, nil
	case errors.Is(err, ErrUnreachable) || ctx.Err() != nil:
		return false, err
	}
	return true, nil // any other response shows that the method exists
}
