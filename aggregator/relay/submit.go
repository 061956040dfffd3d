package relay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// submitTimeout bounds the validators' answers: a decision takes milliseconds.
const submitTimeout = 5 * time.Second

// Answer is what a validator said of a payment: exactly one of Certificate and Reject is
// set.
type Answer struct {
	Signer      int // index in the committee
	Certificate *fastpay.Certificate
	Reject      *fastpay.Reject
}

// Submit publishes a payment and hands it to the connected validators that have neither
// voted nor refused for good. It returns once a quorum has voted, or all have answered
// or run out of time, with every answer that is known, by signer. The error wraps a
// [fastpay.Code] if the payment could not be handed to anybody.
func (r *Relay) Submit(ctx context.Context, tx *fastpay.Tx) ([]Answer, error) {
	if _, ok := r.cfg.Rules.Committee(tx.CommitteeID()); !ok {
		return nil, fmt.Errorf("%w: committee %s is not in the network file", fastpay.WrongCommittee, tx.CommitteeID())
	}
	if err := r.add(tx); err != nil {
		return nil, err
	}
	defer r.reservations.release(tx.LaneID(), nil)
	payment := r.cfg.Replica.Payment(tx)
	if err := r.cfg.Node.PublishPayments(ctx, tx.CommitteeID(), []fastpay.Payment{payment}); err != nil {
		// The submit stream is the reliable path; gossip is for those we do not reach.
		logger.Debugw("payment was not gossiped", "tx", tx.ID(), "error", err)
	}
	asking, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	asked := r.courier.Once(asking, r.cfg.Node, payment)
	answers := r.answers(tx.ID())
	if asked == 0 && len(answers) == 0 {
		return nil, fmt.Errorf("%w: no validator of the committee is connected to this aggregator: the payment is forwarded by gossip only", fastpay.TemporaryUnavailable)
	}
	return answers, nil
}

// add takes a payment in, unless another one of its payer has its slot. Nobody is told of it
// then: the two would convict the payer, who may have signed them in two windows.
func (r *Relay) add(tx *fastpay.Tx) error {
	r.adding.Lock()
	defer r.adding.Unlock()
	env := tx.Envelope()
	_, known := r.cfg.Replica.Tx(tx.ID())
	// One that was refused and has no vote keeps nobody from another try.
	if other := r.inSlot(&env, func(i fastpay.Item) bool { return i.Votes() > 0 || len(i.Rejects()) == 0 }); other != nil && !known {
		return fmt.Errorf("%w: payment %s was signed for slot %d first, perhaps in another window: this payment was not sent; prepare it again",
			fastpay.NonceSeqTooLow, other.ID(), env.Seq)
	}
	err := r.cfg.Replica.AddPayment(fastpay.Payment{Tx: tx})
	if errors.Is(err, fastpay.ErrKnown) {
		return nil
	}
	return err
}

// answers are what is known of the members' answers to a payment, by signer.
func (r *Relay) answers(id fastpay.ID) []Answer {
	var out []Answer
	r.cfg.Replica.Read(func(b *fastpay.Board) {
		for _, c := range b.Certificates(id) {
			out = append(out, Answer{Signer: c.Signer(), Certificate: c})
		}
		for signer, reject := range b.Rejects(id) {
			if _, voted := b.Certificate(id, signer); !voted {
				out = append(out, Answer{Signer: signer, Reject: &reject})
			}
		}
	})
	slices.SortFunc(out, func(a, b Answer) int { return a.Signer - b.Signer })
	return out
}
