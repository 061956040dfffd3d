package replica

import (
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"go.opentelemetry.io/otel/attribute"
)

// step adds a step to a payment's step log, and reports it to the log and the tracer under the payment's id. It returns
// false if the step was already recorded.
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
	if r.cfg.Tracer.On() && stepKinds[s.kind] != EventVote { // the QC's span includes the votes
		line := r.timeline(t)
		r.cfg.Tracer.Record(i.ID(), line.span(Event{Kind: stepKinds[s.kind], At: r.timeOf(s.at), Height: uint64(s.height), Signer: int(s.signer)}))
	}
	return true
}

// span returns the tracing span that ends with an event. Certification starts when the payment was first seen,
// inclusion starts at the QC, and finalization starts at inclusion.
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
	// The kind for a terminal stage is the stage's name in lower case.
	if fastpay.Stage(strings.ToUpper(string(e.Kind))).BadEnd() {
		s.Failed = "the payment ended without effect"
	}
	return s
}

// firstOf returns the first non-zero time, or zero.
func firstOf(times ...time.Time) time.Time {
	for _, m := range times {
		if !m.IsZero() {
			return m
		}
	}
	return time.Time{}
}
