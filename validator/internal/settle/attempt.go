package settle

import (
	"errors"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"github.com/allegro-p2p/allegro/tempo"
	"go.opentelemetry.io/otel/attribute"
)

// attempt is one submission of a payment to the node.
type attempt struct {
	payment   *unsettled
	committee *fastpay.Committee // of the payment; nil until it is prepared
	promised  bool               // this validator has decided to vote for it
	// wave orders the requests of a group. A parent in another lane must reach the node in an earlier wave than this
	// payment. A predecessor in the same lane need not, because nonces keep the order.
	wave   int
	after  []*attempt // attempts that must succeed for this one to count
	voided error      // see [direct.markVoided]
	raw    []byte
	start  time.Time
	result string // empty until it is known
	err    error
}

// sponsorResult returns the result label for an attempt that the sponsor did not sign.
func sponsorResult(err error) string {
	switch {
	case errors.Is(err, errSponsorEmpty):
		return "sponsor_dry"
	case errors.Is(err, errAwaitBlock):
		return "next_block"
	}
	return "error"
}

// setResult records the node's response.
func (h *attempt) setResult(err error) {
	switch {
	case err == nil:
		h.result = "ok"
	case errors.Is(err, tempo.ErrCheckNonce):
		h.result = "known" // the node has it, or its slot is used; the lane's nonce will show which
	case errors.Is(err, tempo.ErrOutbid):
		h.result, h.err = outbid, err
	default:
		h.result, h.err = "error", err
	}
	h.raw = nil
}

// record reports an attempt to traces, metrics and the log, and marks an accepted payment as sent.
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

// markQueued marks the payments that the node accepted on the Board.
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

// logResult logs each kind of failure once until a submission succeeds, because payments are retried every second.
func (s *Settler) logResult(u *unsettled, result string, err error) {
	switch {
	case result == "next_block":
		// This ends with the next block.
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
