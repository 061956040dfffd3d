package gossip

import (
	"errors"
	"slices"
	"sync"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/fair"
	"github.com/allegro-p2p/allegro/p2p/internal/quota"
)

// Each subscriber of payments and votes receives a copy of all traffic. Aggregators and browser tabs subscribe.
const (
	maxListeners       = 1_024
	maxSourceListeners = 64
)

// Cost returns the charge for a message that was not accepted: the number of signatures that fit into it. A known message
// requires only hashing.
func Cost(size int, reason error) int {
	if errors.Is(reason, fastpay.ErrKnown) {
		return 1 + size/4096
	}
	return 1 + size/256
}

// Inspector applies the limits for strangers before pubsub processes their messages. It is safe for concurrent use.
type Inspector struct {
	guard  *quota.Guard
	budget *quota.Budget
	pool   *fair.Pool // of listeners

	mu        sync.Mutex
	listeners map[peer.ID]fair.Source // guarded by mu
}

// NewInspector returns an Inspector that drops the messages of peers that have overdrawn a budget.
func NewInspector(guard *quota.Guard, budget *quota.Budget) *Inspector {
	return &Inspector{guard: guard, budget: budget, pool: fair.NewPool(maxListeners, maxSourceListeners), listeners: make(map[peer.ID]fair.Source)}
}

// Inspect removes the messages and subscriptions that exceed a limit. Such a message takes no room in the validation queue,
// and does not count as seen, so another peer can still deliver it.
func (i *Inspector) Inspect(from peer.ID, rpc *pubsub.RPC) error {
	if len(rpc.Publish) > 0 && !i.budget.Allow(from, 0) {
		rpc.Publish = nil
	}
	rpc.Subscriptions = slices.DeleteFunc(rpc.Subscriptions, func(s *pb.RPC_SubOpts) bool {
		_, kind, known := ParseTopic(s.GetTopicid())
		return known && s.GetSubscribe() && kind.ForQuorum() && !i.admitListener(from)
	})
	return nil
}

func (i *Inspector) admitListener(id peer.ID) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	source := i.guard.Source(id)
	if _, admitted := i.listeners[id]; admitted || source == fair.Local || i.guard.Address(id) == nil {
		return true
	}
	if !i.pool.Take(source, 1) {
		i.guard.Throttled("gossip")
		return false
	}
	i.listeners[id] = source
	return true
}

// Disconnected must be called after a connection has closed.
func (i *Inspector) Disconnected(id peer.ID) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if source, admitted := i.listeners[id]; admitted && i.guard.Address(id) == nil {
		i.pool.Release(source, 1)
		delete(i.listeners, id)
	}
}
