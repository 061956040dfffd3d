package tx76

import "github.com/ethereum/go-ethereum/common"

// Accounts is an immutable set of accounts. A nil *Accounts contains every account.
type Accounts struct {
	list []common.Address
	has  map[common.Address]struct{}
}

// NewAccounts returns the set of the given accounts, which should be distinct.
func NewAccounts(list ...common.Address) *Accounts {
	a := &Accounts{list: list, has: make(map[common.Address]struct{}, len(list))}
	for _, account := range list {
		a.has[account] = struct{}{}
	}
	return a
}

// Has reports whether an account is in the set.
func (a *Accounts) Has(account common.Address) bool {
	if a == nil {
		return true
	}
	_, has := a.has[account]
	return has
}

// List returns the accounts, or nil for the set of all accounts. The caller must not modify the result.
func (a *Accounts) List() []common.Address {
	if a == nil {
		return nil
	}
	return a.list
}

// And returns the intersection of two sets.
func (a *Accounts) And(other *Accounts) *Accounts {
	switch {
	case a == other || other == nil:
		return a
	case a == nil:
		return other
	}
	var both []common.Address
	for _, account := range a.list {
		if other.Has(account) {
			both = append(both, account)
		}
	}
	return NewAccounts(both...)
}
