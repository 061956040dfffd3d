package vault

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"errors"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// payer returns the account as a fee payer with the usual tip and without its key.
func (c *Client) payer() tempo.Payer {
	return tempo.Payer{FeeToken: c.feeToken, MaxFee: c.cfg.Rules.MaxFee()}
}

// tippedFee returns the cost of gas at a base fee with the usual tip.
func tippedFee(gas, baseFee uint64) *uint256.Int {
	return tempo.Fee(gas, new(uint256.Int).AddUint64(uint256.NewInt(baseFee), tempo.UsualTip))
}

// key returns the account's key, provided that the node serves the network's chain.
func (c *Client) key(ctx context.Context) (*ecdsa.PrivateKey, error) {
	id, err := c.cfg.Chain.ChainID(ctx)
	if err != nil {
		return nil, err
	}
	if id != c.cfg.Rules.ChainID() {
		return nil, &WrongChainError{Node: id, Network: c.cfg.Rules.ChainID()}
	}
	key, err := c.cfg.Key()
	return key, cmp.Or(err, ctx.Err()) // the call may have been canceled at a password prompt
}

// transact executes calls as the account and returns when a block includes them.
func (c *Client) transact(ctx context.Context, payer tempo.Payer, gas uint64, calls ...tx76.Call) (common.Hash, error) {
	return c.transactWith(ctx, payer, gas, func(payer tempo.Payer) (common.Hash, error) {
		return c.cfg.Chain.Transact(ctx, payer, gas, calls...)
	})
}

// transactWith calls send with the account's key and with prices at which the account can pay for gas. Unlocking the key may
// wait for a password, so send should choose the transaction's expiry itself.
func (c *Client) transactWith(ctx context.Context, payer tempo.Payer, gas uint64, send func(tempo.Payer) (common.Hash, error)) (common.Hash, error) {
	balance, err := c.Outside(ctx, c.feeToken, c.cfg.Account)
	if err != nil {
		return common.Hash{}, err
	}
	baseFee, err := c.cfg.Chain.BaseFee(ctx)
	if err != nil {
		return common.Hash{}, err
	}
	// The chain requires a balance for the maximum price, so that price is lowered to what the balance covers. If the
	// balance does not cover the base fee, the error names the fee at the usual tip.
	limit := &balance
	if balance.Lt(tempo.Fee(gas, uint256.NewInt(baseFee))) {
		limit = tippedFee(gas, baseFee)
	}
	payer = payer.Within(gas, limit)
	return c.spend(ctx, payer.Fee(gas), &balance, func(key *ecdsa.PrivateKey) (common.Hash, error) {
		payer.Key = key
		return send(payer)
	})
}

// spend calls send if the budget and the balance cover its maximum fee, and charges the actual fee to the budget.
func (c *Client) spend(ctx context.Context, fee, balance *uint256.Int, send func(*ecdsa.PrivateKey) (common.Hash, error)) (common.Hash, error) {
	budget := c.cfg.Budget
	if budget != nil {
		if remaining := budget.Remaining(); fee.Gt(&remaining) {
			return common.Hash{}, &BudgetError{Fee: *fee, Remaining: remaining}
		}
	}
	if balance.Lt(fee) {
		return common.Hash{}, &FeeError{Account: c.cfg.Account, Token: c.feeToken, Balance: *balance, Fee: *fee}
	}
	key, err := c.key(ctx)
	if err != nil {
		return common.Hash{}, err
	}
	if budget == nil {
		return send(key)
	}
	commit, err := budget.Reserve(*fee)
	if err != nil {
		return common.Hash{}, err
	}
	hash, err := send(key)
	var paid uint256.Int
	switch {
	case errors.Is(err, tempo.ErrNotIncluded), errors.Is(err, tempo.ErrRefused):
	case err == nil, errors.Is(err, tempo.ErrReverted):
		var unread error
		if paid, unread = c.cfg.Chain.FeePaid(ctx, hash); unread != nil {
			c.notify("the fee of transaction %s is counted at its maximum: %v", hash, unread)
			paid = *fee
		}
	default:
		return hash, err // the transaction may still execute
	}
	return hash, errors.Join(err, commit(paid))
}
