package gossip

import (
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/protocol"
)

const (
	// LargeCommittee is the committee size above which the mesh uses the parameters of an open network, because direct
	// connections no longer deliver every message in one hop.
	LargeCommittee = 50

	// Heartbeat is the interval for repairing meshes and sending IHAVE. Forwarding does not wait for it, so a shorter
	// interval would not speed up payments.
	Heartbeat = 500 * time.Millisecond
	// firstHeartbeat lets a mesh form soon after the first connections.
	firstHeartbeat = 50 * time.Millisecond
	// History and HistoryGossip are counted in heartbeats. Messages of the last 1.5 s are offered by IHAVE, and those
	// of the last 5 s can be fetched.
	History       = 10
	HistoryGossip = 3

	// SeenTTL is how long identical messages are dropped as duplicates. After that the sink detects them. At 2,000
	// messages a second the cache holds 240,000 ids of 20 bytes.
	SeenTTL = 120 * time.Second

	// announceSize is the size from which a receiver sends IDONTWANT to its mesh. That costs each mesh peer about as much
	// as a duplicate of this size, and most messages are not forwarded at all.
	announceSize = 32 << 10

	// MaxRPCSize fits the largest payload and its framing.
	MaxRPCSize = fastpay.MaxMessageSize + 4<<10

	// MaxSubscriptions limits the topics in one subscription message. It fits four kinds for four committees, and many
	// kinds that later versions may add.
	MaxSubscriptions = 128
)

// Params returns the mesh parameters for a committee of n validators. Flood publishing delivers a message to every
// connected peer in one hop, so the mesh only adds redundancy. It costs about n·(D-1) duplicates per message, and a D
// of 3 or 4 is enough against loss.
func Params(n int) pubsub.GossipSubParams {
	p := pubsub.DefaultGossipSubParams()
	if n > LargeCommittee {
		p.D, p.Dlo, p.Dhi, p.Dout, p.Dscore, p.Dlazy = 8, 6, 12, 3, 6, 12
	} else {
		p.D = max(2, min(n-1, 4)) // pubsub rejects 1
		p.Dlo = max(p.D-1, 1)
		p.Dhi = p.D + 4
		p.Dout = max(min(p.Dlo-1, p.D/2-1), 0) // pubsub requires it to be below Dlo and below D/2
		p.Dscore = p.D
		p.Dlazy = 6
	}
	p.HeartbeatInterval = Heartbeat
	p.HeartbeatInitialDelay = firstHeartbeat
	p.HistoryLength = History
	p.HistoryGossip = HistoryGossip
	p.IDontWantMessageThreshold = announceSize
	return p
}

// Protocols lists the supported gossipsub versions in order of preference.
var Protocols = []protocol.ID{pubsub.GossipSubID_v13, pubsub.GossipSubID_v12, pubsub.GossipSubID_v11}
