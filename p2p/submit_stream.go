package p2p

import (
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/quota"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
)

// Submit sends 1 to 64 verified payments, at most 256 KiB in total, to a connected validator. It returns one result per
// payment, in order, with all certificates verified. The error wraps one of the request errors (such as
// [ErrNotConnected]), [ErrTooLarge], or the context's error.
func (n *Node) Submit(ctx context.Context, to PeerID, items []fastpay.Payment) ([]SubmitResult, error) {
	results, err := n.submit(ctx, to, items)
	n.metrics.submitSent.WithLabelValues(wire.CallResult(err)).Inc()
	if err != nil {
		return nil, fmt.Errorf("submitting %d payments: %w", len(items), err)
	}
	return results, nil
}

func (n *Node) submit(ctx context.Context, to PeerID, items []fastpay.Payment) ([]SubmitResult, error) {
	request := fastpay.EncodePayments(items)
	if len(items) == 0 || len(items) > fastpay.MaxPayments || len(request) > wire.Submit.MaxRequest {
		return nil, fmt.Errorf("%d bytes: %w: a request must have 1 to %d payments and at most %d bytes", len(request), ErrTooLarge, fastpay.MaxPayments, wire.Submit.MaxRequest)
	}
	data, err := wire.Submit.Call(ctx, n.host, to, n.cfg.Limits.SubmitTimeout, request)
	if err != nil {
		return nil, err
	}
	results, err := decodeSubmitResults(n.verify, data, items)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %w", to, ErrBadAnswer, err)
	}
	return results, nil
}

func (n *Node) submitService() *wire.Service {
	return &wire.Service{
		Protocol: wire.Submit, Limiter: n.limiter("submit", n.cfg.Limits.SubmitRate), Timeout: n.cfg.Limits.SubmitTimeout,
		Accept: func(from PeerID, request []byte) (wire.Job, error) {
			items, err := fastpay.SplitPayments(request)
			if err != nil {
				return wire.Job{}, fmt.Errorf("%w: %w", wire.ErrMalformed, err)
			}
			return wire.Job{Answer: func(ctx context.Context) ([]byte, error) { return n.answerSubmit(ctx, from, items) }}, nil
		},
		Count: func(_, result string) { n.metrics.submitServed.WithLabelValues(result).Inc() },
	}
}

// answerSubmit verifies each item separately, so that an invalid item is rejected without affecting the others.
func (n *Node) answerSubmit(ctx context.Context, from PeerID, items [][]byte) ([]byte, error) {
	results := make([]SubmitResult, len(items))
	var payments []fastpay.Payment
	var indexes []int // position of each payment in items
	// Each payment costs as much as a refused one until it has its vote.
	if err := n.budgets.Submit.Wait(ctx, from, len(items)*quota.CostRefusal); err != nil {
		return nil, err
	}
	parsed, errs := n.verify.payments(items)
	for i, p := range parsed {
		switch {
		case errs[i] != nil:
			results[i].Reject = fastpay.RejectOf(errs[i])
		case n.cfg.Role != RoleValidator:
			results[i] = SubmitResult{ID: p.Tx.ID(), Reject: notValidator()}
		default:
			n.subscribers.flushEarly(p.Tx)
			payments, indexes = append(payments, p), append(indexes, i)
		}
	}
	if len(payments) > 0 {
		if err := n.decide(ctx, from, payments, indexes, results); err != nil {
			return nil, err
		}
	}
	for i := range results {
		code := ""
		if r := results[i].Reject; r != nil {
			if code = string(r.Code); r.Code == fastpay.InsufficientFunds {
				n.budgets.Submit.Charge(from, quota.CostUnfunded-quota.CostRefusal)
			}
		} else {
			n.budgets.Submit.Charge(from, quota.CostItem-quota.CostRefusal)
		}
		n.metrics.submitItems.WithLabelValues(code).Inc()
	}
	return encodeSubmitResults(results), nil
}

// decide passes payments to the Responder and stores its results at the given indexes.
func (n *Node) decide(ctx context.Context, from PeerID, payments []fastpay.Payment, indexes []int, results []SubmitResult) error {
	decided := n.cfg.Responder.Submit(ctx, from, payments)
	if len(decided) != len(payments) {
		return fmt.Errorf("submit responder returned %d results for %d payments", len(decided), len(payments))
	}
	for i, r := range decided {
		if err := r.check(); err != nil {
			return err
		}
		r.ID = payments[i].Tx.ID()
		results[indexes[i]] = r
	}
	return nil
}

// notValidator returns the rejection that other roles send for a valid payment.
func notValidator() *fastpay.Reject {
	return fastpay.RejectOf(fmt.Errorf("%w: this peer is not a validator: submit to a validator of the committee", fastpay.TemporaryUnavailable))
}
