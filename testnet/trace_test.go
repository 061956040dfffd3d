//go:build e2e

package testnet_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/codes"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"
)

// traces holds the spans of all peers of a network, by peer.
type traces struct {
	mu    sync.Mutex
	peers map[string]*tracetest.InMemoryExporter
}

func (s *traces) tracer(name string, _ p2p.Role) (*tracing.Tracer, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.peers[name] = tracetest.NewInMemoryExporter()
	return tracing.New(tracing.NewProvider(sdk.WithSyncer(s.peers[name]))), nil
}

// names returns the sorted names of a peer's spans for a payment.
func (s *traces) names(t *testing.T, peer string, id fastpay.ID) []string {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	var names []string
	for _, span := range s.peers[peer].GetSpans() {
		if span.SpanContext.TraceID() != trace.TraceID(id[:16]) {
			continue
		}
		require.False(t, span.EndTime.Before(span.StartTime), span.Name)
		require.Equal(t, codes.Unset, span.Status.Code, "%s: %s", span.Name, span.Status.Description)
		names = append(names, span.Name)
	}
	slices.Sort(names)
	return names
}

// A payment's id identifies one trace across all peers, although no trace context is sent over the wire.
func TestOneTraceFollowsAPaymentThroughAllPeers(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		spans := &traces{peers: make(map[string]*tracetest.InMemoryExporter)}
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) { cfg.Tracer = spans.tracer })
		defer v.close(t)
		result, err := v.Play(ctx, func(testnet.Event) {})
		require.NoError(t, err)
		require.Equal(t, testnet.Pass, result.Verdict, result.Reason)

		seen := []string{"payment.certified", "payment.finalized", "payment.first_seen", "payment.included"}
		voted := append([]string{"validator.decide", "validator.journal", "validator.sign"}, seen...)
		paid := append([]string{"client.pay"}, seen...) // it reaches the validators by gossip, without a submission
		clients := v.Clients()
		last := clients[len(clients)-1].Name // it finally verifies all QCs, and fetches those of other payees
		for _, hop := range result.Hops {
			for _, peer := range v.Peers { // each has its own node, which may be late
				if _, held := peer.Replica.Tx(hop.ID); held {
					waitStage(t, ctx, peer, hop.ID, fastpay.StageFinalized)
				}
			}
		}
		for _, hop := range result.Hops {
			settled := 0
			for _, peer := range v.Peers {
				names := spans.names(t, peer.Name, hop.ID)
				// The validator whose turn it is submits the payment, possibly more than once.
				of := func(name string) bool { return name == "validator.settle" || name == "payment.queued" }
				if slices.ContainsFunc(names, of) {
					settled++
				}
				names = slices.DeleteFunc(names, of)
				want := seen
				switch {
				case peer.Validator != nil:
					want = voted
				case peer.Name == hop.From:
					want = paid
				case peer.Client != nil && peer.Name != hop.To && peer.Name != last:
					want = nil // a wallet receives only its own payments
				}
				require.ElementsMatch(t, want, names, "%s of %s", hop.Name, peer.Name)
			}
			require.Positive(t, settled, "no validator submitted %s", hop.Name)
		}

		// A payment that gossip did not deliver is submitted directly.
		alice, bob := v.Peer("alice"), v.Peer("bob")
		v.cutOff("alice")
		id := pay(t, ctx, alice, bob, 1)
		time.Sleep(20 * time.Second) // its connections have timed out
		v.net.Heal()
		requireStage(t, ctx, alice, id, fastpay.StageCertified)
		require.Subset(t, spans.names(t, "alice", id), []string{"client.pay", "client.submit", "payment.certified"})
	})
}
