package client

import (
	"maps"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

// transferHints collects from the chain follower which accounts may have received a transfer in finalized blocks. That
// saves reading most blocks again, and the follower never waits for the reader. It is safe for concurrent use.
type transferHints struct {
	c    *Client
	wake wake.Signal

	mu      sync.Mutex // guards the fields below
	started bool
	known   span
	time    uint64 // of the last known block
	paid    map[common.Address]bool
}

func newTransferHints(c *Client) *transferHints {
	return &transferHints{c: c, wake: wake.NewSignal(), paid: make(map[common.Address]bool)}
}

// add processes a chain update. The Board must have processed it first.
func (n *transferHints) add(u *tempo.Update) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.known.Last, n.time = u.Finalized.Number, u.Finalized.Time
	if !n.started || u.Skipped > 0 || u.Behind > maxSpan { // the node may have pruned these blocks
		n.started, n.known.First = true, n.known.Last+1
	} else if u.MayTransfer() {
		n.c.kind.markPayees(u, n.paid)
	}
	n.wake.Notify()
}

// take returns the finalized blocks that the follower has reported since the last call, the time of the last one, the
// accounts that may have received a transfer in them, and all accounts.
func (n *transferHints) take() (known span, lastTime uint64, paid, accounts []common.Address) {
	n.mu.Lock()
	defer n.mu.Unlock()
	known, paid = n.known, slices.Collect(maps.Keys(n.paid))
	n.known.First = known.Last + 1
	clear(n.paid)
	return known, n.time, paid, n.c.accounts.all()
}
