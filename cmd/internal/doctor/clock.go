package doctor

import "github.com/allegro-p2p/allegro/p2p/health"

// Clock compares this machine's clock with the timestamp of a block that arrived during the check.
func Clock(s ChainState) Finding {
	const check = "clock"
	if s.Err != nil || s.HeadSeen.IsZero() {
		return bad(Yellow, check, "fix the chain node first", "the clock could not be compared with the chain's: no new block arrived")
	}
	return fromHealth(check, health.Clock(blockOf(s.Head), s.HeadSeen, s.BlockTime, health.OK))
}
