package health

import (
	"fmt"
	"time"
)

const (
	// A chain node is stale after staleBlocks block times without a new block, but never before minStale, because a
	// fast chain may pause that long.
	staleBlocks = 3
	minStale    = 10 * time.Second
	// slowFinality is the number of blocks by which finality may lag.
	slowFinality = 3
	// maxSkew is the allowed difference between this machine's clock and the chain's. The protocol does not depend on
	// the clock, but logs, TLS certificates and users do.
	maxSkew = time.Minute
)

const checkNodeRemedy = "check that the chain node is running and that chain.rpc in config.toml points to it"

// StaleAfter returns how long a chain node may go without reporting a new block.
func StaleAfter(blockTime time.Duration) time.Duration {
	return max(staleBlocks*blockTime, minStale)
}

// Block is the height and timestamp of a block.
type Block struct{ Number, Time uint64 }

func (b Block) timestamp() time.Time { return time.Unix(int64(min(b.Time, 1<<40)), 0).UTC() }

// Head checks the age of the latest block that a chain node has reported.
func Head(node string, newest Block, age, blockTime time.Duration) Finding {
	if age = max(age, 0); age > StaleAfter(blockTime) {
		return Bad(Down, checkNodeRemedy, "%s has reported no new block for %s, since height %d", nodeAt(node), age.Round(time.Second), newest.Number)
	}
	return Good("%s is at height %d; that block arrived %s ago", nodeAt(node), newest.Number, age.Round(100*time.Millisecond))
}

// Lags reports whether the latest block of a chain node is too far behind a block that is known from elsewhere. Both the
// height and the time must differ, so that neither a fast chain nor the first block after a halt counts.
func Lags(newest, other Block, blockTime time.Duration) bool {
	return other.Number > newest.Number+staleBlocks && other.timestamp().Sub(newest.timestamp()) > StaleAfter(blockTime)
}

// Lagging returns the finding for a chain node that delivers new blocks, but is behind the height that validators report
// as final.
func Lagging(node string, newest Block, final uint64) Finding {
	return Bad(Degraded, "wait until the peer has caught up; if it stays behind, check the chain node, or point chain.rpc to a faster one",
		"%s has delivered the blocks up to height %d, but validators report that block %d is final", nodeAt(node), newest.Number, final)
}

// NoBlock returns the finding for a chain node that reports no blocks.
func NoBlock(node, why string) Finding {
	return Bad(Down, checkNodeRemedy, "%s %s", nodeAt(node), why)
}

// nodeAt describes a chain node by its host, if that is known.
func nodeAt(host string) string {
	if host == "" {
		return "the chain node"
	}
	return "the chain node at " + host
}

// HistoryBlocks is the number of blocks for which a chain node should keep receipts, about three hours on Tempo. A node
// started with --full keeps half as many, and one started with --minimal keeps 64.
const HistoryBlocks = 20_000

// History checks that a chain node keeps old receipts. lost is the number of accounts whose last transaction it could
// not return.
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

// Finality checks how far finality lags. Validators use only finalized blocks, and a payment is guaranteed only
// minSettle to get into one.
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

// Uncertified returns the finding for a chain node that trusts another node for finality.
func Uncertified(node string) Finding {
	return Bad(Degraded, "run release 1.9.1 or later without --follow.nocertify, or point chain.rpc to another node",
		"%s does not check the certificates of the chain's validators: it trusts its upstream node for finality", nodeAt(node))
}

// Clock checks this machine's clock against the arrival time of a block, which is up to one block time after the
// block's timestamp.
func Clock(block Block, seen time.Time, blockTime time.Duration, was Severity) Finding {
	const remedy = "set the clock, for example with NTP; if it is right, check whether the chain node is behind"
	skew := seen.Sub(block.timestamp())
	direction := "ahead of"
	if skew < 0 {
		direction = "behind"
	}
	allowed := maxSkew
	if was != OK {
		allowed -= maxSkew / 10
	}
	if skew <= allowed+blockTime && skew >= -allowed {
		return Good("this machine's clock agrees with the chain's: block %d arrived %s after its timestamp", block.Number, skew.Round(10*time.Millisecond))
	}
	return Bad(Degraded, remedy, "this machine's clock is %s %s the chain's", skew.Abs().Round(time.Second), direction)
}

const (
	// BlocksOfPace is the number of blocks that BlockTime requires. They give twelve intervals after the longest is
	// excluded.
	BlocksOfPace = 14
	// maxBlockTimeRatio is the ratio above which two block times count as different.
	maxBlockTimeRatio = 1.5
	// minBlockTime is the shortest block time that a network file can specify. Chains may be faster.
	minBlockTime = time.Second
)

// BlockTime compares the measured block time with the one in the network file. The blocks must be in ascending order,
// and may have gaps.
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

// typicalBlockTime returns the mean block time without the longest interval, so that a single halt does not make a
// chain look slow.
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
