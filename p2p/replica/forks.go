package replica

import (
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// maxFinals is the number of finalized blocks that validators' Heads are compared with. At 5 s per block that is ten
// minutes, far more than chain nodes lag each other.
const maxFinals = 128

// forks detects validators whose finalized block differs from this peer's. Then one of the two chain nodes follows a
// fork, or the validator is lying. It only raises an alarm and affects no decision (section 4).
type forks struct {
	finals   []finalBlock // from this peer's chain node, ascending
	reported map[headKey]uint64
}

type finalBlock struct {
	number uint64
	hash   common.Hash
}

// headKey identifies a validator in a committee.
type headKey struct {
	committee common.Hash
	signer    int
}

// add records a finalized block of this peer's chain node, and reports whether it is new.
func (f *forks) add(b fastpay.Block) bool {
	if n := len(f.finals); n > 0 && f.finals[n-1].number >= b.Number {
		return false
	}
	f.finals = append(f.finals, finalBlock{b.Number, b.Hash})
	if len(f.finals) > maxFinals {
		f.finals = f.finals[1:]
	}
	return true
}

// differing returns the local finalized block that a view contradicts.
func (f *forks) differing(v fastpay.HeadView) (finalBlock, bool) {
	for _, own := range f.finals {
		if own.number == v.FinalizedHeight && own.hash != v.FinalizedHash && v.FinalizedHash != (common.Hash{}) {
			return own, true
		}
	}
	return finalBlock{}, false
}

// conflict returns the local finalized block that a Head contradicts, at most once per validator and height.
func (f *forks) conflict(h *fastpay.Head) (finalBlock, bool) {
	view, key := h.View(), headKey{h.CommitteeID(), h.Signer()}
	if at, ok := f.reported[key]; ok && at == view.FinalizedHeight {
		return finalBlock{}, false
	}
	own, found := f.differing(view)
	if found {
		f.reported[key] = own.number
	}
	return own, found
}

// Fork describes a validator whose finalized block differs from this peer's. One of the two chain nodes follows a fork,
// or the validator is lying.
type Fork struct {
	Signer      int
	Height      uint64
	Own, Theirs common.Hash
}

// Forks returns the validators of a committee whose latest Head contradicts this peer's chain node, in signer order.
func (r *Replica) Forks(committee common.Hash) []Fork {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []Fork
	for _, h := range r.board.Heads(committee) {
		if own, ok := r.forks.differing(h.View()); ok {
			out = append(out, Fork{h.Signer(), own.number, own.hash, h.View().FinalizedHash})
		}
	}
	return out
}

// GossipHead implements [p2p.Sink].
func (r *Replica) GossipHead(_ p2p.PeerID, h *fastpay.Head) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.board.AddHead(h); err != nil {
		return err
	}
	r.compareHead(h)
	r.changed.Notify()
	return nil
}

// compareHeads checks all Heads again after a new finalized block, to cover validators whose chain nodes were faster.
// The caller holds mu.
func (r *Replica) compareHeads(b fastpay.Block) {
	if !r.forks.add(b) {
		return
	}
	for _, c := range r.board.Rules().Committees() {
		for _, h := range r.board.Heads(c.ID()) {
			r.compareHead(h)
		}
	}
}

// compareHead logs an error if a Head contradicts this peer's finalized block. The caller holds mu.
func (r *Replica) compareHead(h *fastpay.Head) {
	if own, ok := r.forks.conflict(h); ok {
		r.metrics.conflicts.Inc()
		logger.Errorw("a member's node has another final block than this peer's: one of them follows a fork, or the member lies",
			"committee", h.CommitteeID(), "signer", h.Signer(), "height", own.number, "own", own.hash, "theirs", h.View().FinalizedHash)
	}
}
