package daemon

import (
	"slices"

	"github.com/allegro-p2p/allegro/p2p"
)

// turnOffset returns how many places after a lane's home the member of an attempt is. Turns skip the members that are not
// reached or cannot pay the chain's fees (section 4.7).
func turnOffset(members []p2p.MemberInfo, home int, attempt uint64) uint64 {
	var offsets []uint64
	for i := range members {
		if m := members[(home+i)%len(members)]; m.Reached() && !slices.Contains(m.Lacks, p2p.LackFees) {
			offsets = append(offsets, uint64(i))
		}
	}
	if len(offsets) == 0 {
		return attempt
	}
	return offsets[attempt%uint64(len(offsets))]
}
