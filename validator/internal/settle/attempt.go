package settle

import (
	"errors"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"github.com/allegro-p2p/allegro/tempo"
	"go.opentelemetry.io/otel/attribute"
)

// handover is a payment on its way to the node, in a group of others.
type attempt struct {
	payment *unsettled
	// wave is the place among the group's waves: a payment from another lane that this one
	// may need the money of is with the node before this one goes there. What is below in
	// its own lane need not be, since nonces keep the order.
	wave   int
	after  []*attempt // what must not fail
	raw    []byte
	start  time.Time
	result string // empty until it is known
	err    error
}

// unpaid is the result of an attempt that the sponsor did not sign.
func sponsorResult(err error) string {
	switch {
	case errors.Is(err, errSponsorEmpty):
		return "sponsor_dry"
	case errors.Is(err, errAwaitBlock):
		return "next_block"
	}
	return "error"
}

// answered takes over what the node said.
func (h *attempt) setResult(err error) {
	switch {
	case err == nil:
		h.result = "ok"
	case errors.Is(err, tempo.ErrCheckNonce):
		h.result = "known" // the node has it, or its slot is used: the lane's nonce tells
	case errors.Is(err, tempo.ErrOutbid):
		h.result, h.err = outbid, err
	default:
		h.result, h.err = "error", err
	}
	h.raw = nil
}

// note counts an attempt and tells what came of it.
func (s *Settler) record(h *attempt) {
	now, id := s.cfg.Now(), h.payment.tx.ID()
	s.trace(h, now)
	s.metrics.submitted.WithLabelValues(h.result).Inc()
	s.submissions.record(id, now, h.result, h.err)
	s.logResult(h.payment, h.result, h.err)
	if h.payment.tried = true; h.err != nil {
		return
	}
	if h.payment.backoff >= waiveAfter {
		s.admission.resume(id)
	}
	h.payment.sent, h.payment.backoff, h.payment.failure = s.mark(), 0, nil
}

// markQueued tells the Board what the node has.
func (s *Settler) markQueued(group []*attempt) {
	if len(group) == 0 {
		return
	}
	err := s.cfg.Replica.Update(func(b *fastpay.Board) {
		for _, h := range group {
			if h.err == nil {
				b.MarkQueued(h.payment.tx.ID())
			}
		}
	})
	if err != nil {
		logger.Errorw("evidence was not stored", "error", err)
	}
}

// tell logs what keeps payments from the chain once while it lasts: they are tried
// again every second.
func (s *Settler) logResult(u *unsettled, result string, err error) {
	switch {
	case result == "next_block":
		// It is short, and ends by itself.
	case err != nil:
		if !s.loggedFailures[result] {
			s.loggedFailures[result] = true
			logger.Warnw("payments are not handed to the node, they are tried again", "tx", u.tx.ID(), "error", err)
		}
	case len(s.loggedFailures) > 0:
		clear(s.loggedFailures)
		logger.Infow("the node accepts payments again")
	}
}

func (s *Settler) trace(h *attempt, end time.Time) {
	span := tracing.Span{
		Name: "validator.settle", Start: h.start, End: end,
		Attributes: []attribute.KeyValue{attribute.String("allegro.result", h.result)},
	}
	if h.err != nil {
		span.Failed = h.err.Error()
	}
	s.cfg.Tracer.Record(h.payment.tx.ID(), span)
}
