package tracing

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
)

// scope names the instrumentation in exported spans.
const scope = "github.com/allegro-p2p/allegro"

// TxID is the attribute that holds a payment's full id, as 0x and 64 hex digits.
const TxID = attribute.Key("allegro.tx_id")

// Tracer records the spans of one peer. A nil Tracer records nothing and costs nothing. It is safe for concurrent use.
type Tracer struct {
	tracer trace.Tracer
}

// NewProvider returns a provider that derives trace ids from payment ids. The caller must shut it down, which exports
// the remaining spans.
func NewProvider(options ...sdk.TracerProviderOption) *sdk.TracerProvider {
	return sdk.NewTracerProvider(append(options, sdk.WithIDGenerator(ids{}))...)
}

// New returns a Tracer for a provider from [NewProvider], or nil if provider is nil.
func New(provider *sdk.TracerProvider) *Tracer {
	if provider == nil {
		return nil
	}
	return &Tracer{provider.Tracer(scope)}
}

// Span is an operation on a payment, or a step in its progress.
type Span struct {
	Name       string
	Start, End time.Time // a zero Start means End
	Attributes []attribute.KeyValue
	Events     []Event
	// Failed describes the error, and is empty on success.
	Failed string
}

// Event is a point in time within a span.
type Event struct {
	Name       string
	At         time.Time
	Attributes []attribute.KeyValue
}

// On reports whether spans are recorded, so that callers can skip building expensive ones.
func (t *Tracer) On() bool { return t != nil }

// Record records a span of a payment. It does not block: the exporter drops spans when its queue is full.
func (t *Tracer) Record(id fastpay.ID, s Span) {
	if t == nil {
		return
	}
	start := s.Start
	if start.IsZero() || start.After(s.End) {
		start = s.End
	}
	ctx := context.WithValue(context.Background(), payment{}, traceID(id))
	_, span := t.tracer.Start(ctx, s.Name, trace.WithTimestamp(start), trace.WithSpanKind(trace.SpanKindInternal))
	if span.IsRecording() {
		span.SetAttributes(append([]attribute.KeyValue{TxID.String(id.Hex())}, s.Attributes...)...)
		for _, e := range s.Events {
			span.AddEvent(e.Name, trace.WithTimestamp(e.At), trace.WithAttributes(e.Attributes...))
		}
		if s.Failed != "" {
			span.SetStatus(codes.Error, s.Failed)
		}
	}
	span.End(trace.WithTimestamp(s.End))
}

// payment is the context key of a payment's trace id.
type payment struct{}

// traceID returns the first half of a payment's id. The id is a hash, so in practice this is never all zeros, which
// OpenTelemetry forbids.
func traceID(id fastpay.ID) trace.TraceID { return trace.TraceID(id[:16]) }

// ids generates random span ids, and takes the trace id from the context.
type ids struct{}

func (ids) NewIDs(ctx context.Context) (trace.TraceID, trace.SpanID) {
	id, _ := ctx.Value(payment{}).(trace.TraceID)
	return id, newSpanID()
}

func (ids) NewSpanID(context.Context, trace.TraceID) trace.SpanID { return newSpanID() }

// newSpanID returns a random id. It only has to be unique, not unpredictable.
func newSpanID() (id trace.SpanID) {
	for !id.IsValid() {
		binary.BigEndian.PutUint64(id[:], rand.Uint64())
	}
	return id
}
