package tempo

import (
	"sync"

	"github.com/ethereum/go-ethereum/common"
	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

const (
	// maxRecentAccounts bounds the accounts that a [Follower] lists in its queries for a block's transfers.
	maxRecentAccounts = 4_096
	// outcomeGas is an estimate of the gas of a payment between existing accounts, rounded up.
	outcomeGas = 100_000
	// maxOtherGas is enough for about 500 transfers, whose logs are as large as the lists of maxRecentAccounts.
	maxOtherGas = 30_000_000
)

// scope returns the accounts whose transfers are read from a block whose outcomes are known, or nil for all accounts.
//
// A list of the recent accounts invalidates the cached state of evicted ones, which must be read again when they next pay.
// Once the list is full, all transfers are therefore read instead, unless the block has many besides its outcomes.
func (b *block) scope(recent *tx76.Accounts) *tx76.Accounts {
	if len(recent.List()) == maxRecentAccounts && b.senders == nil && b.gasUsed <= uint64(len(b.outcomes))*outcomeGas+maxOtherGas {
		return nil
	}
	return recent
}

// recentAccounts is the set of recently read accounts. It is safe for concurrent use.
type recentAccounts struct {
	mu     sync.Mutex // guards the fields below
	recent *lru.Cache[common.Address, struct{}]
	set    *tx76.Accounts // cached snapshot; nil after a change
}

// add inserts an account, and evicts the least recently read one if the set is full.
func (k *recentAccounts) add(account common.Address) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if _, known := k.recent.Get(account); !known {
		k.recent.Add(account, struct{}{})
		k.set = nil
	}
}

// snapshot returns the current accounts as an immutable set.
func (k *recentAccounts) snapshot() *tx76.Accounts {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.set == nil {
		k.set = tx76.NewAccounts(k.recent.Keys()...)
	}
	return k.set
}
