package fastpay

import (
	"slices"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
)

// A [ChainView] can be limited to some senders. Its blocks are then skipped for all other lanes, including those that arrive
// later. Such a lane is unread until its nonce has been read at the newest skipped block, or at a finalized block from there on.

// Senders returns the owner of each lane with stored payments, or false if there are more than limit lanes. A [ChainView] that
// covers them skips no lane. The cost is linear in the result.
func (b *Board) Senders(limit int) ([]common.Address, bool) {
	if len(b.lanes) > limit {
		return nil, false
	}
	senders := make([]common.Address, 0, len(b.lanes))
	for _, lane := range b.lanes {
		senders = append(senders, lane.lane.Sender)
	}
	return senders, true
}

// markSkipped makes the lanes that an update does not cover unread.
func (b *Board) markSkipped(v *ChainView) {
	covered := v.Senders
	if last := b.chain.skipped; last != nil && v.Reverted > 0 && v.Reverted <= last.Number {
		// The nonces that were read at a replaced block do not show which slots the remaining blocks have used.
		covered = tx76.NewAccounts()
	}
	if covered == nil {
		return
	}
	b.chain.skipped = new(v.Latest)
	for _, lane := range b.lanes {
		if !covered.Has(lane.lane.Sender) {
			lane.skipped = b.chain.skipped
			b.raiseQuestion(lane)
		}
	}
}

// NoteSkippedNonce stores a lane's nonce at the block [LaneQuestion.Skipped]. Call it after [Board.NoteNonce]. The slots that
// were used in between become [Board.MissedSlots]. If there are more than [MaxExecutedBelow], the lane stays unread until that
// block is final.
func (b *Board) NoteSkippedNonce(l Lane, nonce uint64, at Block) {
	lane := b.lanes[l.ID()]
	if lane == nil || lane.skipped == nil || *lane.skipped != at || nonce > lane.finalNonce+MaxExecutedBelow {
		return
	}
	for seq := lane.finalNonce; seq < nonce; seq++ {
		if lane.use(seq) == nil && !slices.ContainsFunc(lane.missed, func(m missedUse) bool { return m.seq == seq }) {
			b.markMissed(lane, missedUse{block: at.Number, seq: seq})
		}
	}
	b.clearSkipped(lane, at)
}

// clearSkipped records that the slots which a lane had used by a block are known.
func (b *Board) clearSkipped(lane *laneRecords, at Block) {
	if lane.skipped != nil && lane.skipped.Number <= at.Number {
		lane.skipped = nil
		b.chain.updates++
		b.markIfRead(lane)
	}
}
