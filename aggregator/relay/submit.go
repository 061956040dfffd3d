package relay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// submitTimeout bounds the wait for the validators, which normally decide in milliseconds.
const submitTimeout = 5 * time.Second

// Answer is a validator's response to a payment. Exactly one of Certificate and Reject is set.
type Answer struct {
	Signer      int // index in the committee
	Certificate *fastpay.Certificate
	Reject      *fastpay.Reject
}

// Submit publishes a payment and sends it to the connected validators that have neither voted nor refused it
// permanently. It returns all known answers, sorted by signer, once a quorum has voted or every validator has answered
// or timed out. The error wraps a [fastpay.Code] if the payment could not be sent to any validator.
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
		// The submit stream is the reliable path. Gossip only covers validators that are not connected.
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

// add stores a payment unless another one has its slot. A conflicting payment is never forwarded: the payer may have
// signed the two in different windows, and together they would prove an equivocation.
func (r *Relay) add(tx *fastpay.Tx) error {
	r.adding.Lock()
	defer r.adding.Unlock()
	env := tx.Envelope()
	_, known := r.cfg.Replica.Tx(tx.ID())
	// A refused payment without votes does not block another attempt.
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

// answers returns the validators' known answers to a payment, sorted by signer.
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
