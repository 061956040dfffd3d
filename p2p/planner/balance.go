package planner

import (
	"context"
	"fmt"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Balance returns an account's money in an asset at the pinned block, inside and outside a vault. Every view of a balance
// is based on it.
func (p *Planner) Balance(ctx context.Context, owner, asset common.Address) (Funds, error) {
	funds, err := p.Funds(ctx, owner, asset)
	if err == nil && p.outside.chain != nil {
		funds.Outside, err = p.outside.at(ctx, funds.Block, holding{owner, asset})
	}
	return funds, err
}

// Funds is like [Planner.Balance], but does not read the amount outside a vault.
func (p *Planner) Funds(ctx context.Context, owner, asset common.Address) (funds Funds, err error) {
	defer p.Expect(owner, Order{Asset: asset})()
	err = p.Do(ctx, func(t *Turn) (err error) {
		funds, err = t.Funds(ctx, owner, asset)
		return err
	})
	return funds, err
}

// maxOutside limits the balances that are cached for one block.
const maxOutside = 4_096

type holding struct{ owner, asset common.Address }

// outsideBalances reads balances outside the vault, and caches those of one block. It is safe for concurrent use.
type outsideBalances struct {
	chain replica.BalanceReader // nil without a vault, or if Config.Chain cannot read them

	mu     sync.Mutex
	block  fastpay.Block
	cached map[holding]uint256.Int
}

func (o *outsideBalances) at(ctx context.Context, block fastpay.Block, h holding) (*uint256.Int, error) {
	o.mu.Lock()
	balance, ok := o.cached[h]
	ok = ok && o.block == block
	o.mu.Unlock()
	if ok {
		return &balance, nil
	}
	balance, err := o.chain.BalanceAt(ctx, block.Number, block.Hash, h.asset, h.owner)
	if err != nil {
		return nil, fmt.Errorf("%w: reading the balance outside the vault at block %d: %w", fastpay.TemporaryUnavailable, block.Number, err)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.cached == nil || o.block != block || len(o.cached) == maxOutside {
		o.block, o.cached = block, make(map[holding]uint256.Int)
	}
	o.cached[h] = balance
	return &balance, nil
}
