package tempo

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// wireTransaction holds the needed fields of a 0x76 transaction from eth_getTransactionByHash. go-ethereum's
// transaction type cannot represent one.
type wireTransaction struct {
	Hash  common.Hash    `json:"hash"`
	Gas   hexutil.Uint64 `json:"gas"` // the gas limit
	Calls []wireCall     `json:"calls"`
}

// wireCall is one call of a wireTransaction. To is nil for a contract creation.
type wireCall struct {
	To    *common.Address `json:"to"`
	Input hexutil.Bytes   `json:"input"`
}

// paymentMemo returns the memo of calls that have the form of a payment: a transferWithMemo of a TIP-20 token, optionally
// followed by a transfer of the same token, which is the fee.
func paymentMemo(calls []wireCall) (memo common.Hash, ok bool) {
	if len(calls) == 0 || len(calls) > 2 || calls[0].To == nil || !IsTIP20(*calls[0].To) {
		return memo, false
	}
	for _, fee := range calls[1:] {
		if _, _, err := DecodeTransfer(fee.Input); err != nil || fee.To == nil || *fee.To != *calls[0].To {
			return memo, false
		}
	}
	_, _, memo, err := DecodeTransferWithMemo(calls[0].Input)
	return memo, err == nil
}

// describeReverts adds to each reverted outcome the payment that it attempted and the transaction that had drained the
// sender's account. The receipt shows neither, because a revert discards the transfer's logs.
func (c *Chain) describeReverts(ctx context.Context, outcomes []*tx76.Outcome) error {
	groups, err := c.readAttempts(ctx, outcomes)
	if err != nil {
		return err
	}
	return c.findOutflows(ctx, groups)
}

// describeReverts is like [Chain.describeReverts], but observes [FollowerConfig.OutflowWait].
func (f *Follower) describeReverts(ctx context.Context, outcomes []*tx76.Outcome) error {
	c := f.chain
	if f.cfg.OutflowWait <= 0 {
		return c.describeReverts(ctx, outcomes)
	}
	groups, err := c.readAttempts(ctx, outcomes)
	if err != nil || len(groups) == 0 {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, f.cfg.OutflowWait)
	defer cancel()
	if err = c.findOutflows(limited, groups); err == nil {
		return nil
	}
	c.opts.Logger.Debugw("reporting reverted payments without their causes", "error", err)
	for _, r := range slices.Concat(groups...) {
		if r.Outflow == (common.Hash{}) {
			r.Attempted, r.OutOfGas = common.Hash{}, false
			c.cacheOutcomes([]tx76.Outcome{*r.Outcome}, 0) // the lane's position does not depend on the cause
			r.Partial = true
		}
	}
	return ctx.Err()
}

// readAttempts adds to each reverted outcome the payment that it attempted. It returns those payments, grouped by their funding.
func (c *Chain) readAttempts(ctx context.Context, outcomes []*tx76.Outcome) ([][]revert, error) {
	var reverted []*tx76.Outcome
	for _, o := range outcomes {
		if !o.Success {
			reverted = append(reverted, o)
		}
	}
	wire := make([]*wireTransaction, len(reverted))
	queries := make([]query, len(reverted))
	for i, o := range reverted {
		queries[i] = query{"eth_getTransactionByHash", []any{o.TxHash}, &wire[i]}
	}
	if err := c.batch(ctx, queries); err != nil {
		return nil, fmt.Errorf("reading reverted transactions: %w", err)
	}
	groups := make(map[funding][]revert)
	for i, o := range reverted {
		tx := wire[i]
		if tx == nil || tx.Hash != o.TxHash {
			return nil, fmt.Errorf("transaction %s of block %d not found on this node: %w", o.TxHash, o.BlockNumber, ErrUnavailable)
		}
		memo, ok := paymentMemo(tx.Calls)
		if !ok {
			continue
		}
		o.Attempted, o.OutOfGas = memo, tx.Gas > 0 && o.GasUsed >= uint64(tx.Gas)
		from := funding{o.Sender, *tx.Calls[0].To}
		groups[from] = append(groups[from], revert{o, from})
	}
	return slices.Collect(maps.Values(groups)), nil
}
