package gossip

import (
	"context"
	"iter"
	"maps"
	"slices"
	"sync"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
)

// Forwarded is the ValidatorData of a message that a [Forwarder] sends. The topic's validator must accept it.
type Forwarded struct{}

// Forwarder sends messages to selected peers. Pubsub forwards an accepted message to the whole mesh, but lets a node publish
// one that it has ignored. It is safe for concurrent use.
type Forwarder struct {
	mu     sync.RWMutex   // read-locked during a Forward, which would block forever if pubsub stopped meanwhile
	pubsub *pubsub.PubSub // nil once closed
}

// NewForwarder returns a Forwarder. Close it before ps stops.
func NewForwarder(ps *pubsub.PubSub) *Forwarder { return &Forwarder{pubsub: ps} }

// Forward queues a message for some of a topic's subscribers. Subscribers outside the mesh learn of it by IHAVE, as usual.
func (f *Forwarder) Forward(ctx context.Context, topic *pubsub.Topic, data []byte, to []peer.ID) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if f.pubsub == nil {
		return pubsub.ErrTopicClosed
	}
	var batch pubsub.MessageBatch
	if err := topic.AddToBatch(ctx, &batch, data, pubsub.WithValidatorData(Forwarded{})); err != nil {
		return err
	}
	return f.pubsub.PublishBatch(&batch, func(o *pubsub.BatchPublishOptions) error {
		o.Strategy = &selection{to, make(map[peer.ID]*pubsub.RPC)}
		return nil
	})
}

// Close waits for the calls of Forward in progress. Later ones fail.
func (f *Forwarder) Close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pubsub = nil
}

// selection is a [pubsub.RPCScheduler] for one message that omits all other peers.
type selection struct {
	peers []peer.ID
	rpcs  map[peer.ID]*pubsub.RPC
}

func (s *selection) AddRPC(to peer.ID, _ string, rpc *pubsub.RPC) {
	if slices.Contains(s.peers, to) {
		s.rpcs[to] = rpc
	}
}

func (s *selection) All() iter.Seq2[peer.ID, *pubsub.RPC] { return maps.All(s.rpcs) }
