package tempo

import (
	"context"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// OutflowWindow is the number of blocks, up to and including that of a reverted payment, that are searched for the
// transaction that drained the payer's account. It is an hour of Tempo's blocks, the default lifetime of a payment. It
// bounds the cost of a revert, and it is a constant so that all peers find the same transaction. The search reads one
// account's logs in chunks of [Options.LogRange].
const OutflowWindow = 7_200

// outflow returns the last transaction before o, within [OutflowWindow], that moved token out of the sender's account
// without using the nonce key of o. It returns the zero hash if there is none.
func (c *Chain) outflow(ctx context.Context, o *tx76.Outcome, token common.Address) (common.Hash, error) {
	filter := logFilter{
		Address: []common.Address{token, NoncePrecompile},
		Topics:  [][]common.Hash{{TopicTransfer, TopicNonceIncremented}, {addressWord(o.Sender)}},
	}
	first := o.BlockNumber - min(o.BlockNumber, OutflowWindow-1)
	for to := o.BlockNumber; ; {
		from := max(first, to-min(to, c.opts.LogRange-1))
		logs, err := c.allLogs(ctx, filter, from, to)
		if err != nil {
			return common.Hash{}, err
		}
		if to == o.BlockNumber && !containsOutcome(logs, o) {
			return common.Hash{}, errReplaced(o.BlockNumber)
		}
		if hash, found := lastOutflow(logs, o); found {
			return hash, nil
		}
		if from == first {
			return common.Hash{}, nil
		}
		to = from - 1
	}
}

// containsOutcome reports whether logs that were read by block number come from the same branch as o.
func containsOutcome(logs []types.Log, o *tx76.Outcome) bool {
	return slices.ContainsFunc(logs, func(l types.Log) bool { return l.TxHash == o.TxHash && l.BlockHash == o.BlockHash })
}

// lastOutflow finds in the sender's logs the last transaction before o that moved money and did not use the nonce key
// of o.
func lastOutflow(logs []types.Log, o *tx76.Outcome) (hash common.Hash, found bool) {
	lane := make(map[common.Hash]bool) // transactions that used the key
	for i := range logs {
		if use, ok := ParseNonceIncremented(&logs[i]); ok && use.NonceKey == o.NonceKey {
			lane[logs[i].TxHash] = true
		}
	}
	for i := range logs {
		log := &logs[i]
		at := tx76.Outcome{BlockNumber: log.BlockNumber, TxIndex: uint64(log.TxIndex)}
		if transfer, ok := ParseTransfer(log); ok && !transfer.Amount.IsZero() && !lane[log.TxHash] && at.Before(o) {
			hash, found = log.TxHash, true
		}
	}
	return hash, found
}
