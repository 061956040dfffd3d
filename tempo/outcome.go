package tempo

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// nonceFilter matches every use of a 2D nonce.
func nonceFilter() logFilter {
	return logFilter{
		Address: []common.Address{NoncePrecompile},
		Topics:  [][]common.Hash{{TopicNonceIncremented}},
	}
}

// Outcomes returns the outcomes of all transactions with a 2D nonce in the canonical blocks from..to, inclusive, in
// chain order. It reads long ranges in chunks of [Options.LogRange] blocks. The caller must limit the range so that the
// result fits in memory.
//
// It returns [ErrUnavailable] if a block is missing or the chain was reorganised during the read. Only a finalized
// range is guaranteed to be consistent.
func (c *Chain) Outcomes(ctx context.Context, from, to uint64) ([]tx76.Outcome, error) {
	var all []tx76.Outcome
	for from <= to {
		end := min(to, from+c.opts.LogRange-1)
		finalized := c.finalized.Load()
		logs, err := c.allLogs(ctx, nonceFilter(), from, end)
		if err != nil {
			return nil, err
		}
		outcomes, err := c.outcomesOf(ctx, tokenSource{c}, logs, finalized)
		if err == nil {
			err = c.describeReverts(ctx, pointers(outcomes))
		}
		if err != nil {
			return nil, fmt.Errorf("outcomes of blocks %d to %d: %w", from, end, err)
		}
		all = append(all, outcomes...)
		from = end + 1
	}
	return all, nil
}

// outcomesOf returns and caches the outcomes of the transactions that emitted the logs, in the order of the logs. Every
// log must record the use of a slot in source. finalized is a block that was final when the logs were read, or 0.
func (c *Chain) outcomesOf(ctx context.Context, source accountSource, logs []types.Log, finalized uint64) ([]tx76.Outcome, error) {
	headers, err := c.headersOf(ctx, logs)
	if err != nil {
		return nil, err
	}
	outcomes := make([]tx76.Outcome, len(logs))
	for i := range logs {
		var ok bool
		if outcomes[i], ok = source.parseOutcome(&logs[i], headers[logs[i].BlockHash]); !ok {
			return nil, fmt.Errorf("log %d of block %d does not record the use of a nonce: %w", logs[i].Index, logs[i].BlockNumber, ErrBadAnswer)
		}
	}
	if err := source.completeOutcomes(ctx, outcomes); err != nil {
		return nil, err
	}
	c.cacheOutcomes(outcomes, finalized)
	return outcomes, nil
}

func pointers(outcomes []tx76.Outcome) []*tx76.Outcome {
	out := make([]*tx76.Outcome, len(outcomes))
	for i := range outcomes {
		out[i] = &outcomes[i]
	}
	return out
}

// parseNonceOutcome returns the part of an outcome that a NonceIncremented log provides: everything except the
// transaction's status and transfers.
func parseNonceOutcome(log *types.Log, block Header) (o tx76.Outcome, ok bool) {
	use, ok := ParseNonceIncremented(log)
	if !ok || use.NewNonce == 0 {
		return o, false
	}
	return tx76.Outcome{
		Sender:      use.Account,
		NonceKey:    use.NonceKey,
		Nonce:       use.NewNonce - 1,
		TxHash:      log.TxHash,
		TxIndex:     uint64(log.TxIndex),
		BlockHash:   block.Hash,
		BlockNumber: block.Number,
		BlockTime:   block.Time,
	}, true
}

// headersOf returns the headers of the logs' blocks by hash.
func (c *Chain) headersOf(ctx context.Context, logs []types.Log) (map[common.Hash]Header, error) {
	headers := make(map[common.Hash]Header)
	var hashes []common.Hash
	for i := range logs {
		hash := logs[i].BlockHash
		if _, ok := headers[hash]; !ok {
			headers[hash] = Header{}
			hashes = append(hashes, hash)
		}
	}
	read, err := c.headersByHash(ctx, hashes)
	if err != nil {
		return nil, err
	}
	for i := range read {
		headers[read[i].Hash] = read[i].Header
	}
	return headers, nil
}
