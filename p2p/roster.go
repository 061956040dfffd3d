package p2p

import (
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

// greeting is what a peer said and proved in hello.
type helloInfo struct {
	role      Role
	version   string
	committee common.Hash
	member    ed25519.PublicKey // proven vote key; nil if none
	addrs     []string
}

// roster knows the connected peers: what their hellos said, who of them is a
// validator, and who was refused. Safe for concurrent use; nothing is called with
// the mutex held.
type roster struct {
	metrics *metrics
	changed func() // called after a peer came or left; must not block

	mu      sync.Mutex
	names   map[PeerID]string      // of configured peers, for people
	peers   map[PeerID]*peerRecord // connected ones, and those whose leaving is not told yet
	members map[voteKey]PeerID     // greeted peers by proven key, the newest one
	lost    map[voteKey]time.Time  // since when nobody speaks for a key that somebody has proved
	bans    map[PeerID]ban         // at most maxRefusals
	pending map[PeerID]struct{}    // peers that the announcer must look at
	wake    wake.Signal            // of size 1: wakes the announcer
}

// peerRecord is a peer with a connection.
type peerRecord struct {
	conns     map[network.Conn]bool // whether a hello succeeded on it
	hello     *helloInfo            // of the last successful hello; nil before
	problem   error                 // why the last hello failed
	since     time.Time             // of the first connection
	joined    bool                  // a hello succeeded that consumers were not told of
	left      bool                  // all greeted connections are gone, and consumers were not told
	announced bool                  // consumers were told that it is here
	requested common.Hash           // the committee that its last hello asked for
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

// refusal is why a peer is not wanted, and until when it is not dialed.
type ban struct {
	reason   string
	until    time.Time
	outdated bool // it speaks the protocol of older versions alone
}

const (
	// maxRefusals bounds the memory of refusals: an attacker makes peer ids for
	// nothing.
	maxBans = 1024
	// refuseNetwork is how long a peer with another network file is not dialed: its
	// operator mends the file meanwhile. It may dial us before.
	wrongNetworkBan = 30 * time.Second
	// refuseOutdated is the same for a peer that is too old.
	outdatedBan = 30 * time.Second
	// refuseForged is the same for a false claim of membership.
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

// rename replaces the names of configured peers.
func (r *roster) rename(names map[PeerID]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.names = names
}

// nameOf names a configured peer for people.
func (r *roster) nameOf(id PeerID) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.names[id]
}

// connected notes a new connection.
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

// disconnected notes that a connection is gone.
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

// unbindLocked forgets that id speaks for a validator. Another greeted peer that has
// proved the same key takes its place.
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

// welcome notes that a hello succeeded on c, and returns the peer's older
// connections. It returns false if c is gone already.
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

// moved notes which committee a peer's hello asks for, and reports whether it was another one before.
func (r *roster) committeeChanged(id PeerID, committee common.Hash) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	rec := r.peers[id]
	if rec == nil {
		return false
	}
	before := rec.requested
	rec.requested = committee
	return before != (common.Hash{}) && before != committee
}

// fail notes why a hello on c failed.
func (r *roster) fail(c network.Conn, problem error) {
	r.mu.Lock()
	if rec := r.peers[c.RemotePeer()]; rec != nil {
		rec.problem = problem
	}
	r.mu.Unlock()
	r.changed()
}

// refuse remembers that id is not wanted for a while.
func (r *roster) ban(id PeerID, reason string, d time.Duration) {
	r.mu.Lock()
	r.banLocked(id, ban{reason: reason, until: time.Now().Add(d)})
	r.mu.Unlock()
	r.changed()
}

// refuseOutdated remembers that id is too old to work with. It reports whether that was
// known.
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

// evictRefusalLocked forgets the refusal that ends first.
func (r *roster) evictBanLocked() {
	var first PeerID
	for id, ref := range r.bans {
		if first == "" || ref.until.Before(r.bans[first].until) {
			first = id
		}
	}
	delete(r.bans, first)
}

// refusal returns why id is refused and for how much longer.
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

// speaker returns the greeted peer that proved a vote key.
func (r *roster) peerOf(key ed25519.PublicKey) (PeerID, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	id, ok := r.members[voteKey(key)]
	return id, ok
}

// since returns since when a validator is connected or, if it is not, since when not:
// zero if it never was.
func (r *roster) since(key ed25519.PublicKey) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	if id, ok := r.members[voteKey(key)]; ok {
		return r.peers[id].since
	}
	return r.lost[voteKey(key)]
}

// isGreeted reports whether id is connected and its hello succeeded.
func (r *roster) isGreeted(id PeerID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	rec := r.peers[id]
	return rec != nil && rec.greeted()
}

// greetedPeers returns the peers whose hello succeeded.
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

// committeeOf returns the committee that a greeted peer named in hello.
func (r *roster) committeeOf(id PeerID) (common.Hash, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	rec := r.peers[id]
	if rec == nil || !rec.greeted() {
		return common.Hash{}, false
	}
	return rec.hello.committee, true
}

// isConnected reports whether id has a connection.
func (r *roster) isConnected(id PeerID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	rec := r.peers[id]
	return rec != nil && len(rec.conns) > 0
}

// standing is a peer's score beside its messages.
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

// newsLocked makes the announcer look at id.
func (r *roster) markPendingLocked(id PeerID) {
	r.pending[id] = struct{}{}
	r.wake.Notify()
}

// announce tells consumers who came and who left, one at a time and each peer's in
// order, until ctx ends. What is pending is bounded by the connected peers.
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

// takeNews returns what consumers must be told, and forgets peers that are gone.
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
