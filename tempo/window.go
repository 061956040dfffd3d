package tempo

import (
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// keptFinal is the minimum number of final headers kept to detect finality violations. It is about a minute of Tempo's
// blocks, far more than a node lags or loses in a crash.
const keptFinal = 128

// block is a Follower's record of one block.
type block struct {
	Header
	seen     time.Time // when this process first saw it
	outcomes []tx76.Outcome
	senders  *tx76.Accounts // the accounts for which outcomes is complete; nil for all
	changes  accountChanges
	debits   senderDebits     // added to changes when the block becomes final
	leaving  []common.Address // accounts that requested an exit from the vault or withdrew from it
	accounts *tx76.Accounts   // the accounts whose balances changes covers
	policies policyUpdates    // changes to the policies of followed tokens and of payees
	bloom    *types.Bloom     // nil if the node omitted it
	gasUsed  uint64
}

// window is the most recent part of the chain that a Follower has reported: some final blocks and all blocks after
// them, linked by parent hash. It is never empty.
type window struct {
	blocks []block // ascending
	final  int     // index of the newest finalized block
}

func newWindow(base block) *window {
	return &window{blocks: []block{base}}
}

func (w *window) finalized() block { return w.blocks[w.final] }

func (w *window) head() block { return w.blocks[len(w.blocks)-1] }

// hash returns the hash of the block with that number, if it is in the window.
func (w *window) hash(number uint64) (common.Hash, bool) {
	first := w.blocks[0].Number
	if number < first || number > w.head().Number {
		return common.Hash{}, false
	}
	return w.blocks[number-first].Hash, true
}

// replace removes the blocks after number, which must not be final, and appends blocks. It returns the removed blocks.
func (w *window) replace(number uint64, blocks []block) (cut []block) {
	keep := int(number-w.blocks[0].Number) + 1
	cut = append(cut, w.blocks[keep:]...)
	w.blocks = append(w.blocks[:keep], blocks...)
	return cut
}

// skipTo removes the blocks after number, which must not be final, and restarts the window at a later final block. It
// returns the removed blocks, and those that were not final before.
func (w *window) skipTo(number uint64, final block) (cut, finalized []block) {
	cut = w.replace(number, []block{final})
	finalized = w.blocks[w.final+1:]
	*w = *newWindow(final)
	return cut, finalized
}

// finalize marks the blocks up to number as final, and returns those that were not final before.
func (w *window) finalize(number uint64) []block {
	if number <= w.finalized().Number {
		return nil
	}
	old := w.final
	w.final = int(number - w.blocks[0].Number)
	return w.blocks[old+1 : w.final+1]
}

// trim reduces final blocks to their headers. It drops the oldest ones once there are enough to justify the copy.
func (w *window) trim() {
	for i := 0; i <= w.final; i++ {
		w.blocks[i] = block{Header: w.blocks[i].Header, seen: w.blocks[i].seen}
	}
	if drop := w.final + 1 - keptFinal; drop >= keptFinal {
		w.blocks = append([]block(nil), w.blocks[drop:]...)
		w.final -= drop
	}
}
