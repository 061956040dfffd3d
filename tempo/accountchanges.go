package tempo

import (
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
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
