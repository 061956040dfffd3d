package replica

import (
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common/lru"
)

// slowPeriod is how long a validator is queried after the others once it has exceeded hedgeDelay.
const slowPeriod = 10 * time.Second

// slowPeers holds the time at which each peer was last slow. It is safe for concurrent use.
type slowPeers struct {
	last *lru.Cache[p2p.PeerID, time.Time]
}

func newSlowPeers() slowPeers {
	return slowPeers{lru.NewCache[p2p.PeerID, time.Time](fastpay.MaxMembers)}
}

func (s slowPeers) add(peer p2p.PeerID) { s.last.Add(peer, time.Now()) }

// next removes the peer to query next from a non-empty queue: the first validator that has not been slow, or else the first
// peer. Other peers never move ahead, because anybody can run many of them.
func (s slowPeers) next(queue []p2p.PeerInfo) (_ p2p.PeerInfo, rest []p2p.PeerInfo) {
	i := max(0, slices.IndexFunc(queue, func(p p2p.PeerInfo) bool {
		at, slow := s.last.Peek(p.ID)
		return p.Member != nil && (!slow || time.Since(at) >= slowPeriod)
	}))
	return queue[i], slices.Concat(queue[:i], queue[i+1:])
}
