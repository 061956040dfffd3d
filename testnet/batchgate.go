package testnet

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

// maxBatchWait bounds how long a scene holds back settlement batches. A batch stays valid slightly longer.
const maxBatchWait = 20 * time.Second

// batchGate holds back the validators' settlement batches until the first payer has sent its attempts, so that the
// attempts come first even on a busy machine. Blocks continue, because otherwise the verdict on QCs and blocks would be
// meaningless. The zero value is open.
type batchGate struct {
	opened atomic.Pointer[<-chan struct{}]
}

// shut holds back batches until open is called, ctx ends or [maxBatchWait] has passed.
func (g *batchGate) shut(ctx context.Context) (open func()) {
	ctx, open = context.WithTimeout(ctx, maxBatchWait)
	g.opened.Store(new(ctx.Done()))
	return open
}

// gatedChain is a validator's node behind a gate.
type gatedChain struct {
	*tempo.Chain
	gate *batchGate
}

// Send submits a transaction once the gate is open.
func (c gatedChain) Send(ctx context.Context, raw []byte) (common.Hash, error) {
	if opened := c.gate.opened.Load(); opened != nil {
		select {
		case <-*opened:
		case <-ctx.Done():
			return common.Hash{}, ctx.Err()
		}
	}
	return c.Chain.Send(ctx, raw)
}
