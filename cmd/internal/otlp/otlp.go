// Package otlp exports a peer's spans to an OpenTelemetry collector, configured by the standard environment variables.
// Nothing is recorded or exported unless OTEL_EXPORTER_OTLP_ENDPOINT or OTEL_EXPORTER_OTLP_TRACES_ENDPOINT is set. Only
// protobuf over HTTP is supported, which every collector accepts.
package otlp

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/p2p/tracing"
	log "github.com/ipfs/go-log/v2"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
)

var logger = log.Logger("allegro/otlp")

// Variables from the OpenTelemetry specification. The exporter and the SDK read others, for headers, timeouts,
// samplers, and batch and queue sizes.
const (
	Endpoint       = "OTEL_EXPORTER_OTLP_ENDPOINT"
	TracesEndpoint = "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"
	protocol       = "OTEL_EXPORTER_OTLP_PROTOCOL"
	tracesProtocol = "OTEL_EXPORTER_OTLP_TRACES_PROTOCOL"
	disabled       = "OTEL_SDK_DISABLED"
	exporters      = "OTEL_TRACES_EXPORTER"
)

// closeTimeout limits the final flush.
const closeTimeout = 2 * time.Second

// Peer identifies the source of the spans.
type Peer struct {
	Name, Role, Version string
}

// Export is a running exporter. A nil Export is valid and exports nothing.
type Export struct {
	provider *sdk.TracerProvider
}

// Open starts an exporter, or returns nil if the environment does not enable one. It does not connect: an unreachable
// collector causes lost spans and a warning, but never affects payments. The error names any variable with an
// unsupported value.
func Open(ctx context.Context, peer Peer) (*Export, error) {
	if os.Getenv(Endpoint) == "" && os.Getenv(TracesEndpoint) == "" || strings.EqualFold(os.Getenv(disabled), "true") {
		return nil, nil
	}
	switch e := os.Getenv(exporters); e {
	case "", "otlp":
	case "none":
		return nil, nil
	default:
		return nil, fmt.Errorf("%s is %q: only otlp is supported; unset it or set it to none", exporters, e)
	}
	for _, name := range []string{tracesProtocol, protocol} {
		if p := os.Getenv(name); p != "" && p != "http/protobuf" {
			return nil, fmt.Errorf("%s is %q: only http/protobuf is supported, which collectors accept on port 4318", name, p)
		}
	}
	exporter, err := otlptracehttp.New(ctx)
	if err != nil {
		return nil, fmt.Errorf("configuring the span exporter from the OTEL_ variables: %w", err)
	}
	who, err := resource.New(ctx,
		resource.WithAttributes(
			attribute.String("service.name", "allegro"), attribute.String("service.version", peer.Version),
			attribute.String("service.instance.id", peer.Name), attribute.String("allegro.role", peer.Role),
		),
		resource.WithFromEnv(), // OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES take precedence
	)
	if err != nil {
		return nil, fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES: %w", err)
	}
	warn()
	return &Export{tracing.NewProvider(sdk.WithBatcher(exporter), sdk.WithResource(who))}, nil
}

// warn routes export errors to the log. The handler is global, so it is installed only once.
var warn = sync.OnceFunc(func() {
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) {
		logger.Warnw("spans were not exported, payments go on", "error", err)
	}))
})

// Tracer returns the tracer for the peer's spans, or nil if nothing is exported.
func (e *Export) Tracer() *tracing.Tracer {
	if e == nil {
		return nil
	}
	return tracing.New(e.provider)
}

// Close flushes the remaining spans, and logs a warning if that fails or times out.
func (e *Export) Close() {
	if e == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if err := e.provider.Shutdown(ctx); err != nil && !errors.Is(err, context.Canceled) {
		logger.Warnw("the last spans were not exported", "error", err)
	}
}
