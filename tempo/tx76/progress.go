package tx76

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// BalanceChange holds the total credits and debits of an account in one token, in token units. The new balance is the
// old one plus In minus Out. The order of the two operations does not matter, because [uint256.Int] wraps around.
type BalanceChange struct {
	Account, Token common.Address
	In, Out        uint256.Int
}

// Progress describes how accounts changed between two final blocks.
type Progress struct {
	// Touched lists the accounts whose balance or 2D nonces changed. An account that the other fields do not describe
	// must be read again.
	Touched  []common.Address
	Balances []BalanceChange
	Outcomes []Outcome // of 2D nonces, in chain order
	// PoliciesChanged reports that any transfer may have become allowed or forbidden.
	PoliciesChanged bool
	// PoliciesOf lists the accounts and tokens whose transfers may have become allowed or forbidden.
	PoliciesOf []common.Address
	// Leaving lists the accounts whose state changed beyond balance and nonces. They must be read again.
	Leaving []common.Address
	// Followed is the set of accounts that this Progress covers. Cached state of any other account is no longer valid.
	Followed *Accounts
}

// maxPoliciesOf bounds PoliciesOf. Beyond it, PoliciesChanged is set instead.
const maxPoliciesOf = 4096

// Add appends a later Progress to p.
func (p *Progress) Add(later Progress) {
	p.Touched = append(p.Touched, later.Touched...)
	p.Balances = append(p.Balances, later.Balances...)
	p.Outcomes = append(p.Outcomes, later.Outcomes...)
	p.Leaving = append(p.Leaving, later.Leaving...)
	p.PoliciesChanged = p.PoliciesChanged || later.PoliciesChanged
	if p.PoliciesOf = append(p.PoliciesOf, later.PoliciesOf...); len(p.PoliciesOf) > maxPoliciesOf {
		p.PoliciesChanged, p.PoliciesOf = true, nil
	}
	p.Followed = p.Followed.And(later.Followed)
}
