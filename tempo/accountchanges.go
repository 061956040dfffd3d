package tempo

import (
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// balanceChanges sums up transfers, each account and token once, in the order they came.
type balanceChanges struct {
	list  []tx76.BalanceChange
	index map[balanceKey]int // into list
}

// holding names one balance.
type balanceKey struct{ account, token common.Address }

// add counts what came to a balance and what left it. The zero address, where tokens come
// from and go to that are minted and burnt, has none.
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

// touches gathers what the logs of a block changed.
type accountChanges struct {
	accounts addressSet // whose balance changed, in the order of the logs
	balances balanceChanges
}

// sent notes what a transfer changed for whom it is from, and received for whom it is to.
func (t *accountChanges) sent(transfer *Transfer) {
	t.accounts.add(transfer.From)
	t.balances.add(transfer.From, transfer.Token, new(uint256.Int), &transfer.Amount)
}

func (t *accountChanges) received(transfer *Transfer) {
	t.accounts.add(transfer.To)
	t.balances.add(transfer.To, transfer.Token, &transfer.Amount, new(uint256.Int))
}

// addressSet collects addresses, each once, in the order they came.
type addressSet struct {
	list []common.Address
	has  map[common.Address]bool
}

// add puts in addresses. The zero address, where tokens come from and go to
// that are minted and burnt, is no account.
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
