package tempo

import (
	"sync"

	"github.com/ethereum/go-ethereum/common"
	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// maxKnown bounds the accounts that a [Follower] asks about in each block. Who pays after as many
// others were read is read again, which costs two queries.
const maxRecentAccounts = 4_096

// knownAccounts are those that were read lately. Safe for concurrent use.
type recentAccounts struct {
	mu     sync.Mutex // guards what follows
	recent *lru.Cache[common.Address, struct{}]
	set    *tx76.Accounts // nil: it has changed since
}

// add puts in an account, in place of the one that was read the longest ago if there are too many.
func (k *recentAccounts) add(account common.Address) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if _, known := k.recent.Get(account); !known {
		k.recent.Add(account, struct{}{})
		k.set = nil
	}
}

// now returns the accounts there are.
func (k *recentAccounts) snapshot() *tx76.Accounts {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.set == nil {
		k.set = tx76.NewAccounts(k.recent.Keys()...)
	}
	return k.set
}
