package tempo

import (
	"context"
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// NonceAt returns the next position of a 2D nonce at the block with that number
// and hash. Errors are those of [Chain.Account].
func (c *Chain) NonceAt(ctx context.Context, number uint64, hash common.Hash, owner common.Address, nonceKey uint256.Int) (uint64, error) {
	nonces, err := c.NoncesAt(ctx, number, hash, []tx76.Lane{{Owner: owner, NonceKey: nonceKey}})
	if err != nil {
		return 0, err
	}
	return nonces[0], nil
}

// NoncesAt is [Chain.NonceAt] for many lanes, in as few exchanges as the node allows. With
// an error nothing is known about any.
func (c *Chain) NoncesAt(ctx context.Context, number uint64, hash common.Hash, lanes []tx76.Lane) ([]uint64, error) {
	holdings, err := c.HoldingsAt(ctx, number, hash, lanes)
	if err != nil {
		return nil, err
	}
	nonces := make([]uint64, len(lanes))
	for i, h := range holdings {
		nonces[i] = h.Nonce
	}
	return nonces, nil
}

// HoldingsAt is [Chain.NoncesAt] with all else that a vault tells in the same answer. Of a lane outside it has the nonce alone.
func (c *Chain) HoldingsAt(ctx context.Context, number uint64, hash common.Hash, lanes []tx76.Lane) ([]tx76.Holding, error) {
	words := make([]hexutil.Bytes, len(lanes))
	queries := make([]query, len(lanes))
	for i, lane := range lanes {
		queries[i] = c.source.holdingQuery(Header{Number: number, Hash: hash}, lane, &words[i])
	}
	if err := c.batch(ctx, queries); err != nil {
		return nil, fmt.Errorf("reading nonces of %d lanes at block %d: %w", len(lanes), number, err)
	}
	holdings := make([]tx76.Holding, len(lanes))
	for i, lane := range lanes {
		var err error
		if holdings[i], err = c.source.decodeHolding(lane, words[i]); err != nil {
			return nil, fmt.Errorf("nonce of %s: %w", lane.Owner, err)
		}
	}
	return holdings, nil
}

// BalanceAt returns what owner holds of token, in token units, at the block with that
// number and hash. Errors are those of [Chain.Account].
func (c *Chain) BalanceAt(ctx context.Context, number uint64, hash common.Hash, token, owner common.Address) (uint256.Int, error) {
	var word hexutil.Bytes
	if err := c.call(ctx, balanceQuery(Header{Number: number, Hash: hash}, token, owner, &word)); err != nil {
		return uint256.Int{}, fmt.Errorf("reading balance of %s in token %s at block %d: %w", owner, token, number, err)
	}
	balance, err := DecodeUint256(word)
	if err != nil {
		return uint256.Int{}, fmt.Errorf("balance of %s in token %s: %w: %v", owner, token, ErrBadAnswer, err)
	}
	return balance, nil
}

// OutcomeAt returns what used a position that is used at the block with that
// number and hash. Errors are those of [Chain.Account].
func (c *Chain) OutcomeAt(ctx context.Context, number uint64, hash common.Hash, owner common.Address, nonceKey uint256.Int, nonce uint64) (*tx76.Outcome, error) {
	outcomes, errs := c.OutcomesAt(ctx, number, hash, []tx76.Slot{{Lane: tx76.Lane{Owner: owner, NonceKey: nonceKey}, Nonce: nonce}})
	return outcomes[0], errs[0]
}

// OutcomesAt is [Chain.OutcomeAt] for many positions, whose blocks are searched for
// together. It returns an outcome and an error for each of them, one of which is nil.
func (c *Chain) OutcomesAt(ctx context.Context, number uint64, hash common.Hash, slots []tx76.Slot) ([]*tx76.Outcome, []error) {
	finalized := c.finalized.Load()
	outcomes, errs := c.outcomesAt(ctx, Header{Number: number, Hash: hash}, slots)
	c.describeEachRevert(ctx, outcomes, errs, finalized)
	for i, slot := range slots {
		if errs[i] != nil {
			errs[i] = fmt.Errorf("reading the outcome at position %d of %s: %w", slot.Nonce, slot.Owner, errs[i])
		}
	}
	return outcomes, errs
}

// AccountAt is [Chain.Account] at the block with that number and hash, for packages
// that do not know this one.
func (c *Chain) AccountAt(ctx context.Context, number uint64, hash common.Hash, token, owner common.Address, nonceKey uint256.Int) (balance uint256.Int, nonce uint64, last *tx76.Outcome, err error) {
	a, err := c.Account(ctx, Header{Number: number, Hash: hash}, token, owner, nonceKey)
	return a.Balance, a.Nonce, a.Last, err
}

// AccountsAt is [Chain.Accounts] at the block with that number and hash, for packages
// that do not know this one.
func (c *Chain) AccountsAt(ctx context.Context, number uint64, hash common.Hash, token common.Address, lanes []tx76.Lane) (balances []uint256.Int, nonces []uint64, last []*tx76.Outcome, errs []error) {
	accounts, errs := c.Accounts(ctx, Header{Number: number, Hash: hash}, token, lanes)
	for _, a := range accounts {
		balances, nonces, last = append(balances, a.Balance), append(nonces, a.Nonce), append(last, a.Last)
	}
	return balances, nonces, last, errs
}

// RefusalAt is [Chain.CanTransfer] at the block with that number and hash: refusal is
// the token's, err says nothing about the transfer.
func (c *Chain) RefusalAt(ctx context.Context, number uint64, hash common.Hash, token, from, to common.Address) (refusal, err error) {
	err = c.CanTransfer(ctx, Header{Number: number, Hash: hash}, token, from, to, common.Hash{})
	if errors.Is(err, ErrPolicy) {
		return err, nil
	}
	return nil, err
}
