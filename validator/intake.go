package validator

import (
	"context"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// Submit implements [p2p.Responder].
func (v *Validator) Submit(ctx context.Context, _ p2p.PeerID, items []fastpay.Payment) []p2p.SubmitResult {
	results := make([]p2p.SubmitResult, len(items))
	replies := make([]chan p2p.SubmitResult, len(items))
	for i, item := range items {
		results[i].ID = item.Tx.ID()
		if err := v.enqueue(item, &replies[i]); err != nil {
			results[i].Reject = fastpay.RejectOf(err)
		}
	}
	for i, reply := range replies {
		if reply == nil {
			continue
		}
		select {
		case results[i] = <-reply:
		case <-v.lifetime.Done():
			results[i].Reject = fastpay.RejectOf(fmt.Errorf("%w: the validator has stopped", fastpay.TemporaryUnavailable))
		case <-ctx.Done():
			results[i].Reject = fastpay.RejectOf(fmt.Errorf("%w: the decision timed out: submit the payment again", fastpay.TemporaryUnavailable))
		}
	}
	return results
}

// enqueue stores a submitted payment and queues it for the engine.
func (v *Validator) enqueue(p fastpay.Payment, reply *chan p2p.SubmitResult) error {
	if err := v.replica.AddPayment(p); err != nil && !errors.Is(err, fastpay.ErrKnown) {
		return err
	}
	answer := make(chan p2p.SubmitResult, 1)
	select {
	case v.engine.requests <- request{tx: p.Tx, reply: answer, received: v.cfg.Now()}:
		*reply = answer
		return nil
	default:
		v.metrics.dropped.WithLabelValues("intake").Inc()
		return fastpay.ErrBusy
	}
}

// GossipPayment implements [p2p.Sink]. Payments normally arrive by gossip, and by Submit if gossip loses them.
func (v *Validator) GossipPayment(from p2p.PeerID, p fastpay.Payment) error {
	return v.GossipPayments(from, []fastpay.Payment{p})[0]
}

// GossipPayments implements [p2p.PaymentsSink].
func (v *Validator) GossipPayments(from p2p.PeerID, payments []fastpay.Payment) []error {
	errs, now := v.replica.GossipPayments(from, payments), v.cfg.Now()
	for i, p := range payments {
		if errs[i] != nil {
			continue
		}
		select {
		case v.engine.requests <- request{tx: p.Tx, received: now, from: from}:
		default:
			// The payment is on the Board and is forwarded. Its payer will submit it again.
			v.metrics.dropped.WithLabelValues("intake").Inc()
		}
	}
	return errs
}

// GossipBatch implements [p2p.Sink]. An own vote that is not in the store makes the validator abstain for the epoch
// (section 4.4), even if the payment itself has not arrived.
func (v *Validator) GossipBatch(from p2p.PeerID, b *fastpay.Batch) error {
	err := v.replica.GossipBatch(from, b)
	s := v.engine.seats.of(b.CommitteeID())
	if err != nil || s == nil || s.index != b.Signer() {
		return err
	}
	root := b.Certificate(0).Root()
	for _, id := range b.IDs() {
		known, err := v.journal.has(id, root)
		if err != nil {
			return err
		}
		if !known {
			v.abstain(b.CommitteeID(), unknownVote(id))
			break
		}
	}
	return nil
}

// abstain permanently stops signing for a committee. It takes effect immediately, also for votes that are already
// queued for the signer.
func (v *Validator) abstain(committee common.Hash, reason error) {
	v.gates.abstain(committee, reason)
	select {
	case v.engine.abstain <- gate{committee, reason}:
	default: // one is enough
	}
}

// GossipHead implements [p2p.Sink].
func (v *Validator) GossipHead(from p2p.PeerID, h *fastpay.Head) error {
	return v.replica.GossipHead(from, h)
}

// GossipEvidence implements [p2p.Sink].
func (v *Validator) GossipEvidence(from p2p.PeerID, e *fastpay.Evidence) error {
	return v.replica.GossipEvidence(from, e)
}

// Sync implements [p2p.Responder]. It works from startup, even while the validator may not sign.
func (v *Validator) Sync(ctx context.Context, from p2p.PeerID, req p2p.SyncRequest) (p2p.SyncResponse, error) {
	return v.replica.Sync(ctx, from, req)
}

// enqueueFetched passes a payment that sync has stored to the engine. ctx may end once the payment is stored, so it
// limits only the wait for room in the queue.
func (v *Validator) enqueueFetched(ctx context.Context, tx *fastpay.Tx) {
	r := request{tx: tx, received: v.cfg.Now()}
	select {
	case v.engine.requests <- r:
		return
	default:
	}
	select {
	case v.engine.requests <- r:
	case <-ctx.Done():
		v.metrics.dropped.WithLabelValues("intake").Inc()
	}
}
