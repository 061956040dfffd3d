package vault

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// finalTimeout limits the wait for the block of an executed transaction to become final.
	finalTimeout = 2 * time.Minute
	// finalPoll is the pause between two requests for the finalized block.
	finalPoll = 200 * time.Millisecond
)

// Await waits for the outcome of a deposit that [Config.RecordDeposit] has recorded, and returns the errors of
// [tempo.Chain.Await] or an [*UnreadError].
func (c *Client) Await(ctx context.Context, sent tempo.Pending) error {
	if err := c.cfg.Chain.Await(ctx, sent); err != nil {
		return err
	}
	return c.awaitFinal(ctx, sent.Hash)
}

// awaitFinal waits until the block of an executed transaction is final. The error is an [*UnreadError].
func (c *Client) awaitFinal(ctx context.Context, tx common.Hash) error {
	ctx, cancel := context.WithTimeout(ctx, finalTimeout)
	defer cancel()
	// Until a block is final, the transaction can move to another one, so its receipt is read again afterwards.
	for final := uint64(0); ; {
		receipts, err := c.cfg.Chain.Receipts(ctx, []common.Hash{tx})
		switch {
		case err != nil:
		case !receipts[0].Success:
			err = fmt.Errorf("its block was replaced: %w", tempo.ErrUnavailable)
		case receipts[0].BlockNumber <= final:
			return nil
		default:
			final = receipts[0].BlockNumber
			err = c.cfg.AwaitFinal(ctx, final)
		}
		if err != nil {
			return &UnreadError{tx, err}
		}
	}
}

// pollFinal returns the default of [Config.AwaitFinal].
func pollFinal(chain *tempo.Chain, finality netfile.Finality) func(context.Context, uint64) error {
	return func(ctx context.Context, block uint64) error {
		for {
			final, err := chain.Header(ctx, tempo.Tag(cmp.Or(finality, netfile.Finalized)))
			if err != nil || final.Number >= block {
				return err
			}
			if err := wake.Sleep(ctx, finalPoll); err != nil {
				return fmt.Errorf("block %d is not final yet: %w", block, err)
			}
		}
	}
}
