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

// NonceAt returns the next nonce of a 2D nonce key at the block with the given number and hash. It returns the same
// errors as [Chain.Account].
func (c *Chain) NonceAt(ctx context.Context, number uint64, hash common.Hash, owner common.Address, nonceKey uint256.Int) (uint64, error) {
	nonces, err := c.NoncesAt(ctx, number, hash, []tx76.Lane{{Owner: owner, NonceKey: nonceKey}})
	if err != nil {
		return 0, err
	}
	return nonces[0], nil
}

// NoncesAt is like [Chain.NonceAt] for many lanes, in as few requests as the node allows. It returns no nonces if any
// read fails.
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

// HoldingsAt is like [Chain.NoncesAt], but for a vault lane it also returns the balance and exit status, which the same
// call provides. For other lanes only Nonce is set.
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

// BalanceAt returns the balance of owner in token, in token units, at the block with the given number and hash. It
// returns the same errors as [Chain.Account].
func (c *Chain) BalanceAt(ctx context.Context, number uint64, hash common.Hash, token, owner common.Address) (uint256.Int, error) {
	balances, err := c.BalancesAt(ctx, number, hash, token, []common.Address{owner})
	if err != nil {
		return uint256.Int{}, err
	}
	return balances[0], nil
}

// BalancesAt is like [Chain.BalanceAt] for many owners, in as few requests as the node allows. It returns no balances if
// any read fails.
func (c *Chain) BalancesAt(ctx context.Context, number uint64, hash common.Hash, token common.Address, owners []common.Address) ([]uint256.Int, error) {
	words := make([]hexutil.Bytes, len(owners))
	queries := make([]query, len(owners))
	for i, owner := range owners {
		queries[i] = balanceQuery(Header{Number: number, Hash: hash}, token, owner, &words[i])
	}
	errs := c.batchEach(ctx, queries)
	balances := make([]uint256.Int, len(owners))
	for i, owner := range owners {
		err := errs[i]
		if err != nil {
			return nil, fmt.Errorf("reading balance of %s in token %s at block %d: %w", owner, token, number, err)
		}
		if balances[i], err = DecodeUint256(words[i]); err != nil {
			return nil, fmt.Errorf("balance of %s in token %s: %w: %v", owner, token, ErrBadAnswer, err)
		}
	}
	return balances, nil
}

// OutcomeAt returns the outcome of the transaction that used a nonce. The nonce must have been used as of the block
// with the given number and hash. It returns the same errors as [Chain.Account].
func (c *Chain) OutcomeAt(ctx context.Context, number uint64, hash common.Hash, owner common.Address, nonceKey uint256.Int, nonce uint64) (*tx76.Outcome, error) {
	outcomes, errs := c.OutcomesAt(ctx, number, hash, []tx76.Slot{{Lane: tx76.Lane{Owner: owner, NonceKey: nonceKey}, Nonce: nonce}})
	return outcomes[0], errs[0]
}

// OutcomesAt is like [Chain.OutcomeAt] for many slots, which share one search. For each slot it returns either an
// outcome or an error.
func (c *Chain) OutcomesAt(ctx context.Context, number uint64, hash common.Hash, slots []tx76.Slot) ([]*tx76.Outcome, []error) {
	finalized := c.finalized.Load()
	outcomes, errs := c.FindOutcomes(ctx, Header{Number: number, Hash: hash}, slots)
	c.describeEachRevert(ctx, outcomes, errs, finalized)
	for i, slot := range slots {
		if errs[i] != nil {
			errs[i] = fmt.Errorf("reading the outcome at position %d of %s: %w", slot.Nonce, slot.Owner, errs[i])
		}
	}
	return outcomes, errs
}

// AccountAt is like [Chain.Account], with a signature that packages can use without importing this one.
func (c *Chain) AccountAt(ctx context.Context, number uint64, hash common.Hash, token, owner common.Address, nonceKey uint256.Int) (balance uint256.Int, nonce uint64, last *tx76.Outcome, err error) {
	a, err := c.Account(ctx, Header{Number: number, Hash: hash}, token, owner, nonceKey)
	return a.Balance, a.Nonce, a.Last, err
}

// AccountsAt is like [Chain.Accounts], with a signature that packages can use without importing this one.
func (c *Chain) AccountsAt(ctx context.Context, number uint64, hash common.Hash, token common.Address, lanes []tx76.Lane) (balances []uint256.Int, nonces []uint64, last []*tx76.Outcome, errs []error) {
	accounts, errs := c.Accounts(ctx, Header{Number: number, Hash: hash}, token, lanes)
	for _, a := range accounts {
		balances, nonces, last = append(balances, a.Balance), append(nonces, a.Nonce), append(last, a.Last)
	}
	return balances, nonces, last, errs
}

// RefusalAt is like [Chain.CanTransfer] at the block with the given number and hash, with two results: refusal is set
// if the transfer is forbidden, and err if the check failed.
func (c *Chain) RefusalAt(ctx context.Context, number uint64, hash common.Hash, token, from, to common.Address) (refusal, err error) {
	err = c.CanTransfer(ctx, Header{Number: number, Hash: hash}, token, from, to, common.Hash{})
	if errors.Is(err, ErrPolicy) {
		return err, nil
	}
	return nil, err
}
