package p2p

import (
	"sync/atomic"

	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
)

// reach says how far a message of a room goes in one hop: its publisher sends it to every
// subscriber that it is connected to. What all members have from there, and what nobody
// else subscribes to, need not be forwarded; that would cost four times what receiving does.
type reach struct {
	members     atomic.Int64                   // members that subscribe to payments and are connected, this node included
	signers     atomic.Pointer[map[PeerID]int] // by the peers that speak for them; never changed, only replaced
	membersOnly [gossip.Kinds]atomic.Bool      // nobody else subscribes here
}

// survey finds out how far the messages of a room go. It is called whenever a peer or a
// subscription has changed.
func (n *Node) updateReach(r *committeeTopics) {
	signers := make(map[PeerID]int)
	for i := range r.committee.Len() {
		key := r.committee.Key(i)
		if key.Equal(n.cfg.ValidatorKey) {
			signers[n.host.ID()] = i
		} else if id, ok := n.roster.peerOf(key); ok {
			signers[id] = i
		}
	}
	reached := 0
	for id := range signers {
		if id == n.host.ID() || r.subscribesToQuorumTopics(id) {
			reached++
		}
	}
	r.reach.members.Store(int64(reached))
	r.reach.signers.Store(&signers)
	for kind := range gossip.Kind(gossip.Kinds) {
		only := true
		for _, id := range r.subscribersOf(kind) {
			_, member := signers[id]
			only = only && member
		}
		r.reach.membersOnly[kind].Store(only)
	}
}

// provenance is what is known of where a message comes from.
type provenance struct {
	reached uint64 // members that have it from its publisher, as that one says
	author  int    // the member that signed it; nobody if it is no member's
}

// nobody is the author of what no member signs.
const noAuthor = -1

// settled reports whether a message that came from a peer need not be forwarded: it has
// reached everybody who wants it. A member that this node does not reach either is not
// waited for.
//
// A member may send different votes to different peers, and say that all have them. Then
// nobody sees that they contradict each other, unless somebody forwards them. So one of those
// that got votes from their author does, on average: each decides by chance, which is a
// number in [0,1) that the author cannot know. Votes that came from somebody else did not
// reach this peer, whatever the author says.
func (r *committeeTopics) redundant(kind gossip.Kind, from PeerID, p provenance, random func() float64) bool {
	members := r.reach.members.Load()
	if p.reached < uint64(members) || !r.reach.membersOnly[kind].Load() || kind == gossip.Evidence {
		return false
	}
	if kind != gossip.Cert {
		return true
	}
	signers := r.reach.signers.Load()
	if signer, member := (*signers)[from]; !member || signer != p.author {
		return false
	}
	return random()*float64(members-1) >= 1
}
