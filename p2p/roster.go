package p2p

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/ethereum/go-ethereum/common"
	"github.com/libp2p/go-libp2p/core/network"
)

// voteKey is a validator's vote key as a map key.
type voteKey = [ed25519.PublicKeySize]byte

// helloInfo is the content of a peer's successful hello.
type helloInfo struct {
	role      Role
	version   string
	committee common.Hash
	member    ed25519.PublicKey // proven vote key; nil if none
	addrs     []string
	run       string // see featureRun
}

// roster tracks the connected peers, their hellos and vote keys, and the banned peers. A peer is "greeted" while it has
// a connection on which a hello succeeded. The roster is safe for concurrent use, and calls no callback with its mutex
// held.
type roster struct {
	metrics *metrics
	changed func() // called after a peer's state changes; must not block

	mu      sync.Mutex
	names   map[PeerID]string      // display names of configured peers
	peers   map[PeerID]*peerRecord // connected peers, and those whose leave event is pending
	members map[voteKey]PeerID     // the newest greeted peer for each proven key
	lost    map[voteKey]time.Time  // when a proven key lost its last peer
	bans    map[PeerID]ban         // at most maxBans
	pending map[PeerID]struct{}    // peers that may have an undelivered event
	wake    wake.Signal            // wakes dispatchEvents
}

type peerRecord struct {
	conns     map[network.Conn]bool // whether a hello succeeded on it
	hello     *helloInfo            // last successful hello; nil before the first
	problem   error                 // why the last hello failed
	since     time.Time             // when the first connection was opened
	joined    bool                  // a join event is pending
	left      bool                  // a leave event is pending
	announced bool                  // the last delivered event was a join
	requested common.Hash           // committee named in its last hello request
}

// greeted reports whether a hello succeeded on an open connection.
func (r *peerRecord) greeted() bool {
	for _, ok := range r.conns {
		if ok {
			return true
		}
	}
	return false
}

// ban records why a peer is not dialed, and until when.
type ban struct {
	reason   string
	until    time.Time
	outdated bool // the peer supports only protocol version 1
}

const (
	// maxBans limits the remembered bans, because an attacker can generate peer ids for free.
	maxBans = 1024
	// wrongNetworkBan is how long a peer with a different network file is not dialed, while its operator fixes the
	// file. The peer may still dial this node.
	wrongNetworkBan = 30 * time.Second
	// outdatedBan is the same for an outdated peer.
	outdatedBan = 30 * time.Second
	// forgedBan is the same for a peer that falsely claims to be a validator.
	forgedBan = 10 * time.Minute
)

func newRoster(m *metrics, names map[PeerID]string, changed func()) *roster {
	return &roster{
		metrics: m,
		names:   names,
		changed: changed,
		peers:   make(map[PeerID]*peerRecord),
		members: make(map[voteKey]PeerID),
		lost:    make(map[voteKey]time.Time),
		bans:    make(map[PeerID]ban),
		pending: make(map[PeerID]struct{}),
		wake:    wake.NewSignal(),
	}
}

func (r *roster) rename(names map[PeerID]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.names = names
}

func (r *roster) nameOf(id PeerID) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.names[id]
}

func (r *roster) connected(c network.Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	rec := r.peers[c.RemotePeer()]
	if rec == nil {
		rec = &peerRecord{conns: make(map[network.Conn]bool), since: time.Now()}
		r.peers[c.RemotePeer()] = rec
	}
	rec.conns[c] = false
}

func (r *roster) disconnected(c network.Conn) {
	r.mu.Lock()
	id := c.RemotePeer()
	rec := r.peers[id]
	if rec == nil {
		r.mu.Unlock()
		return
	}
	wasGreeted := rec.greeted()
	delete(rec.conns, c)
	if wasGreeted && !rec.greeted() {
		rec.left = true
		r.unbindLocked(id, rec)
		r.metrics.peers.WithLabelValues(rec.hello.role.label()).Dec()
	}
	r.markPendingLocked(id)
	r.mu.Unlock()
	r.changed()
}

// unbindLocked removes id as the holder of its vote key. Another greeted peer that has proved the same key replaces it.
func (r *roster) unbindLocked(id PeerID, rec *peerRecord) {
	if rec.hello.member == nil {
		return
	}
	key := voteKey(rec.hello.member)
	if r.members[key] != id {
		return
	}
	delete(r.members, key)
	r.lost[key] = time.Now()
	for other, rec := range r.peers {
		if other != id && rec.greeted() && rec.hello.member.Equal(ed25519.PublicKey(key[:])) {
			r.members[key] = other
			delete(r.lost, key)
		}
	}
}

// recordHello records a successful hello on c and returns the peer's other connections. It returns false if c has
// already closed.
func (r *roster) recordHello(c network.Conn, g *helloInfo) (older []network.Conn, ok bool) {
	r.mu.Lock()
	id := c.RemotePeer()
	rec := r.peers[id]
	if rec == nil {
		r.mu.Unlock()
		return nil, false
	}
	if _, ok := rec.conns[c]; !ok {
		r.mu.Unlock()
		return nil, false
	}
	for other := range rec.conns {
		if other != c {
			older = append(older, other)
		}
	}
	if rec.greeted() {
		r.metrics.peers.WithLabelValues(rec.hello.role.label()).Dec()
		r.unbindLocked(id, rec)
	}
	rec.conns[c] = true
	rec.hello = g
	rec.problem = nil
	rec.joined = true
	delete(r.bans, id)
	if g.member != nil {
		r.members[voteKey(g.member)] = id
		delete(r.lost, voteKey(g.member))
	}
	r.metrics.peers.WithLabelValues(g.role.label()).Inc()
	r.markPendingLocked(id)
	r.mu.Unlock()
	r.changed()
	return older, true
}

// committeeChanged records the committee named in a peer's hello request, and reports whether it named a different one
// before. initial counts as named before the first request, unless it is zero.
func (r *roster) committeeChanged(id PeerID, committee, initial common.Hash) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	rec := r.peers[id]
	if rec == nil {
		return false
	}
	before := cmp.Or(rec.requested, initial)
	rec.requested = committee
	return before != (common.Hash{}) && before != committee
}

// fail records why a hello on c failed.
func (r *roster) fail(c network.Conn, problem error) {
	r.mu.Lock()
	if rec := r.peers[c.RemotePeer()]; rec != nil {
		rec.problem = problem
	}
	r.mu.Unlock()
	r.changed()
}

func (r *roster) ban(id PeerID, reason string, d time.Duration) {
	r.mu.Lock()
	r.banLocked(id, ban{reason: reason, until: time.Now().Add(d)})
	r.mu.Unlock()
	r.changed()
}

// banOutdated bans an outdated peer and reports whether it was already known to be outdated.
func (r *roster) banOutdated(id PeerID, reason string) (again bool) {
	r.mu.Lock()
	again = r.bans[id].outdated
	r.banLocked(id, ban{reason: reason, until: time.Now().Add(outdatedBan), outdated: true})
	r.mu.Unlock()
	r.changed()
	return again
}

func (r *roster) banLocked(id PeerID, ref ban) {
	if _, in := r.bans[id]; !in && len(r.bans) >= maxBans {
		r.evictBanLocked()
	}
	r.bans[id] = ref
}

// evictBanLocked removes the ban that expires first.
func (r *roster) evictBanLocked() {
	var first PeerID
	for id, ref := range r.bans {
		if first == "" || ref.until.Before(r.bans[first].until) {
			first = id
		}
	}
	delete(r.bans, first)
}

// banOf returns the reason and the remaining time of a peer's ban.
func (r *roster) banOf(id PeerID) (reason string, left time.Duration, refused bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	ref, ok := r.bans[id]
	left = time.Until(ref.until)
	if !ok || left <= 0 {
		return "", 0, false
	}
	return ref.reason, left, true
}

// peerOf returns the greeted peer that has proved a vote key.
func (r *roster) peerOf(key ed25519.PublicKey) (PeerID, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	id, ok := r.members[voteKey(key)]
	return id, ok
}

// since returns when a validator connected or, if it is disconnected, when it was lost. It returns zero if the
// validator has never connected.
func (r *roster) since(key ed25519.PublicKey) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	if id, ok := r.members[voteKey(key)]; ok {
		return r.peers[id].since
	}
	return r.lost[voteKey(key)]
}

func (r *roster) isGreeted(id PeerID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	rec := r.peers[id]
	return rec != nil && rec.greeted()
}

// greetedConns returns a peer's last hello, and the connections on which one has succeeded.
func (r *roster) greetedConns(id PeerID) (last *helloInfo, conns []network.Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	rec := r.peers[id]
	if rec == nil {
		return nil, nil
	}
	for c, greeted := range rec.conns {
		if greeted {
			conns = append(conns, c)
		}
	}
	return rec.hello, conns
}

func (r *roster) greetedPeers() []PeerID {
	r.mu.Lock()
	defer r.mu.Unlock()
	var ids []PeerID
	for id, rec := range r.peers {
		if rec.greeted() {
			ids = append(ids, id)
		}
	}
	return ids
}

// committeeOf returns the committee that a greeted peer named in its hello.
func (r *roster) committeeOf(id PeerID) (common.Hash, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	rec := r.peers[id]
	if rec == nil || !rec.greeted() {
		return common.Hash{}, false
	}
	return rec.hello.committee, true
}

func (r *roster) isConnected(id PeerID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	rec := r.peers[id]
	return rec != nil && len(rec.conns) > 0
}

// appScore returns the application-specific part of a peer's gossip score.
func (r *roster) appScore(id PeerID) float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if ref, ok := r.bans[id]; ok && time.Now().Before(ref.until) {
		return gossip.RefusedScore
	}
	if rec := r.peers[id]; rec != nil && rec.hello != nil && rec.hello.member != nil && r.members[voteKey(rec.hello.member)] == id {
		return gossip.ValidatorScore
	}
	return 0
}

func (r *roster) markPendingLocked(id PeerID) {
	r.pending[id] = struct{}{}
	r.wake.Notify()
}

// dispatchEvents delivers join and leave events until ctx ends, one at a time and in order for each peer. Pending
// events are bounded by the number of peers.
func (r *roster) dispatchEvents(ctx context.Context, notify func(PeerEvent)) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.wake:
		}
		for _, e := range r.takeEvents() {
			notify(e)
		}
	}
}

// takeEvents returns the pending events and removes the records of disconnected peers.
func (r *roster) takeEvents() []PeerEvent {
	r.mu.Lock()
	defer r.mu.Unlock()
	var events []PeerEvent
	for _, id := range slices.Sorted(maps.Keys(r.pending)) {
		rec := r.peers[id]
		if rec == nil {
			continue
		}
		if rec.left && rec.announced {
			events = append(events, PeerEvent{Peer: r.infoLocked(id, rec)})
			rec.announced = false
		}
		rec.left = false
		if rec.joined && rec.greeted() {
			events = append(events, PeerEvent{Joined: true, Peer: r.infoLocked(id, rec)})
			rec.announced = true
		}
		rec.joined = false
		if len(rec.conns) == 0 {
			delete(r.peers, id)
		}
	}
	clear(r.pending)
	return events
}
