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

// Tracer receives pubsub's events, which are the only way to see its drops. It updates metrics, counts drops for the
// log, and tracks the meshes. Pubsub calls it from its single event loop and from the validation workers, so its
// methods only count or hold a mutex briefly.
type Tracer struct {
	metrics   *Metrics
	changed   func()        // called after a mesh changes; must not block
	OnMessage func(peer.ID) // called with the sender of each message; must not block
	drops     *drops

	mu     sync.Mutex
	mesh   map[string]map[peer.ID]struct{} // by topic name; guarded by mu
	pruned map[string]bool                 // topics whose last mesh peer was pruned; guarded by mu

	first [firstCopies]firstCopy
}

// firstCopies is the number of messages whose arrival time is kept to measure the delay of duplicates. Duplicates
// arrive within milliseconds, and 4,096 messages are about one second at the highest rate. A collision loses one
// observation.
const firstCopies = 4096

// firstCopy is the arrival time of a message's first copy. Its fields are written without a lock; a torn write causes
// one wrong observation.
type firstCopy struct {
	id   atomic.Uint64 // the first 8 bytes of the message id
	nano atomic.Int64
}

var _ pubsub.RawTracer = (*Tracer)(nil)

// NewTracer returns a Tracer that calls changed after a mesh changes.
func NewTracer(m *Metrics, changed func()) *Tracer {
	return &Tracer{metrics: m, changed: changed, OnMessage: func(peer.ID) {}, drops: newDrops(), mesh: make(map[string]map[peer.ID]struct{}), pruned: make(map[string]bool)}
}

// metricsOf returns a topic's metrics, or nil for a foreign topic.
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

// MeshPeers returns the peers in a topic's mesh.
func (t *Tracer) MeshPeers(topic string) []peer.ID {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Collect(maps.Keys(t.mesh[topic]))
}

// Meshed reports whether a topic's mesh has a peer, or its last peer was pruned because that peer's mesh is full. In
// the second case flood publishing and IHAVE deliver the messages.
func (t *Tracer) Meshed(topic string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.mesh[topic]) > 0 || t.pruned[topic]
}

// remove removes p from a topic's mesh and reports whether it was there.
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

// OnNewOutboundStream does nothing, because the hello handshake tracks peers.
func (t *Tracer) OnNewOutboundStream(peer.ID, protocol.ID) {}

// OnClosedOutboundStream removes the peer from every mesh, because pubsub drops it without calling Prune.
func (t *Tracer) OnClosedOutboundStream(p peer.ID) {
	changed := false
	for _, topic := range t.MeshTopics() {
		changed = t.remove(p, topic) || changed
	}
	if changed {
		t.changed()
	}
}

// Join does nothing, because pubsub calls Graft for each mesh peer.
func (t *Tracer) Join(string) {}

// Leave empties the topic's mesh, so the Prune calls that follow have no effect.
func (t *Tracer) Leave(topic string) {
	for _, p := range t.MeshPeers(topic) {
		t.Prune(p, topic)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.pruned, topic)
}

// Graft adds a peer to a topic's mesh.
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

// Prune removes a peer from a topic's mesh.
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

// slot returns the entry for a message's first copy.
func (t *Tracer) slot(m *pubsub.Message) (*firstCopy, uint64) {
	if len(m.ID) < 8 {
		return nil, 0
	}
	id := binary.BigEndian.Uint64([]byte(m.ID[:8]))
	return &t.first[id%firstCopies], id
}

// ValidateMessage records when the first copy of a message arrived.
func (t *Tracer) ValidateMessage(m *pubsub.Message) {
	t.OnMessage(m.ReceivedFrom)
	if s, id := t.slot(m); s != nil {
		s.nano.Store(time.Now().UnixNano())
		s.id.Store(id)
	}
}

// DeliverMessage counts an accepted message.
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
		if reason != pubsub.RejectValidationFailed { // the topic validator counts those with their reject code
			_, kind, _ := ParseTopic(m.GetTopic())
			t.metrics.Rejected.WithLabelValues(kind.String(), strings.ReplaceAll(reason, " ", "_")).Inc()
		}
	}
}

// DuplicateMessage counts a duplicate and measures its delay.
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

// ThrottlePeer counts an RPC whose messages were skipped because the node is overloaded.
func (t *Tracer) ThrottlePeer(peer.ID) { t.throttled() }

func (t *Tracer) throttled() {
	t.metrics.dropThrottle.Inc()
	t.drops.count(dropThrottle)
}

// RecvRPC counts received bytes.
func (t *Tracer) RecvRPC(rpc *pubsub.RPC) { t.metrics.bytesIn.Add(float64(proto.Size(&rpc.RPC))) }

// SendRPC does nothing: the RPC is only queued.
func (t *Tracer) SendRPC(*pubsub.RPC, peer.ID) {}

// SendRPCCompleted counts sent bytes.
func (t *Tracer) SendRPCCompleted(rpc *pubsub.RPC, _ peer.ID, _ time.Duration) {
	t.metrics.bytesOut.Add(float64(proto.Size(&rpc.RPC)))
}

// DropRPC counts an RPC that did not fit into a peer's queue, and its messages.
func (t *Tracer) DropRPC(rpc *pubsub.RPC, _ peer.ID) {
	t.metrics.rpcDropped.Inc()
	t.metrics.dropOutbound.Add(float64(len(rpc.GetPublish())))
	t.drops.count(dropOutbound)
}

// UndeliverableMessage counts a message that a local subscription could not take. The node only relays topics, so a
// non-zero count indicates a bug.
func (t *Tracer) UndeliverableMessage(m *pubsub.Message) {
	if c := t.metricsOf(m.GetTopic()); c != nil {
		c.undeliverable.Inc()
	}
}
