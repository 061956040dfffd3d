package client

import (
	"context"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

// Balance is an account's money in one asset: the fields of [fastpay.Funds], and the finalized Block at which they were
// read.
type Balance = planner.Funds

// Balance returns the balance of any account, as `allegro balance` and the HTTP APIs show it. It first fetches the
// account's payments from the validators.
func (c *Client) Balance(ctx context.Context, owner, asset common.Address) (_ Balance, err error) {
	ctx, finish := c.untilClosed(ctx)
	defer finish(&err)
	if err := c.replica.FetchAccount(ctx, c.node, owner); err != nil && ctx.Err() == nil {
		logger.Debugw("fetching an account's payments failed", "error", err)
	}
	if err := c.prepareFunds(ctx, owner, asset); err != nil {
		return Balance{}, err
	}
	return c.planner.Balance(ctx, owner, asset)
}

// Funds is like [Client.Balance], but uses only the payments that this client holds, and does not read the amount
// outside a vault. The result is complete for the client's own accounts.
func (c *Client) Funds(ctx context.Context, owner, asset common.Address) (_ fastpay.Funds, _ fastpay.Block, err error) {
	ctx, finish := c.untilClosed(ctx)
	defer finish(&err)
	if err := c.prepareFunds(ctx, owner, asset); err != nil {
		return fastpay.Funds{}, fastpay.Block{}, err
	}
	funds, err := c.planner.Funds(ctx, owner, asset)
	return funds.Funds, funds.Block, err
}

// prepareFunds fetches the data that an account's funds depend on. Only the end of ctx is an error: without the data, the
// funds are still correct for the block that they name.
func (c *Client) prepareFunds(ctx context.Context, owner, asset common.Address) error {
	if err := c.planner.CompleteCredits(ctx, c.node, owner, asset); err != nil && ctx.Err() == nil {
		logger.Debugw("fetching the dependencies of incoming payments failed", "error", err)
	}
	if err := c.awaitChainBriefly(ctx); err != nil && ctx.Err() == nil {
		logger.Debugw("waiting for the node's finalized block failed", "error", err)
	}
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("reading funds: %w", err)
	}
	return nil
}

// awaitChain waits until the client's funds reflect the block that its chain node now reports as final, and thus every
// deposit or exit that has returned.
func (c *Client) awaitChain(ctx context.Context) error {
	own := &c.cfg.SelfSettlement
	if own.Chain == nil || own.Network == nil {
		return nil
	}
	final, err := own.Chain.Header(ctx, tempo.Tag(own.Network.Chain.Finality))
	if err != nil {
		return err
	}
	return c.planner.AwaitBlock(ctx, final.Number)
}

// chainPatience is how long a call waits for the node's finalized block before it uses an older one.
const chainPatience = 2 * time.Second

func (c *Client) awaitChainBriefly(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, chainPatience)
	defer cancel()
	return c.awaitChain(ctx)
}
