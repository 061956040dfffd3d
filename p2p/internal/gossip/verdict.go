package gossip

import (
	"github.com/allegro-p2p/allegro/fastpay"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
)

// Verdict maps an error to pubsub's validation result, using [fastpay.Classify]. Accept forwards the message, reject
// lowers the sender's score, and ignore does neither.
func Verdict(err error) pubsub.ValidationResult {
	switch fastpay.Classify(err).Verdict {
	case fastpay.VerdictAccept:
		return pubsub.ValidationAccept
	case fastpay.VerdictReject:
		return pubsub.ValidationReject
	default:
		return pubsub.ValidationIgnore
	}
}

// Worst combines the results of a message's items. It returns an error that causes a rejection if there is one, or else
// nil if any item is new, or else the first error.
func Worst(errs []error) error {
	var first error
	fresh := false
	for _, err := range errs {
		if fastpay.Classify(err).Verdict == fastpay.VerdictReject {
			return err
		}
		if err == nil {
			fresh = true
		} else if first == nil {
			first = err
		}
	}
	if fresh {
		return nil
	}
	return first
}

// Redundant is the ValidatorData of a message that was accepted but that pubsub must not forward, because all validators have it.
// Pubsub reports such a message as ignored; the [Tracer] counts it as delivered.
type Redundant struct{}
