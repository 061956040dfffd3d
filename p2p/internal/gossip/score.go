package gossip

import (
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
)

// Peer scores (section 3) penalize behaviour that no honest peer shows, and favour validators. Deliveries are not
// scored, because a small network would prune its own mesh. IP colocation (P6) is not scored either: it counts every
// peer seen within the hour, so it would penalize an office or a user who reloads a page. The resource manager limits
// the connections per IP address instead.
const (
	// A peer below GossipThreshold gets no IHAVE. Below PublishThreshold it gets none of this node's own messages, and
	// below GraylistThreshold its messages are ignored.
	GossipThreshold   = -500
	PublishThreshold  = -1000
	GraylistThreshold = -2500
	// acceptPXThreshold is unreachable, which disables peer exchange. Addresses come only from configuration.
	acceptPXThreshold = 2 * ValidatorScore
	// opportunisticGraftThreshold is the median score below which a mesh looks for better peers.
	opportunisticGraftThreshold = 3.5

	// P4 is the squared count of rejected messages. With the topic weights, one rejected vote batch costs 500, as do
	// five rejected tx messages.
	invalidBatchWeight   = -1000
	invalidMessageWeight = -200
	batchTopicWeight     = 0.5
	otherTopicWeight     = 0.1

	// P7 penalizes grafting during a prune backoff, and not delivering messages offered by IHAVE. A restarted peer has
	// forgotten its prunes and grafts every topic again, which counts twice within 10 s of the prune.
	// BehaviourThreshold tolerates eight such restarts at once in one committee, and behaviourDecay any number of
	// restarts if the peer stays connected for two seconds between them. As a result four offences a second are free,
	// which is little work. Above the threshold the penalty is quadratic: 16 more offences graylist any peer that is
	// not a validator.
	BehaviourWeight    = -10
	BehaviourThreshold = 8 * 2 * Kinds
	behaviourDecay     = time.Minute

	// scoreDecay is how long the penalty for rejected messages lasts. retainScore is how long a score outlives a
	// connection.
	scoreDecay  = 10 * time.Minute
	retainScore = time.Hour

	// ValidatorScore is the bonus of a peer that has proved a vote key. It offsets two rejected vote batches in ten
	// minutes.
	ValidatorScore = 2000
	// RefusedScore is the score of a banned peer, and is below every threshold.
	RefusedScore = -10_000

	// InspectInterval is how often pubsub reports the scores.
	InspectInterval = 10 * time.Second
)

// ScoreParams returns the score parameters that apply to all topics. appScore is P5, the application-specific score.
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

// ScoreThresholds returns the thresholds above in pubsub's form.
func ScoreThresholds() *pubsub.PeerScoreThresholds {
	return &pubsub.PeerScoreThresholds{
		GossipThreshold:             GossipThreshold,
		PublishThreshold:            PublishThreshold,
		GraylistThreshold:           GraylistThreshold,
		AcceptPXThreshold:           acceptPXThreshold,
		OpportunisticGraftThreshold: opportunisticGraftThreshold,
	}
}

// TopicScoreParams returns a topic's score parameters, which use only P4.
func TopicScoreParams(kind Kind) *pubsub.TopicScoreParams {
	weight, invalid := otherTopicWeight, float64(invalidMessageWeight)
	if kind == Cert {
		weight, invalid = batchTopicWeight, invalidBatchWeight
	}
	return &pubsub.TopicScoreParams{
		TopicWeight:                    weight,
		TimeInMeshQuantum:              time.Second, // must not be 0, although its weight is 0
		InvalidMessageDeliveriesWeight: invalid,
		InvalidMessageDeliveriesDecay:  pubsub.ScoreParameterDecay(scoreDecay),
	}
}
