package tempo

import (
	"sync"

	"github.com/ethereum/go-ethereum/common"
	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// maxRecentAccounts bounds the accounts whose transfers a [Follower] requests for each block. An evicted account must
// be read again when it next pays, which costs two calls.
const maxRecentAccounts = 4_096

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
