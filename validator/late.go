package validator

import (
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// maxSteps is the number of updates by which the result of a read may be late.
const maxSteps = 16

// step leads from one pinned block to the next.
type step struct {
	from, to tempo.Header
	changes  tx76.Progress
}

// keepStep remembers a step while reads are in progress. Without it, a node that takes longer than a block to answer would
// never deliver a usable result.
func (e *engine) keepStep(s step) {
	if len(e.parked) == 0 {
		e.steps = nil
		return
	}
	e.steps = append(e.steps[max(len(e.steps)+1-maxSteps, 0):], s)
}

// mergeReads brings the state that was read at a block up to the pinned block, and adds whatever is still valid there to the
// pinned snapshot.
func (e *engine) mergeReads(read *fastpay.Snapshot) {
	if first := slices.IndexFunc(e.steps, func(s step) bool { return fastpay.Block(s.from) == read.Block() }); first >= 0 {
		for _, s := range e.steps[first:] {
			read = read.Follow(e.cfg.Rules, fastpay.Block(s.to), s.changes)
		}
	}
	e.snap.Merge(read)
}
