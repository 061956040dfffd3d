package gossip

import (
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
)

// Peer scores (section 3): penalties for what no honest peer does, and trust for
// the committee. Deliveries are not scored: a small network would unmesh itself. Nor is who
// shares an address with others (P6), which counts whoever was there within the hour: one office,
// or somebody who reloads a page. The resource manager bounds the connections of an address.
const (
	// A score below gossipThreshold gets no IHAVE, below publishThreshold no own
	// messages, below graylistThreshold is not listened to.
	GossipThreshold   = -500
	PublishThreshold  = -1000
	GraylistThreshold = -2500
	// acceptPXThreshold is above what anybody can have: addresses are configured, and nobody
	// sends this node to others.
	acceptPXThreshold = 2 * ValidatorScore
	// opportunisticGraftThreshold is the median score below which a mesh looks for
	// better peers.
	opportunisticGraftThreshold = 3.5

	// invalidMessage is P4: squared count of rejected messages. With the weight of
	// their topic one rejected CertBatch costs 500 and five tx messages do.
	invalidBatchWeight   = -1000
	invalidMessageWeight = -200
	batchTopicWeight     = 0.5
	otherTopicWeight     = 0.1

	// P7, for grafting in spite of a prune and for promises not kept. A peer that was
	// killed and comes back knows of no prune: it grafts each topic again, which within
	// 10 s of the prune counts twice. behaviourThreshold forgives eight such restarts at
	// once in one committee, behaviourDecay any number of them with two seconds between
	// in which the peer is connected. The price: four broken promises or refused grafts a
	// second cost nothing, which is little work. Beyond that the square weighs: with 16 more
	// nobody listens to a flood of grafts any more, except to a member's.
	BehaviourWeight    = -10
	BehaviourThreshold = 8 * 2 * Kinds
	behaviourDecay     = time.Minute

	// scoreDecay is how long the penalty for rejected messages lasts; retainScore how
	// long any outlives a connection.
	scoreDecay  = 10 * time.Minute
	retainScore = time.Hour

	// committeeScore outweighs a validator's own slips while it holds a proven key:
	// two rejected CertBatches in ten minutes leave it at nought.
	ValidatorScore = 2000
	// refusedScore is below every threshold.
	RefusedScore = -10_000

	// inspectScores is how often scores are taken for [PeerInfo].
	InspectInterval = 10 * time.Second
)

// scoreParams returns the parameters that hold for every topic. standing is P5: what
// this node knows about a peer beside its messages.
func ScoreParams(appScore func(peer.ID) float64) *pubsub.PeerScoreParams {
	return &pubsub.PeerScoreParams{
		Topics:                    make(map[string]*pubsub.TopicScoreParams),
		AppSpecificScore:          appScore,
		AppSpecificWeight:         1,
		BehaviourPenaltyWeight:    BehaviourWeight,
		BehaviourPenaltyThreshold: BehaviourThreshold,
		BehaviourPenaltyDecay:     pubsub.ScoreParameterDecay(behaviourDecay),
		DecayInterval:             pubsub.DefaultDecayInterval,
		DecayToZero:               pubsub.DefaultDecayToZero,
		RetainScore:               retainScore,
		SeenMsgTTL:                SeenTTL,
	}
}

// scoreThresholds returns what a score means.
func ScoreThresholds() *pubsub.PeerScoreThresholds {
	return &pubsub.PeerScoreThresholds{
		GossipThreshold:             GossipThreshold,
		PublishThreshold:            PublishThreshold,
		GraylistThreshold:           GraylistThreshold,
		AcceptPXThreshold:           acceptPXThreshold,
		OpportunisticGraftThreshold: opportunisticGraftThreshold,
	}
}

// topicScoreParams returns the parameters of a topic: P4 alone.
func TopicScoreParams(kind Kind) *pubsub.TopicScoreParams {
	weight, invalid := otherTopicWeight, float64(invalidMessageWeight)
	if kind == Cert {
		weight, invalid = batchTopicWeight, invalidBatchWeight
	}
	return &pubsub.TopicScoreParams{
		TopicWeight:                    weight,
		TimeInMeshQuantum:              time.Second, // must not be 0; its weight is
		InvalidMessageDeliveriesWeight: invalid,
		InvalidMessageDeliveriesDecay:  pubsub.ScoreParameterDecay(scoreDecay),
	}
}
