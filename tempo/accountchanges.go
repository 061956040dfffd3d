package tempo

import (
	"slices"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"
)

// balanceChanges sums transfers by account and token, in order of first appearance.
type balanceChanges struct {
	list  []tx76.BalanceChange
	index map[balanceKey]int // into list
}

type balanceKey struct{ account, token common.Address }

// add records a credit and a debit. It ignores the zero address, which stands for mints and burns.
func (c *balanceChanges) add(account, token common.Address, in, out *uint256.Int) {
	if account == (common.Address{}) {
		return
	}
	i, known := c.index[balanceKey{account, token}]
	if !known {
		if c.index == nil {
			c.index = make(map[balanceKey]int)
		}
		i = len(c.list)
		c.index[balanceKey{account, token}] = i
		c.list = append(c.list, tx76.BalanceChange{Account: account, Token: token})
	}
	change := &c.list[i]
	change.In.Add(&change.In, in)
	change.Out.Add(&change.Out, out)
}

// accountChanges collects the changes in the logs of a block.
type accountChanges struct {
	accounts addressSet // accounts that changed, in log order
	balances balanceChanges
}

// sent records the debit of a transfer, and received its credit.
func (t *accountChanges) sent(transfer *Transfer) {
	t.accounts.add(transfer.From)
	t.balances.add(transfer.From, transfer.Token, new(uint256.Int), &transfer.Amount)
}

func (t *accountChanges) received(transfer *Transfer) {
	t.accounts.add(transfer.To)
	t.balances.add(transfer.To, transfer.Token, &transfer.Amount, new(uint256.Int))
}

// senderDebits sums the transfers from the senders of a block's outcomes. The outcomes require these logs, so they need not
// be requested again for the balances.
type senderDebits struct {
	senders []common.Hash    // sorted; all of their transfers in the block are read
	tokens  []common.Address // the followed ones
	sums    balanceChanges
}

// covers reports whether the account in a topic is one of the senders.
func (d *senderDebits) covers(account common.Hash) bool {
	_, found := slices.BinarySearchFunc(d.senders, account, common.Hash.Cmp)
	return found
}

// add records a log of a sender if it is a transfer of a followed token.
func (d *senderDebits) add(log *types.Log) {
	if t, ok := ParseTransfer(log); ok && slices.Contains(d.tokens, t.Token) {
		d.sums.add(t.From, t.Token, new(uint256.Int), &t.Amount)
	}
}

// addTo adds the debits of the followed accounts to their other changes.
func (d *senderDebits) addTo(changes *balanceChanges, followed *tx76.Accounts) {
	if followed == nil {
		return // the query for all accounts cannot omit the senders
	}
	for _, c := range d.sums.list {
		if followed.Has(c.Account) {
			changes.add(c.Account, c.Token, &c.In, &c.Out)
		}
	}
}

// addressSet is a set of addresses in insertion order.
type addressSet struct {
	list []common.Address
	has  map[common.Address]bool
}

// add inserts addresses. It ignores the zero address, which stands for mints and burns.
func (s *addressSet) add(addresses ...common.Address) {
	for _, a := range addresses {
		if a == (common.Address{}) || s.has[a] {
			continue
		}
		if s.has == nil {
			s.has = make(map[common.Address]bool)
		}
		s.has[a] = true
		s.list = append(s.list, a)
	}
}
