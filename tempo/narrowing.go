package tempo

import (
	"slices"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Narrowing lets a [Follower] omit the outcomes of other accounts while the network is busy. A wallet would otherwise read a log
// for every payment in the network.
type Narrowing struct {
	// Senders returns the accounts whose outcomes are required, or false if there are more than limit. The accounts of the scope
	// [Readers] are always included.
	Senders func(limit int) ([]common.Address, bool)
	// Tolerated is the number of other outcomes in a block up to which the follower continues to read all of them.
	Tolerated int
	// MaxBehind is the largest number of final blocks that the follower reads after an outage, or 0 for any number. If it has
	// missed more, it continues at the final block: see [Update.Skipped].
	MaxBehind uint64
}

// Narrow enables narrowing for a follower with the scope [Readers]. Call it before [Follower.Run]. The caller must then take
// [Update.Senders] into account.
func (f *Follower) Narrow(n Narrowing) { f.narrowing.Narrowing = n }

const (
	// accountsPerLog is the number of accounts in a log filter that are as large as one log in a response.
	accountsPerLog = 8
	// A read of complete blocks may fail because its response is too large, or merely because of an outage. The first failure
	// therefore narrows only firstRetry reads. Each further one multiplies that by retryGrowth, up to maxFailedBudget accounts.
	firstRetry      = 64
	retryGrowth     = 8
	maxFailedBudget = 10_000 * accountsPerLog
)

// narrowing decides which blocks are read for some senders only. Listing the senders also takes bandwidth, and a narrowed block
// does not show whether the network is still busy. So the unneeded logs of a complete block become a budget for such lists, and
// the next complete block is read when that is used up.
type narrowing struct {
	Narrowing
	budget int  // in accounts
	retry  int  // the reads that the last failure has narrowed; 0 once a complete block has been read
	failed bool // the last read has failed
}

// untried reports whether narrowing is enabled and has not yet had the chance to replace a read that fails.
func (n *narrowing) untried() bool { return n.Senders != nil && !n.failed }

// choose returns the senders to read in a number of new blocks, or nil for all. followed are the accounts of the scope.
func (n *narrowing) choose(blocks int, followed *tx76.Accounts) *tx76.Accounts {
	if blocks == 0 {
		return nil
	}
	senders := n.required(followed, n.budget/blocks)
	if senders != nil {
		n.budget -= listCost(blocks, senders)
	}
	return senders
}

// listCost returns the part of the budget that a narrowed read uses.
func listCost(blocks int, senders *tx76.Accounts) int { return blocks * max(len(senders.List()), 1) }

// observe updates the budget after an attempt to read blocks. A node may refuse long responses or long filters, so each
// failure changes the kind of the next attempt.
func (n *narrowing) observe(blocks []block, followed *tx76.Accounts, err error) {
	n.failed = err != nil
	if len(blocks) == 0 || IsAbsent(err) { // a reorganisation says nothing about sizes
		return
	}
	switch last := &blocks[len(blocks)-1]; {
	case last.senders == nil && err == nil:
		n.budget, n.retry = accountsPerLog*n.surplus(last.outcomes, followed), 0
	case last.senders == nil:
		cost := listCost(len(blocks), n.required(followed, maxFailedBudget))
		n.retry = min(max(firstRetry, retryGrowth*n.retry), maxFailedBudget/cost)
		n.budget = n.retry * cost
	case err != nil:
		n.budget = 0
	}
}

// surplus returns the number of a complete block's outcomes that are neither required nor tolerated.
func (n *narrowing) surplus(outcomes []tx76.Outcome, followed *tx76.Accounts) int {
	count := len(outcomes) - n.Tolerated
	senders := n.required(followed, accountsPerLog*count)
	if senders == nil {
		return 0
	}
	for i := range outcomes {
		if senders.Has(outcomes[i].Sender) {
			count--
		}
	}
	return max(count, 0)
}

// required returns the senders whose outcomes are required, or nil if there are more than limit.
func (n *narrowing) required(followed *tx76.Accounts, limit int) *tx76.Accounts {
	if n.Senders == nil || followed == nil || limit <= 0 {
		return nil
	}
	held, ok := n.Senders(limit)
	senders := slices.Concat(held, followed.List())
	slices.SortFunc(senders, common.Address.Cmp)
	if senders = slices.Compact(senders); !ok || len(senders) > limit {
		return nil
	}
	return tx76.NewAccounts(senders...)
}
