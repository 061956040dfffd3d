package tempo

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/go-faster/jx"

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
func (r *receipt) read(d *jx.Decoder) error {
	if *r = (receipt{found: d.Next() != jx.Null}); !r.found {
		return d.Null()
	}
	has, status := 0, uint64(0)
	err := d.ObjBytes(func(d *jx.Decoder, key []byte) error {
		switch string(key) {
		case "transactionHash":
			has |= 1
			return wire.Hex(d, r.tx[:])
		case "blockHash":
			has |= 2
			return wire.Hex(d, r.block[:])
		case "status":
			has |= 4
			return wire.Quantity(d, &status)
		case "blockNumber":
			return wire.Quantity(d, &r.number)
		case "gasUsed":
			return wire.Quantity(d, &r.gas)
		case "logs":
			has |= 8
			return readLogs(d, func(log *types.Log) error {
				r.transfers.add(log)
				return nil
			})
		}
		return d.Skip()
	})
	r.complete, r.success = has == 15, status == 1
	return err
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
