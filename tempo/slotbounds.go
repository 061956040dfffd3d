package tempo

import (
	"cmp"
	"context"

	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// boundParts is the number of parts into which one round of [Chain.boundSlots] divides a range of blocks.
const boundParts = 16

// slotBound is a range of blocks, inclusive, in which a slot was used. first is only a guess, because the node may lack the
// state of earlier blocks.
type slotBound struct {
	slot        tx76.Slot
	first, last uint64
}

// endOfPart returns the last block of a part of the range, counted from 1.
func (b slotBound) endOfPart(part int) uint64 {
	return b.first + (b.last-b.first)*uint64(part)/boundParts
}

// boundSlots narrows ranges until each fits in one query for logs, by reading the lanes' nonces at earlier blocks. That takes
// three rounds for 40 million blocks, whose logs would take 4,000 queries. It only saves time, so it stops at an error, such as
// that of a node without old state.
func (c *Chain) boundSlots(ctx context.Context, bounds []slotBound) {
	type probe struct {
		bound  *slotBound
		block  uint64
		result hexutil.Bytes
	}
	for {
		var probes []*probe
		var queries []query
		for i, b := range bounds {
			for part := 1; part < boundParts && b.last-b.first >= c.logRange(); part++ {
				p := &probe{bound: &bounds[i], block: b.endOfPart(part)}
				probes, queries = append(probes, p), append(queries, c.source.holdingQuery(Header{}, b.slot.Lane, &p.result).atNumber(p.block))
			}
		}
		errs := c.batchEach(ctx, queries)
		for _, p := range probes {
			holding, err := c.source.decodeHolding(p.bound.slot.Lane, p.result) // fails before a vault was created
			p.bound.narrow(p.block, err == nil && holding.Nonce > p.bound.slot.Nonce)
		}
		if len(probes) == 0 || cmp.Or(errs...) != nil {
			return
		}
	}
}

// narrow applies whether the slot is known to be used as of a block.
func (b *slotBound) narrow(block uint64, used bool) {
	switch {
	case block < b.first || block >= b.last:
	case used:
		b.last = block
	default:
		b.first = block + 1
	}
}

// newestMissing returns the bound with the highest last block among the slots that have not been found.
func newestMissing(bounds []slotBound, found map[tx76.Slot]*tx76.Outcome) (newest slotBound, ok bool) {
	for _, b := range bounds {
		if found[b.slot] == nil && (!ok || b.last > newest.last) {
			newest, ok = b, true
		}
	}
	return newest, ok
}
