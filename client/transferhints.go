package client

import (
	"maps"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

// transferNews gathers what the follower knows of final blocks, so that few of them are read again for transfers
// and the follower never waits for that. Safe for concurrent use.
type transferHints struct {
	c    *Client
	wake wake.Signal

	mu      sync.Mutex // guards what follows
	started bool
	known   span
	paid    map[common.Address]bool
}

func newTransferHints(c *Client) *transferHints {
	return &transferHints{c: c, wake: wake.NewSignal(), paid: make(map[common.Address]bool)}
}

// add takes in a step of the chain, after the Board has.
func (n *transferHints) add(u *tempo.Update) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.known.Last = u.Finalized.Number
	if !n.started || u.Behind > maxSpan { // the node may have pruned what the follower reads so late
		n.started, n.known.First = true, n.known.Last+1
	} else if u.MayTransfer() {
		n.c.kind.markPayees(u, n.paid)
	}
	n.wake.Notify()
}

// take returns the blocks up to the final one of which the follower has told since the last call, the accounts
// that may have got a transfer in them, and all accounts.
func (n *transferHints) take() (known span, paid, accounts []common.Address) {
	n.mu.Lock()
	defer n.mu.Unlock()
	known, paid = n.known, slices.Collect(maps.Keys(n.paid))
	n.known.First = known.Last + 1
	clear(n.paid)
	return known, paid, n.c.accounts.all()
}
