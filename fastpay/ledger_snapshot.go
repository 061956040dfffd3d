package fastpay

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
)

// Block identifies a block of the chain. Time is in seconds.
type Block struct {
	Number uint64
	Hash   common.Hash
	Parent common.Hash
	Time   uint64
}

// MaxSnapshot bounds both the lanes and the policies in a Snapshot, which take about 300 bytes each. A decision needs
// only a few, but payments that never get a vote also cause reads.
const MaxSnapshot = 65_536

// Snapshot caches the chain state that decisions read: lanes and transfer policies at one block. The caller fills in
// the state that a [NeedError] lists. A full snapshot clears itself, and decisions then request the state again. Not
// safe for concurrent use.
type Snapshot struct {
	id       uint64 // unique within the process
	filled   uint64 // increases whenever state is added
	block    Block
	accounts map[common.Hash]ownedAccount // by lane id
	tokens   map[chainAsset]struct{}      // of those lanes
	policies map[Transfer]error
}

type ownedAccount struct {
	Account
	owner common.Address
}

// snapshots generates snapshot ids. They are only compared for equality.
var snapshots atomic.Uint64

type chainAsset struct {
	chainID uint64
	asset   common.Address
}

// Transfer identifies a transfer that the token may forbid (TIP-403) or the payee may refuse (TIP-1028).
type Transfer struct {
	Asset, Sender, Recipient common.Address
}

// NewSnapshot returns an empty snapshot of a block.
func NewSnapshot(block Block) *Snapshot {
	return &Snapshot{
		id: snapshots.Add(1), block: block,
		accounts: make(map[common.Hash]ownedAccount), tokens: make(map[chainAsset]struct{}), policies: make(map[Transfer]error),
	}
}

// Block returns the snapshot's block.
func (s *Snapshot) Block() Block { return s.block }

// Account returns the state of a lane if it has been filled in.
func (s *Snapshot) Account(laneID common.Hash) (Account, bool) {
	a, ok := s.accounts[laneID]
	return a.Account, ok
}

// SetAccount fills in a lane.
func (s *Snapshot) SetAccount(l Lane, a Account) {
	if len(s.accounts) >= MaxSnapshot {
		clear(s.accounts)
	}
	s.accounts[l.ID()] = ownedAccount{a, l.Sender}
	s.tokens[chainAsset{l.ChainID, l.Asset}] = struct{}{}
	s.filled++
}

// SetPolicy fills in whether a transfer is allowed. refusal is nil if it is, wraps [tx76.ErrReceivePolicy] if the
// recipient refuses it, and otherwise says why the token forbids it.
func (s *Snapshot) SetPolicy(t Transfer, refusal error) {
	if len(s.policies) >= MaxSnapshot {
		clear(s.policies)
	}
	s.policies[t] = refusal
	s.filled++
}

// HasPolicy reports whether a transfer's policy has been filled in.
func (s *Snapshot) HasPolicy(t Transfer) bool {
	_, ok := s.policies[t]
	return ok
}

// Merge adds the state in a snapshot of the same block. It ignores a snapshot of any other block.
func (s *Snapshot) Merge(other *Snapshot) {
	if other.block != s.block {
		return
	}
	if len(s.accounts)+len(other.accounts) > MaxSnapshot {
		clear(s.accounts)
	}
	maps.Copy(s.accounts, other.accounts)
	maps.Copy(s.tokens, other.tokens)
	s.filled++
	for t, refusal := range other.policies {
		s.SetPolicy(t, refusal)
	}
}

// Advance returns a snapshot of a later block. It keeps the lanes of all accounts except those in touched, which logs
// of the intervening blocks name, and keeps the policies unless policiesChanged is set. It moves the state out of s, so
// its cost is linear in touched, and s must be filled in again if it is still used.
func (s *Snapshot) Advance(block Block, touched []common.Address, policiesChanged bool) *Snapshot {
	next := NewSnapshot(block)
	next.accounts, s.accounts = s.accounts, next.accounts
	next.tokens, s.tokens = s.tokens, next.tokens
	for t := range next.tokens {
		for _, owner := range touched {
			delete(next.accounts, Lane{t.chainID, t.asset, owner}.ID())
		}
	}
	if !policiesChanged {
		next.policies, s.policies = s.policies, next.policies
	}
	return next
}

// Follow is like [Snapshot.Advance], but updates a lane instead of dropping it if step has enough details. It drops the
// lanes of accounts that step does not cover.
func (s *Snapshot) Follow(rules *Rules, block Block, step tx76.Progress) *Snapshot {
	if step.Followed != nil {
		maps.DeleteFunc(s.accounts, func(_ common.Hash, a ownedAccount) bool { return !step.Followed.Has(a.owner) })
	}
	if len(s.accounts) == 0 {
		step.Touched, step.Balances, step.Outcomes = nil, nil, nil // only policies are left to update
	}
	updated := make(map[common.Address]struct{}, len(step.Touched))
	for i := range step.Balances {
		m := &step.Balances[i]
		updated[m.Account] = struct{}{}
		id := Lane{rules.ChainID(), m.Token, m.Account}.ID()
		a, held := s.accounts[id]
		if !held {
			continue
		}
		if a.Balance.Add(&a.Balance, &m.In); a.Balance.Lt(&m.Out) {
			delete(s.accounts, id) // the update contradicts the cached balance
			continue
		}
		a.Balance.Sub(&a.Balance, &m.Out)
		s.accounts[id] = a
	}
	for i := range step.Outcomes {
		o := &step.Outcomes[i]
		updated[o.Sender] = struct{}{}
		lane, ours := rules.LaneOf(o.Sender, o.NonceKey)
		if !ours {
			continue
		}
		id := lane.ID()
		a, held := s.accounts[id]
		if !held {
			continue
		}
		if a.Nonce != o.Nonce || o.Partial {
			delete(s.accounts, id)
			continue
		}
		a.Nonce, a.Tip = o.Nonce+1, lane.PositionOf(o)
		s.accounts[id] = a
	}
	s.dropPolicies(step.PoliciesOf)
	read := slices.Clone(step.Leaving)
	for _, account := range step.Touched {
		if _, known := updated[account]; !known {
			read = append(read, account)
		}
	}
	return s.Advance(block, read, step.PoliciesChanged)
}

// dropPolicies drops the policies that involve any of the accounts as sender, recipient or token.
func (s *Snapshot) dropPolicies(accounts []common.Address) {
	if len(accounts) == 0 {
		return
	}
	changed := make(map[common.Address]bool, len(accounts))
	for _, a := range accounts {
		changed[a] = true
	}
	maps.DeleteFunc(s.policies, func(t Transfer, _ error) bool { return changed[t.Asset] || changed[t.Sender] || changed[t.Recipient] })
}

// Len returns the number of cached lanes.
func (s *Snapshot) Len() int { return len(s.accounts) }

// NeedError lists the chain state that a decision needs and the snapshot lacks. Fill it in and decide again.
type NeedError struct {
	Lanes     []Lane
	Transfers []Transfer
}

// Error lists the missing state.
func (e *NeedError) Error() string {
	var parts []string
	for _, l := range e.Lanes {
		parts = append(parts, fmt.Sprintf("lane of %s in %s", l.Sender, l.Asset))
	}
	for _, t := range e.Transfers {
		parts = append(parts, fmt.Sprintf("policy of %s for %s to %s", t.Asset, t.Sender, t.Recipient))
	}
	return "chain state not read yet: " + strings.Join(parts, ", ")
}
