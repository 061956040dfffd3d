package replica

import (
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// LaneReader reads single lanes from the peer's chain node. The replica uses it for slots that were used before this
// peer saw the blocks. After an update with [fastpay.ChainView.Senders], it reads nonces concurrently.
type LaneReader interface {
	// NonceAt returns a lane's next nonce at a block.
	NonceAt(ctx context.Context, number uint64, hash common.Hash, owner common.Address, nonceKey uint256.Int) (uint64, error)
	// OutcomeAt returns the transaction that used a lane's nonce.
	OutcomeAt(ctx context.Context, number uint64, hash common.Hash, owner common.Address, nonceKey uint256.Int, nonce uint64) (*tx76.Outcome, error)
}

// LanesReader is the capability of a [LaneReader] to read many lanes with fewer requests. It is only an optimization.
type LanesReader interface {
	// NoncesAt is NonceAt for many lanes. An error applies to all of them.
	NoncesAt(ctx context.Context, number uint64, hash common.Hash, lanes []tx76.Lane) ([]uint64, error)
	// OutcomesAt is OutcomeAt for many slots. It returns either an outcome or an error for each.
	OutcomesAt(ctx context.Context, number uint64, hash common.Hash, slots []tx76.Slot) ([]*tx76.Outcome, []error)
}

// HoldingsReader is the capability of a [LaneReader] to read accounts in a vault. Without it, a payee in a vault network
// cannot verify that a payment is covered, and waits for its block.
type HoldingsReader interface {
	// HoldingsAt returns the nonce and the balance of each lane at a block.
	HoldingsAt(ctx context.Context, number uint64, hash common.Hash, lanes []tx76.Lane) ([]tx76.Holding, error)
}

// BalanceReader is the capability of a [LaneReader] to read ordinary accounts, in a network without a vault. Without it, a
// payment that cites an unknown payment has an incomplete closure until that payment arrives, and a payee that lacks the
// payer's earlier payments waits for the block. It is called concurrently with the other methods.
type BalanceReader interface {
	// BalanceAt returns an account's balance of a token at a block.
	BalanceAt(ctx context.Context, number uint64, hash common.Hash, token, owner common.Address) (uint256.Int, error)
}

// BalancesReader is the capability of a [BalanceReader] to read many accounts with fewer requests. Without it, a payee
// accepts at most one returning payer per round trip to its node, and none during a search for outcomes. With it, in either
// kind of network, all methods of the reader must be safe for concurrent use.
type BalancesReader interface {
	// BalancesAt is BalanceAt for many owners. An error applies to all of them.
	BalancesAt(ctx context.Context, number uint64, hash common.Hash, token common.Address, owners []common.Address) ([]uint256.Int, error)
}

// chainReader is Config.Chain with the capabilities that the network uses.
type chainReader struct {
	LanesReader
	batchSize int            // lanes to read before checking for a newer block
	holdings  HoldingsReader // nil: the Board gets no balances in the vault
	balances  BalancesReader // nil: the Board gets no balances of ordinary accounts
	turn      chan struct{}  // held during a read; nil if the chain is safe for concurrent use
}

// newChainReader finds the capabilities of chain, and logs the missing ones.
func newChainReader(chain LaneReader, rules *fastpay.Rules) *chainReader {
	c := &chainReader{batchSize: maxQuestions}
	_, ok := chain.(BalancesReader)
	if !ok {
		c.turn = make(chan struct{}, 1)
	}
	if c.LanesReader, ok = chain.(LanesReader); !ok {
		c.LanesReader, c.batchSize = oneByOne{chain}, 1
		logger.Infow("Config.Chain is not a LanesReader: reading lanes one by one", "missing", "NoncesAt or OutcomesAt")
	}
	if rules.LaneKind() == fastpay.VaultLane {
		if c.holdings, ok = chain.(HoldingsReader); !ok {
			logger.Warnw("Config.Chain is not a HoldingsReader: payees cannot verify a payment's funding before its block", "missing", "HoldingsAt")
		}
		return c
	}
	switch chain := chain.(type) {
	case BalancesReader:
		c.balances = chain
	case BalanceReader:
		c.balances = eachBalance{chain}
	default:
		logger.Warnw("Config.Chain is not a BalanceReader: a payment that cites an unknown payment stays incomplete", "missing", "BalanceAt")
	}
	return c
}

// acquire waits until no other read is in progress, if the chain requires that.
func (c *chainReader) acquire() (release func()) {
	if c.turn == nil {
		return func() {}
	}
	c.turn <- struct{}{}
	return func() { <-c.turn }
}

// readOutcomes returns either an outcome or an error for each slot.
func (c *chainReader) readOutcomes(ctx context.Context, at fastpay.Block, slots []tx76.Slot) ([]*tx76.Outcome, []error) {
	defer c.acquire()()
	return c.OutcomesAt(ctx, at.Number, at.Hash, slots)
}

// readLanes returns the nonces of lanes, and in a vault also their holdings.
func (c *chainReader) readLanes(ctx context.Context, at fastpay.Block, lanes []tx76.Lane) (nonces []uint64, holdings []tx76.Holding, err error) {
	if c.holdings == nil {
		nonces, err = c.NoncesAt(ctx, at.Number, at.Hash, lanes)
		return nonces, nil, err
	}
	holdings, err = c.holdings.HoldingsAt(ctx, at.Number, at.Hash, lanes)
	for _, h := range holdings {
		nonces = append(nonces, h.Nonce)
	}
	return nonces, holdings, err
}

func lanesOf(questions []fastpay.LaneQuestion) []tx76.Lane {
	lanes := make([]tx76.Lane, len(questions))
	for i, q := range questions {
		lanes[i] = tx76.Lane{Owner: q.Lane.Sender, NonceKey: q.NonceKey}
	}
	return lanes
}

// readBalances returns the balances of the ordinary accounts that closures wait for, by the index of the question.
func (c *chainReader) readBalances(ctx context.Context, at fastpay.Block, questions []fastpay.LaneQuestion) (map[int]uint256.Int, error) {
	tokenOf := func(q fastpay.LaneQuestion) (common.Address, bool) {
		return q.Lane.Asset, q.Balance && c.balances != nil
	}
	return readGroups(questions, tokenOf, func(token common.Address, group []fastpay.LaneQuestion) ([]uint256.Int, error) {
		owners := make([]common.Address, len(group))
		for i, q := range group {
			owners[i] = q.Lane.Sender
		}
		return c.balances.BalancesAt(ctx, at.Number, at.Hash, token, owners)
	})
}

// readSkipped returns the nonces at the questions' skipped blocks, by the index of the question.
func (c *chainReader) readSkipped(ctx context.Context, questions []fastpay.LaneQuestion) (map[int]uint64, error) {
	blockOf := func(q fastpay.LaneQuestion) (fastpay.Block, bool) { return q.Skipped, q.Skipped != fastpay.Block{} }
	return readGroups(questions, blockOf, func(at fastpay.Block, group []fastpay.LaneQuestion) ([]uint64, error) {
		return c.NoncesAt(ctx, at.Number, at.Hash, lanesOf(group))
	})
}

// readGroups calls read for each group of questions with the same key, and returns the values by the index of the question. It
// omits the questions without a key, and stops at the first error.
func readGroups[K comparable, V any](
	questions []fastpay.LaneQuestion, keyOf func(fastpay.LaneQuestion) (K, bool), read func(K, []fastpay.LaneQuestion) ([]V, error),
) (map[int]V, error) {
	groups, indexes := make(map[K][]fastpay.LaneQuestion), make(map[K][]int)
	for i, q := range questions {
		if key, ok := keyOf(q); ok {
			groups[key], indexes[key] = append(groups[key], q), append(indexes[key], i)
		}
	}
	values := make(map[int]V)
	for key, group := range groups {
		results, err := read(key, group)
		if err != nil {
			return values, err
		}
		for j, i := range indexes[key] {
			values[i] = results[j]
		}
	}
	return values, nil
}

// eachBalance implements [BalancesReader] with one request per account.
type eachBalance struct{ BalanceReader }

func (c eachBalance) BalancesAt(ctx context.Context, number uint64, hash common.Hash, token common.Address, owners []common.Address) (_ []uint256.Int, err error) {
	balances := make([]uint256.Int, len(owners))
	for i, owner := range owners {
		if balances[i], err = c.BalanceAt(ctx, number, hash, token, owner); err != nil {
			return nil, err
		}
	}
	return balances, nil
}

// oneByOne implements [LanesReader] with one request per lane.
type oneByOne struct{ LaneReader }

func (c oneByOne) NoncesAt(ctx context.Context, number uint64, hash common.Hash, lanes []tx76.Lane) ([]uint64, error) {
	nonces := make([]uint64, len(lanes))
	for i, l := range lanes {
		nonce, err := c.NonceAt(ctx, number, hash, l.Owner, l.NonceKey)
		if err != nil {
			return nil, fmt.Errorf("lane of %s: %w", l.Owner, err)
		}
		nonces[i] = nonce
	}
	return nonces, nil
}

func (c oneByOne) OutcomesAt(ctx context.Context, number uint64, hash common.Hash, slots []tx76.Slot) ([]*tx76.Outcome, []error) {
	outcomes, errs := make([]*tx76.Outcome, len(slots)), make([]error, len(slots))
	for i, s := range slots {
		outcomes[i], errs[i] = c.OutcomeAt(ctx, number, hash, s.Owner, s.NonceKey, s.Nonce)
	}
	return outcomes, errs
}
