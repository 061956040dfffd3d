package client

import (
	"maps"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// transferNews gathers what the follower knows of final blocks, so that few of them are read again for transfers
// and the follower never waits for that. Safe for concurrent use.
type transferNews struct {
	c    *Client
	wake chan struct{} // holds one: there is news

	mu      sync.Mutex // guards what follows
	started bool
	known   span
	paid    map[common.Address]bool
}

func newTransferNews(c *Client) *transferNews {
	return &transferNews{c: c, wake: make(chan struct{}, 1), paid: make(map[common.Address]bool)}
}

// add takes in a step of the chain, after the Board has.
func (n *transferNews) add(u *tempo.Update) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.known.Last = u.Finalized.Number
	if !n.started || u.Behind > maxSpan { // the node may have pruned what the follower reads so late
		n.started, n.known.First = true, n.known.Last+1
	} else if u.MayTransfer() {
		n.notePaid(u)
	}
	select {
	case n.wake <- struct{}{}:
	default:
	}
}

// take returns the blocks up to the final one of which the follower has told since the last call, the accounts
// that may have got a transfer in them, and all accounts.
func (n *transferNews) take() (known span, paid, accounts []common.Address) {
	n.mu.Lock()
	defer n.mu.Unlock()
	known, paid = n.known, slices.Collect(maps.Keys(n.paid))
	n.known.First = known.Last + 1
	clear(n.paid)
	return known, paid, n.c.accounts.all()
}

// notePaid notes the accounts that may have got more than the payments that the Board holds.
func (n *transferNews) notePaid(u *tempo.Update) {
	inVault := n.c.inVault() // the follower then knows no balance outside
	for _, account := range n.c.accounts.all() {
		if (inVault || !u.Followed.Has(account)) && u.MayName(account) {
			n.paid[account] = true
		}
	}
	if inVault {
		return
	}
	type holding struct{ account, token common.Address }
	settled := make(map[holding]uint256.Int)
	n.c.replica.Read(func(b *fastpay.Board) {
		for i := range u.FinalOutcomes {
			o := &u.FinalOutcomes[i]
			for _, t := range o.Transfers {
				lane, _ := b.Rules().LaneOf(o.Sender, o.NonceKey)
				if tx, held := b.Tx(t.Memo); held && tx.Lane() == lane && tx.Seq() == o.Nonce && fastpay.Settles(tx, o) {
					sum := settled[holding{t.To, t.Token}]
					settled[holding{t.To, t.Token}] = *sum.Add(&sum, &t.Amount)
				}
			}
		}
	})
	for _, change := range u.Balances {
		if change.In != settled[holding{change.Account, change.Token}] && n.c.accounts.writer(change.Account) != nil {
			n.paid[change.Account] = true
		}
	}
}
