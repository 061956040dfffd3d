package tempo

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Account is the state of one lane, an account's balance of one token and its
// nonce of one key, at one block.
type Account struct {
	Balance uint256.Int // token units
	Nonce   uint64      // the next position to be used
	Exiting bool        // the owner has asked to leave the vault that the money is in

	// Last is the outcome at position Nonce-1; nil when Nonce is 0. Why it reverted, if it did, is not
	// looked up: [Chain.OutcomeAt] does that.
	Last *tx76.Outcome
}

// Account reads the lane of owner for token at block. Balance and nonce are
// pinned to the block's hash and come in one exchange. The last outcome is
// remembered, so that it costs a search of the logs only once.
//
// It returns [ErrUnavailable] when block is not canonical or its state is no
// longer kept, or when the chain changed while it was read.
func (c *Chain) Account(ctx context.Context, block Header, token, owner common.Address, nonceKey uint256.Int) (Account, error) {
	accounts, errs := c.Accounts(ctx, block, token, []tx76.Lane{{Owner: owner, NonceKey: nonceKey}})
	return accounts[0], errs[0]
}

// Accounts is [Chain.Account] for many lanes, in as few exchanges as the node allows. It
// returns an account and an error for each of them; where the error is not nil, the account
// says nothing.
func (c *Chain) Accounts(ctx context.Context, block Header, token common.Address, lanes []tx76.Lane) ([]Account, []error) {
	for i := range lanes {
		c.recent.add(lanes[i].Owner) // before the read, so that the follower misses no later block
	}
	accounts, errs := c.source.accounts(ctx, block, token, lanes)
	var last []tx76.Slot
	var indexes []int // in lanes, of the slots in last
	for i, lane := range lanes {
		if errs[i] == nil && accounts[i].Nonce > 0 {
			last, indexes = append(last, tx76.Slot{Lane: lane, Nonce: accounts[i].Nonce - 1}), append(indexes, i)
		}
	}
	outcomes, missing := c.outcomesAt(ctx, block, last)
	for j, i := range indexes {
		accounts[i].Last, errs[i] = outcomes[j], missing[j]
	}
	for i, lane := range lanes {
		if errs[i] != nil {
			accounts[i], errs[i] = Account{}, fmt.Errorf("reading account %s at block %d: %w", lane.Owner, block.Number, errs[i])
		}
	}
	return accounts, errs
}
