package gossip

import (
	"encoding/binary"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"google.golang.org/protobuf/proto"
)

// tracer is how pubsub says what it did: every drop in it is silent otherwise. It
// counts, has drops warned of, and knows the meshes. Its methods are called from
// pubsub's one event loop and from the validation workers: they only count, or hold a
// mutex that nobody keeps.
type Tracer struct {
	metrics   *Metrics
	changed   func()        // called after a mesh changed; must not block
	OnMessage func(peer.ID) // called with whom a message comes from; must not block
	drops     *drops

	mu     sync.Mutex
	mesh   map[string]map[peer.ID]struct{} // by topic name; guarded by mu
	pruned map[string]bool                 // topics whose last mesh peer pruned us; guarded by mu

	first [firstCopies]firstCopy
}

// firstCopies is the number of messages whose first copy is remembered for the
// duplicate delay: duplicates come within milliseconds, and 4,096 messages are
// about a second's at the highest rate. A collision loses one observation.
const firstCopies = 4096

// firstCopy is when the first copy of a message came. The two are written without
// a lock: a torn pair is one odd observation.
type firstCopy struct {
	id   atomic.Uint64 // the first 8 bytes of the message id
	nano atomic.Int64
}

var _ pubsub.RawTracer = (*Tracer)(nil)

func NewTracer(m *Metrics, changed func()) *Tracer {
	return &Tracer{metrics: m, changed: changed, OnMessage: func(peer.ID) {}, drops: newDrops(), mesh: make(map[string]map[peer.ID]struct{}), pruned: make(map[string]bool)}
}

// of returns the counters of a topic; nil for one that is not ours.
func (t *Tracer) metricsOf(topic string) *TopicMetrics {
	_, kind, ok := ParseTopic(topic)
	if !ok {
		return nil
	}
	return &t.metrics.Topics[kind]
}

// MeshTopics returns the topics whose mesh has a peer.
func (t *Tracer) MeshTopics() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Collect(maps.Keys(t.mesh))
}

// meshPeers returns the peers in a topic's mesh.
func (t *Tracer) MeshPeers(topic string) []peer.ID {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Collect(maps.Keys(t.mesh[topic]))
}

// meshed reports whether a topic's mesh has a peer, or the neighbours have no room
// in theirs: then flood publish and IHAVE carry the messages.
func (t *Tracer) Meshed(topic string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.mesh[topic]) > 0 || t.pruned[topic]
}

// remove takes p out of a topic's mesh and reports whether it was in it.
func (t *Tracer) remove(p peer.ID, topic string) bool {
	t.mu.Lock()
	_, in := t.mesh[topic][p]
	delete(t.mesh[topic], p)
	if len(t.mesh[topic]) == 0 {
		delete(t.mesh, topic)
	}
	t.mu.Unlock()
	if m := t.metricsOf(topic); m != nil && in {
		m.Mesh.Dec()
	}
	return in
}

// OnNewOutboundStream does nothing: hello tells about peers.
func (t *Tracer) OnNewOutboundStream(peer.ID, protocol.ID) {}

// OnClosedOutboundStream takes the peer out of every mesh: pubsub forgets it
// without a Prune.
func (t *Tracer) OnClosedOutboundStream(p peer.ID) {
	changed := false
	for _, topic := range t.MeshTopics() {
		changed = t.remove(p, topic) || changed
	}
	if changed {
		t.changed()
	}
}

// Join does nothing: pubsub grafts each peer of the mesh then.
func (t *Tracer) Join(string) {}

// Leave empties the topic's mesh; the prunes that follow find nothing.
func (t *Tracer) Leave(topic string) {
	for _, p := range t.MeshPeers(topic) {
		t.Prune(p, topic)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.pruned, topic)
}

// Graft puts a peer into a topic's mesh.
func (t *Tracer) Graft(p peer.ID, topic string) {
	t.mu.Lock()
	peers := t.mesh[topic]
	if peers == nil {
		peers = make(map[peer.ID]struct{})
		t.mesh[topic] = peers
	}
	_, in := peers[p]
	peers[p] = struct{}{}
	delete(t.pruned, topic)
	t.mu.Unlock()
	if in {
		return
	}
	if m := t.metricsOf(topic); m != nil {
		m.Graft.Inc()
		m.Mesh.Inc()
	}
	t.changed()
}

// Prune takes a peer out of a topic's mesh.
func (t *Tracer) Prune(p peer.ID, topic string) {
	if !t.remove(p, topic) {
		return
	}
	t.mu.Lock()
	if len(t.mesh[topic]) == 0 {
		t.pruned[topic] = true
	}
	t.mu.Unlock()
	if m := t.metricsOf(topic); m != nil {
		m.Prune.Inc()
	}
	t.changed()
}

// slot returns where the first copy of a message is remembered.
func (t *Tracer) slot(m *pubsub.Message) (*firstCopy, uint64) {
	if len(m.ID) < 8 {
		return nil, 0
	}
	id := binary.BigEndian.Uint64([]byte(m.ID[:8]))
	return &t.first[id%firstCopies], id
}

// ValidateMessage notes when the first copy of a message came.
func (t *Tracer) ValidateMessage(m *pubsub.Message) {
	t.OnMessage(m.ReceivedFrom)
	if s, id := t.slot(m); s != nil {
		s.nano.Store(time.Now().UnixNano())
		s.id.Store(id)
	}
}

// DeliverMessage counts a message that was accepted; most go on to others.
func (t *Tracer) DeliverMessage(m *pubsub.Message) {
	if c := t.metricsOf(m.GetTopic()); c != nil {
		c.delivered.Inc()
	}
}

// RejectMessage counts a message that was not forwarded.
func (t *Tracer) RejectMessage(m *pubsub.Message, reason string) {
	c := t.metricsOf(m.GetTopic())
	if c == nil {
		return
	}
	switch reason {
	case pubsub.RejectValidationIgnored:
		if _, redundant := m.ValidatorData.(Redundant); redundant {
			c.delivered.Inc()
		} else {
			c.ignored.Inc()
		}
	case pubsub.RejectValidationQueueFull:
		c.dropValidate.Inc()
		t.drops.count(dropValidate)
	case pubsub.RejectValidationThrottled:
		t.throttled()
	default:
		c.rejected.Inc()
		if reason != pubsub.RejectValidationFailed { // which the validator counts, with its code
			_, kind, _ := ParseTopic(m.GetTopic())
			t.metrics.Rejected.WithLabelValues(kind.String(), strings.ReplaceAll(reason, " ", "_")).Inc()
		}
	}
}

// DuplicateMessage counts a further copy and how late it is.
func (t *Tracer) DuplicateMessage(m *pubsub.Message) {
	t.OnMessage(m.ReceivedFrom)
	c := t.metricsOf(m.GetTopic())
	if c == nil {
		return
	}
	c.duplicate.Inc()
	if s, id := t.slot(m); s != nil && s.id.Load() == id {
		c.duplicateDelay.Observe(time.Duration(time.Now().UnixNano() - s.nano.Load()).Seconds())
	}
}

// ThrottlePeer counts RPCs whose messages the overloaded node did not look at.
func (t *Tracer) ThrottlePeer(peer.ID) { t.throttled() }

func (t *Tracer) throttled() {
	t.metrics.dropThrottle.Inc()
	t.drops.count(dropThrottle)
}

// RecvRPC counts bytes.
func (t *Tracer) RecvRPC(rpc *pubsub.RPC) { t.metrics.bytesIn.Add(float64(proto.Size(&rpc.RPC))) }

// SendRPC does nothing: the RPC is only queued.
func (t *Tracer) SendRPC(*pubsub.RPC, peer.ID) {}

// SendRPCCompleted counts bytes.
func (t *Tracer) SendRPCCompleted(rpc *pubsub.RPC, _ peer.ID, _ time.Duration) {
	t.metrics.bytesOut.Add(float64(proto.Size(&rpc.RPC)))
}

// DropRPC counts an RPC that did not fit into a peer's queue, and its messages.
func (t *Tracer) DropRPC(rpc *pubsub.RPC, _ peer.ID) {
	t.metrics.rpcDropped.Inc()
	t.metrics.dropOutbound.Add(float64(len(rpc.GetPublish())))
	t.drops.count(dropOutbound)
}

// UndeliverableMessage counts a message that no subscriber took. Topics are joined
// without subscribers, so that a count here means a fault.
func (t *Tracer) UndeliverableMessage(m *pubsub.Message) {
	if c := t.metricsOf(m.GetTopic()); c != nil {
		c.undeliverable.Inc()
	}
}
