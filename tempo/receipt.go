package tempo

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/tempo/internal/wire"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// receipt holds the fields of a transaction receipt that Allegro needs.
type receipt struct {
	found     bool // the node has the receipt
	complete  bool // the status, the logs and both hashes were present
	tx        common.Hash
	block     common.Hash
	number    uint64 // block number
	success   bool
	gas       uint64 // gas used
	transfers txTransfers
}

// read implements [resultReader] for eth_getTransactionReceipt.
func (r *receipt) read(c *wire.Cursor) {
	*r = receipt{}
	if c.Null() {
		return
	}
	r.found = true
	has := 0
	for more := c.Begin('{'); more; more = c.More('}') {
		switch string(c.Key()) {
		case "transactionHash":
			r.tx = c.Hash()
			has |= 1
		case "blockHash":
			r.block = c.Hash()
			has |= 2
		case "status":
			r.success = c.Quantity() == 1
			has |= 4
		case "blockNumber":
			r.number = c.Quantity()
		case "gasUsed":
			r.gas = c.Quantity()
		case "logs":
			logs := newLogCursor(c.Skip())
			for logs.next() {
				r.transfers.add(&logs.log)
			}
			if !logs.End() {
				c.Fail()
			}
			has |= 8
		default:
			c.Skip()
		}
	}
	r.complete = has == 15
}

// check returns an error unless r is the complete receipt of the transaction and block of o.
func (r *receipt) check(o *tx76.Outcome) error {
	switch {
	case !r.found:
		return fmt.Errorf("transaction %s of block %d has no receipt: %w", o.TxHash, o.BlockNumber, ErrUnavailable)
	case !r.complete || r.tx != o.TxHash:
		return fmt.Errorf("receipt of transaction %s is incomplete or belongs to another transaction: %w", o.TxHash, ErrBadAnswer)
	case r.block != o.BlockHash:
		return fmt.Errorf("transaction %s moved to another block while it was read: %w", o.TxHash, ErrUnavailable)
	}
	return nil
}

// readReceipts adds status and transfers to outcomes that were parsed from a nonce log.
func (c *Chain) readReceipts(ctx context.Context, outcomes []*tx76.Outcome) error {
	receipts := make([]receipt, len(outcomes))
	queries := make([]query, len(outcomes))
	for i, o := range outcomes {
		queries[i] = receiptQuery(o.TxHash, &receipts[i])
	}
	if err := c.batch(ctx, queries); err != nil {
		return err
	}
	for i, o := range outcomes {
		if err := receipts[i].check(o); err != nil {
			return err
		}
		if o.Success = receipts[i].success; !o.Success {
			o.GasUsed = receipts[i].gas
		}
		receipts[i].transfers.fillOutcome(o)
	}
	return nil
}

// TxResult summarizes the receipt of a transaction. It is the zero value if no block includes the transaction.
type TxResult struct {
	Found       bool
	Success     bool
	BlockNumber uint64
}

// Receipts returns the receipts of transactions, in their order.
func (c *Chain) Receipts(ctx context.Context, txs []common.Hash) ([]TxResult, error) {
	read := make([]receipt, len(txs))
	queries := make([]query, len(txs))
	for i, tx := range txs {
		queries[i] = receiptQuery(tx, &read[i])
	}
	if err := c.batch(ctx, queries); err != nil {
		return nil, fmt.Errorf("reading %d receipts: %w", len(txs), err)
	}
	receipts := make([]TxResult, len(txs))
	for i, r := range read {
		if r.found && (!r.complete || r.tx != txs[i]) {
			return nil, fmt.Errorf("receipt of transaction %s is incomplete or belongs to another transaction: %w", txs[i], ErrBadAnswer)
		}
		receipts[i] = TxResult{Found: r.found, Success: r.success, BlockNumber: r.number}
	}
	return receipts, nil
}
