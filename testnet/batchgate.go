package testnet

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

// maxListWait bounds how long a scene keeps lists from the chain. A list is valid for a little longer.
const maxListWait = 20 * time.Second

// listGate keeps the validators' lists from the chain until the first payer has made its attempts, so that these come first
// on a busy machine too. Blocks go on: a verdict on QCs and blocks would say nothing if those waited. The zero value is open.
type listGate struct {
	opened atomic.Pointer[<-chan struct{}]
}

// shut makes lists wait until open is called, ctx ends or [maxListWait] has passed.
func (g *listGate) shut(ctx context.Context) (open func()) {
	ctx, open = context.WithTimeout(ctx, maxListWait)
	g.opened.Store(new(ctx.Done()))
	return open
}

// gatedChain is a validator's node behind a gate.
type gatedChain struct {
	*tempo.Chain
	gate *listGate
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
