package replica

import (
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"go.opentelemetry.io/otel/attribute"
)

// step adds a step to a payment's trail, and tells the log and the trace of it:
// all that one peer sees of a payment is found by its id. It reports false if the step was
// taken before.
func (r *Replica) step(i fastpay.Item, t *stepLog, s step) bool {
	if !t.add(s) {
		return false
	}
	if r.verbose {
		if kind := stepKinds[s.kind]; kind == EventVote {
			logger.Debugw("payment", "tx", i.ID(), "step", kind, "height", s.height, "signer", s.signer)
		} else {
			logger.Debugw("payment", "tx", i.ID(), "step", kind, "height", s.height)
		}
	}
	if r.cfg.Tracer.On() && stepKinds[s.kind] != EventVote { // the QC's span has the votes
		line := r.timeline(t)
		r.cfg.Tracer.Record(i.ID(), line.span(Event{Kind: stepKinds[s.kind], At: r.timeOf(s.at), Height: uint64(s.height), Signer: int(s.signer)}))
	}
	return true
}

// span is the way of a payment to a step: to its QC since this peer first saw it, to
// the chain since its QC, to finality since its block.
func (t *Timeline) span(e Event) tracing.Span {
	s := tracing.Span{
		Name: "payment." + string(e.Kind), Start: t.FirstSeen, End: e.At,
		Attributes: []attribute.KeyValue{attribute.Int64("allegro.height", int64(e.Height))},
	}
	switch e.Kind {
	case EventCertified:
		for _, vote := range t.Events {
			if vote.Kind == EventVote && !vote.At.IsZero() {
				s.Events = append(s.Events, tracing.Event{Name: "vote", At: vote.At, Attributes: []attribute.KeyValue{attribute.Int("allegro.signer", vote.Signer)}})
			}
		}
	case EventQueued, EventIncluded:
		s.Start = firstOf(t.QC, t.FirstSeen)
	case EventFinalized:
		s.Start = firstOf(t.Included, t.QC, t.FirstSeen)
	}
	// Where a payment ends, the kind is that of its stage.
	if fastpay.Stage(strings.ToUpper(string(e.Kind))).BadEnd() {
		s.Failed = "the payment ended without effect"
	}
	return s
}

// firstOf returns the first moment that this run of the peer knows, else none.
func firstOf(times ...time.Time) time.Time {
	for _, m := range times {
		if !m.IsZero() {
			return m
		}
	}
	return time.Time{}
}
