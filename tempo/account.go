package tempo

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Account is the state of one lane at one block: the owner's balance in one token and its nonce for one nonce key.
type Account struct {
	Balance uint256.Int // in token units
	Nonce   uint64      // the next nonce to be used
	Exiting bool        // the owner has requested an exit from the vault

	// Last is the outcome at Nonce-1, or nil if Nonce is 0. It lacks the cause of a revert, which [Chain.OutcomeAt]
	// adds.
	Last *tx76.Outcome
}

// Account reads the lane of owner for token at block. Balance and nonce are read in one request, pinned to the block's
// hash. The last outcome is cached, so the logs are searched for it only once.
//
// It returns [ErrUnavailable] if block is not canonical, if the node has pruned its state, or if the chain was
// reorganised during the read.
func (c *Chain) Account(ctx context.Context, block Header, token, owner common.Address, nonceKey uint256.Int) (Account, error) {
	accounts, errs := c.Accounts(ctx, block, token, []tx76.Lane{{Owner: owner, NonceKey: nonceKey}})
	return accounts[0], errs[0]
}

// Accounts is like [Chain.Account] for many lanes, in as few requests as the node allows. It returns an account and an
// error for each lane. An account with an error is the zero value.
func (c *Chain) Accounts(ctx context.Context, block Header, token common.Address, lanes []tx76.Lane) ([]Account, []error) {
	return c.readAccounts(ctx, block, token, lanes, c.FindOutcomes)
}

// AccountsWithoutSearch is like [Chain.Accounts], but returns [ErrSearchRequired] for each lane that needs a search of the
// logs. At a node without old state, that takes a query for every [Options.LogRange] blocks since the lane's last
// transaction. The account of such a lane lacks only Last, which [Chain.FindOutcomes] returns.
func (c *Chain) AccountsWithoutSearch(ctx context.Context, block Header, token common.Address, lanes []tx76.Lane) ([]Account, []error) {
	return c.readAccounts(ctx, block, token, lanes, c.knownOutcomes)
}

// outcomesFunc returns either an outcome or an error for each slot.
type outcomesFunc func(context.Context, Header, []tx76.Slot) ([]*tx76.Outcome, []error)

func (c *Chain) readAccounts(ctx context.Context, block Header, token common.Address, lanes []tx76.Lane, find outcomesFunc) ([]Account, []error) {
	for i := range lanes {
		c.recent.add(lanes[i].Owner) // before the read, so that the follower misses no later block
	}
	accounts, errs := c.source.accounts(ctx, block, token, lanes)
	var last []tx76.Slot
	var indexes []int // the index in lanes of each slot in last
	for i, lane := range lanes {
		if errs[i] == nil && accounts[i].Nonce > 0 {
			last, indexes = append(last, tx76.Slot{Lane: lane, Nonce: accounts[i].Nonce - 1}), append(indexes, i)
		}
	}
	outcomes, missing := find(ctx, block, last)
	for j, i := range indexes {
		accounts[i].Last, errs[i] = outcomes[j], missing[j]
	}
	for i, lane := range lanes {
		if errs[i] == nil {
			continue
		}
		if errs[i] != ErrSearchRequired {
			accounts[i] = Account{}
		}
		errs[i] = fmt.Errorf("reading account %s at block %d: %w", lane.Owner, block.Number, errs[i])
	}
	return accounts, errs
}
