package tempo

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"math"
	"slices"
	"sort"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// OutflowWindow is the number of blocks, up to and including that of a reverted payment, that are searched for the
// transaction that drained the payer's account. It is an hour of Tempo's blocks, the default lifetime of a payment. It
// bounds the cost of a revert, and it is a constant so that all peers whose nodes keep these logs find the same transaction.
const OutflowWindow = 7_200

// firstOutflowRange is the number of those blocks that are searched first. An outflow usually lies between a payment's votes and
// its block, which are seconds apart.
const firstOutflowRange = 64

// funding is the balance from which a payment is made.
type funding struct{ sender, token common.Address }

// revert is a payment that has reverted.
type revert struct {
	*tx76.Outcome
	funding funding
}

// windowStart returns the first block of the revert's [OutflowWindow].
func (r revert) windowStart() uint64 { return r.BlockNumber - min(r.BlockNumber, OutflowWindow-1) }

// rangeStart returns the first block of the revert's search range that ends at a block.
func (r revert) rangeStart(to uint64) uint64 {
	if recent := r.BlockNumber - min(r.BlockNumber, firstOutflowRange-1); to >= recent {
		return recent
	}
	return r.windowStart()
}

// revertKey identifies the search for a revert's outflow at one node. Another node may keep logs that this one omits.
type revertKey struct {
	node      *node
	block, tx common.Hash
}

// revertKeys yields the keys of the reverts in blocks up to last.
func revertKeys(n *node, reverts []revert, last uint64) iter.Seq[revertKey] {
	return func(yield func(revertKey) bool) {
		for _, r := range reverts {
			if r.BlockNumber <= last && !yield(revertKey{n, r.BlockHash, r.TxHash}) {
				return
			}
		}
	}
}

// findOutflows sets the Outflow of reverts: the last earlier transaction, within [OutflowWindow], that moved the token out of the
// sender's account without using the payment's nonce key. The reverts of a group have the same funding. Many groups share one
// search. If that fails, it is split, because the response may have been too large.
func (c *Chain) findOutflows(ctx context.Context, groups [][]revert) error {
	if len(groups) <= maxSearchSlots {
		err := c.searchOutflows(ctx, slices.Concat(groups...))
		if err == nil {
			return nil
		}
		if len(groups) == 1 {
			return fmt.Errorf("searching for the transfer that drained account %s: %w", groups[0][0].Sender, err)
		}
	}
	if err := c.findOutflows(ctx, groups[:len(groups)/2]); err != nil {
		return err
	}
	return c.findOutflows(ctx, groups[len(groups)/2:])
}

// outflowFilter matches the nonce uses of the reverts' senders, and their transfers of the reverts' tokens.
func outflowFilter(reverts []revert) logFilter {
	contracts, senders := []common.Address{NoncePrecompile}, make([]common.Hash, len(reverts))
	for i, r := range reverts {
		contracts, senders[i] = append(contracts, r.funding.token), addressWord(r.Sender)
	}
	slices.SortFunc(contracts, common.Address.Cmp)
	return logFilter{Address: slices.Compact(contracts), Topics: [][]common.Hash{{TopicTransfer, TopicNonceIncremented}, distinct(senders)}}
}

// searchOutflows reads the senders' logs backwards, until each revert has an outflow or its window or the node's
// history has ended. It skips the blocks that earlier searches have ruled out for reverts in final blocks, and overwrites open.
func (c *Chain) searchOutflows(ctx context.Context, open []revert) error {
	slices.SortFunc(open, func(a, b revert) int { return cmp.Compare(a.BlockNumber, b.BlockNumber) })
	n, finalized := c.failover.active(), c.finalized.Load()
	for to := uint64(math.MaxUint64); len(open) > 0; {
		to = c.outflows.resume(revertKeys(n, open, math.MaxUint64), min(to, open[len(open)-1].BlockNumber))
		from := max(open[0].rangeStart(to), to-min(to, c.logRange()-1))
		logs, refused, err := c.logs(ctx, outflowFilter(open), from, to)
		if refused {
			continue
		}
		if err != nil && to < open[0].BlockNumber {
			from, err = c.logGap(ctx, to, err) // other nodes return no logs for pruned blocks, which has the same result
		}
		if err != nil {
			return err
		}
		if active := c.failover.active(); active != n {
			n, to = active, math.MaxUint64 // the previous node may have omitted a log
			continue
		}
		index := newOutflowIndex(logs)
		for _, r := range open {
			// The logs were read by block number, so they may belong to another branch.
			if from <= r.BlockNumber && r.BlockNumber <= to && index.blocks[r.TxHash] != r.BlockHash {
				return errReplaced(r.BlockNumber)
			}
			if r.Outflow = index.lastBefore(r); r.Outflow == (common.Hash{}) && from <= r.windowStart() {
				c.outflows.forget(revertKeys(n, []revert{r}, math.MaxUint64)) // the node may have omitted a log
			}
		}
		open = slices.DeleteFunc(open, func(r revert) bool { return r.Outflow != common.Hash{} || from <= r.windowStart() })
		to = from - 1
		c.outflows.advance(revertKeys(n, open, finalized), to)
	}
	return nil
}

// outflowIndex holds the transfers and nonce uses of some senders in a range of blocks.
type outflowIndex struct {
	blocks    map[common.Hash]common.Hash // by transaction
	lanes     map[common.Hash]tx76.Lane   // by the transaction that used them
	transfers map[funding][]*types.Log    // in chain order
	outflows  map[fundedLane][]*types.Log // the transfers outside the lane; filled on demand
}

type fundedLane struct {
	tx76.Lane
	funding funding
}

func newOutflowIndex(logs []types.Log) *outflowIndex {
	x := &outflowIndex{
		blocks: make(map[common.Hash]common.Hash), lanes: make(map[common.Hash]tx76.Lane),
		transfers: make(map[funding][]*types.Log), outflows: make(map[fundedLane][]*types.Log),
	}
	for i := range logs {
		log := &logs[i]
		x.blocks[log.TxHash] = log.BlockHash
		if use, ok := ParseNonceIncremented(log); ok {
			x.lanes[log.TxHash] = tx76.Lane{Owner: use.Account, NonceKey: use.NonceKey}
		} else if transfer, ok := ParseTransfer(log); ok && !transfer.Amount.IsZero() {
			from := funding{transfer.From, transfer.Token}
			x.transfers[from] = append(x.transfers[from], log)
		}
	}
	return x
}

// lastBefore returns the last outflow in a revert's window, or the zero hash if the range has none.
func (x *outflowIndex) lastBefore(r revert) common.Hash {
	lane := fundedLane{r.Slot().Lane, r.funding}
	outflows, known := x.outflows[lane]
	if !known {
		outflows = slices.DeleteFunc(slices.Clone(x.transfers[r.funding]), func(log *types.Log) bool { return x.lanes[log.TxHash] == lane.Lane })
		x.outflows[lane] = outflows
	}
	earlier := sort.Search(len(outflows), func(i int) bool {
		at := tx76.Outcome{BlockNumber: outflows[i].BlockNumber, TxIndex: uint64(outflows[i].TxIndex)}
		return !at.Before(r.Outcome)
	})
	if earlier == 0 || outflows[earlier-1].BlockNumber < r.windowStart() {
		return common.Hash{}
	}
	return outflows[earlier-1].TxHash
}
