package doctor

import "github.com/allegro-p2p/allegro/p2p/health"

// Clock judges this machine's clock by the newest block that was seen to come.
func Clock(s ChainState) Finding {
	const check = "clock"
	if s.Err != nil || s.HeadSeen.IsZero() {
		return bad(Yellow, check, "fix the chain node first", "the clock could not be compared with the chain's: no new block arrived")
	}
	return fromHealth(check, health.Clock(blockOf(s.Head), s.HeadSeen, s.BlockTime, health.OK))
}
