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

// Block names a block of the chain. Time is in seconds.
type Block struct {
	Number uint64
	Hash   common.Hash
	Parent common.Hash
	Time   uint64
}

// MaxSnapshot bounds the lanes that a Snapshot holds, and its policies, at about
// 300 bytes each: what they are read for may be a payment that nobody votes for. A
// decision needs a few.
const MaxSnapshot = 65_536

// Snapshot is what a decision reads of the chain: lanes as they stand at one
// block, by its hash. Its owner fills in the lanes that a [NeedError] names. One
// that is full forgets what it holds, and is asked for it again. A Snapshot is not
// safe for concurrent use.
type Snapshot struct {
	id       uint64 // tells it from every other one
	filled   uint64 // how often something was filled in
	block    Block
	accounts map[common.Hash]ownedAccount // by lane id
	tokens   map[chainAsset]struct{}      // of those lanes
	policies map[Transfer]error
}

// holder is a lane's state with whose it is.
type ownedAccount struct {
	Account
	owner common.Address
}

// snapshots numbers the snapshots of a process. Nothing follows from the numbers but that
// two snapshots differ.
var snapshots atomic.Uint64

// purse is what the lanes of different owners have in common.
type chainAsset struct {
	chainID uint64
	asset   common.Address
}

// Transfer is a pair of accounts of which one may not be able to pay the other: the
// token forbids it (TIP-403), or the payee refuses it (TIP-1028).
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

// Block is the pinned block.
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

// SetPolicy fills in whether the sender can pay the recipient: nil, or why the
// token forbids it or, if that is [tx76.ErrReceivePolicy], the recipient refuses it.
func (s *Snapshot) SetPolicy(t Transfer, refusal error) {
	if len(s.policies) >= MaxSnapshot {
		clear(s.policies)
	}
	s.policies[t] = refusal
	s.filled++
}

// Advance returns the snapshot of a later block that keeps the lanes of accounts
// no log of the blocks between has touched and, unless a log has changed policies,
// which transfers a token forbids. It costs as much as accounts were touched, since it takes
// what s holds: s has to be filled in anew if it is still used.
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

// Follow returns the snapshot of a later block like [Snapshot.Advance], and brings the lanes
// up to date of which the step says enough: who knew one before knows it now. Lanes of accounts that
// the step does not tell of are forgotten.
func (s *Snapshot) Follow(rules *Rules, block Block, step tx76.Progress) *Snapshot {
	if step.Followed != nil {
		maps.DeleteFunc(s.accounts, func(_ common.Hash, a ownedAccount) bool { return !step.Followed.Has(a.owner) })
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
			delete(s.accounts, id) // it does not fit what was read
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

// reconsider forgets which transfers from accounts, to them or of them may be made.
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

// Len is the number of accounts held.
func (s *Snapshot) Len() int { return len(s.accounts) }

// NeedError says what a decision must know of the pinned block before it can be
// made: fill it in and decide again.
type NeedError struct {
	Lanes     []Lane
	Transfers []Transfer
}

// Error lists what is missing.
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
