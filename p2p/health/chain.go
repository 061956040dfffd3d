package health

import (
	"fmt"
	"time"
)

const (
	// staleBlocks is how many block times without a block are no accident. A chain with fast
	// blocks may pause for leastStale all the same.
	staleBlocks = 3
	minStale    = 10 * time.Second
	// slowFinality is how many blocks the newest finalized one may be behind the newest.
	slowFinality = 3
	// maxSkew is how far this machine's clock may be from the chain's. Nothing depends on the
	// clock itself, but logs, certificates of others and people do. wrongTime is so far that a
	// peer may start in another committee's term.
	maxSkew      = time.Minute
	criticalSkew = time.Hour
)

// lookAtNode is the remedy for a chain node that does not do its work.
const checkNodeRemedy = "check that the chain node is running and that chain.rpc in config.toml points to it"

// StaleAfter is how long a chain node may show no new block.
func StaleAfter(blockTime time.Duration) time.Duration {
	return max(staleBlocks*blockTime, minStale)
}

// Block is what the judgements of the chain want of a block.
type Block struct{ Number, Time uint64 }

// moment is the time that a block bears.
func (b Block) timestamp() time.Time { return time.Unix(int64(min(b.Time, 1<<40)), 0).UTC() }

// Head judges how long ago a node has shown its newest block.
func Head(node string, newest Block, age, blockTime time.Duration) Finding {
	if age = max(age, 0); age > StaleAfter(blockTime) {
		return Bad(Down, checkNodeRemedy, "%s has reported no new block for %s, since height %d", nodeAt(node), age.Round(time.Second), newest.Number)
	}
	return Good("%s is at height %d; that block arrived %s ago", nodeAt(node), newest.Number, age.Round(100*time.Millisecond))
}

// NoBlock is the finding about a node that has shown nothing.
func NoBlock(node, why string) Finding {
	return Bad(Down, checkNodeRemedy, "%s %s", nodeAt(node), why)
}

// nodeAt names a chain node by its host, if that is known.
func nodeAt(host string) string {
	if host == "" {
		return "the chain node"
	}
	return "the chain node at " + host
}

// HistoryBlocks is how many blocks ago a node should have receipts of, about three hours of Tempo's: one that
// is started with --full keeps half as many, with --minimal 64.
const HistoryBlocks = 20_000

// History judges whether a node tells what accounts did before. lost are those whose last transaction was
// asked for in vain.
func History(node string, prunes bool, lost int) Finding {
	const remedy = "run the node without --full and --minimal, or point chain.rpc to a node that keeps its receipts"
	switch {
	case lost > 0:
		return Bad(Degraded, remedy, "%s has pruned its receipts: the last transaction of %d accounts is unavailable, so this peer cannot validate their next payments", nodeAt(node), lost)
	case prunes:
		return Bad(Degraded, remedy, "%s has pruned its receipts from %d blocks ago: this peer cannot validate payments from accounts whose last payment it did not see", nodeAt(node), HistoryBlocks)
	}
	return Good("%s has all requested receipts", nodeAt(node))
}

// Finality judges how far finality is behind. Validators decide on finalized blocks, and a
// payment needs minSettle to get into one.
func Finality(newest, final Block, minSettle time.Duration, was Severity) Finding {
	const remedy = "check the chain's own validators: Allegro's validators use only finalized blocks"
	blocks := max(newest.Number, final.Number) - final.Number
	behind := max(newest.timestamp().Sub(final.timestamp()), 0)
	measured := Good("finalized block %d is behind the latest block by %d in height and %s in time", final.Number, blocks, behind)
	switch {
	case behind >= minSettle:
		return Bad(Down, remedy, "%s: payments certified now may not settle in time", measured.Text)
	case blocks > slowFinality, blocks == slowFinality && was != OK:
		return Bad(Degraded, remedy, "%s", measured.Text)
	}
	return measured
}

// Uncertified is the finding about a node that calls final what another one says.
func Uncertified(node string) Finding {
	return Bad(Degraded, "run release 1.9.1 or later without --follow.nocertify, or point chain.rpc to another node",
		"%s does not check the certificates of the chain's validators: it trusts its upstream node for finality", nodeAt(node))
}

// Clock judges this machine's clock by when it saw a block come, which is up to a block time
// after the time that the block bears.
func Clock(block Block, seen time.Time, blockTime time.Duration, was Severity) Finding {
	const remedy = "set the clock, for example with NTP"
	skew := seen.Sub(block.timestamp())
	direction := "ahead of"
	if skew < 0 {
		direction = "behind"
	}
	severity, allowed := Degraded, maxSkew
	if was != OK {
		allowed -= maxSkew / 10
	}
	switch {
	case skew.Abs() > criticalSkew+blockTime:
		severity = Down
	case skew <= allowed+blockTime && skew >= -allowed:
		return Good("this machine's clock agrees with the chain's: block %d arrived %s after its timestamp", block.Number, skew.Round(10*time.Millisecond))
	}
	return Bad(severity, remedy, "this machine's clock is %s %s the chain's", skew.Abs().Round(time.Second), direction)
}

const (
	// BlocksOfPace is how many blocks BlockTime wants: what lies between them is a dozen distances, and
	// one that is left out.
	BlocksOfPace = 14
	// otherPace is how many times as long as the other one of two block times is that are not the same.
	maxBlockTimeRatio = 1.5
	// leastBlockTime is the least that a network file can name. Chains may be faster.
	minBlockTime = time.Second
)

// BlockTime judges whether blocks come as often as the network file says, by the times that the
// newest ones bear. They ascend, and heights may be missing.
func BlockTime(newest []Block, configured time.Duration, was Severity) Finding {
	if len(newest) < BlocksOfPace {
		return Good("too few blocks so far to measure the block time")
	}
	usual := typicalBlockTime(newest)
	measured := Good("the block time is %s, network.toml specifies %s", usual.Round(100*time.Millisecond), configured)
	limit := maxBlockTimeRatio
	if was != OK {
		limit -= 0.1
	}
	longer, shorter := max(usual, configured), min(usual, configured)
	if longer.Seconds() <= limit*shorter.Seconds() || usual < configured && configured == minBlockTime {
		return measured
	}
	remedy := fmt.Sprintf("give all peers a network.toml with chain.block_time_seconds = %.0f at the same time, or change the chain's block time to match the file",
		max(usual, minBlockTime).Seconds())
	return Bad(Degraded, remedy, "%s", measured.Text)
}

// pace is the usual time from a block to the next. The longest distance is left out: a chain that
// stood still once is not slow.
func typicalBlockTime(blocks []Block) time.Duration {
	var all, longest time.Duration
	heights, left := blocks[len(blocks)-1].Number-blocks[0].Number, uint64(0)
	for i, b := range blocks[1:] {
		gap := b.timestamp().Sub(blocks[i].timestamp())
		all += gap
		if gap > longest {
			longest, left = gap, b.Number-blocks[i].Number
		}
	}
	return (all - longest) / time.Duration(heights-left)
}
