package validator

import (
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"go.opentelemetry.io/otel/attribute"
)

// traceDecision records how long a payment waited for its decision. code is that of the refusal, or empty for a vote. A
// retry that is refused again is not recorded.
func (e *engine) traceDecision(req request, code fastpay.Code) {
	if !e.cfg.Tracer.On() || code != "" && req.received.IsZero() {
		return
	}
	decision := "vote"
	if code != "" {
		decision = string(code)
	}
	e.cfg.Tracer.Record(req.tx.ID(), tracing.Span{
		Name: "validator.decide", Start: req.received, End: e.cfg.Now(),
		Attributes: []attribute.KeyValue{attribute.String("allegro.decision", decision), attribute.Int64("allegro.height", int64(e.header.Number))},
	})
}

// traceBatch records one span for each payment of a batch.
func (v *Validator) traceBatch(name string, ids []fastpay.ID, start time.Time, err error) {
	if !v.cfg.Tracer.On() {
		return
	}
	end := v.cfg.Now()
	for _, id := range ids {
		v.cfg.Tracer.Record(id, tracing.Span{
			Name: name, Start: start, End: end, Failed: errorText(err),
			Attributes: []attribute.KeyValue{attribute.Int("allegro.batch_size", len(ids))},
		})
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
