//go:build e2e

package testnet_test

import (
	"context"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/link"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
)

// The peers are 20 ms apart on real sockets, and the test mines the blocks. The validators restart together, and a
// client that is funded on the same chain joins from a separate Network.
func TestANetworkFarApart(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cfg := testnet.DefaultConfig()
	cfg.Dir, cfg.Manual, cfg.Aggregators = t.TempDir(), true, 0
	cfg.Wire = &link.Wire{RoundTrip: 20 * time.Millisecond}
	n, err := testnet.Start(ctx, cfg)
	require.NoError(t, err)
	defer func() { require.NoError(t, n.Close()) }()
	require.NoError(t, n.WaitReady(ctx))
	begin := time.Now()
	requireStage(t, ctx, n.Peer("alice"), pay(t, ctx, n.Peer("alice"), n.Peer("bob"), 1), fastpay.StageCertified)
	require.GreaterOrEqual(t, time.Since(begin), cfg.Wire.RoundTrip, "a vote takes at least a round trip")
	require.Zero(t, n.Chain.Height(), "no block was mined")
	bytes, messages := cfg.Wire.Sent()
	require.Greater(t, bytes, messages)

	require.ErrorContains(t, n.RestartAll(ctx, "dave", "nobody"), "no peer named nobody")
	dave := n.Peer("dave")
	require.NoError(t, n.RestartAll(ctx, "dave", "edgar"))
	require.NotSame(t, dave, n.Peer("dave"))
	require.NoError(t, n.WaitReady(ctx))
	requireStage(t, ctx, n.Peer("alice"), pay(t, ctx, n.Peer("alice"), n.Peer("bob"), 1), fastpay.StageCertified)

	require.NoError(t, n.Remove("carol"))
	require.Nil(t, n.Peer("carol"))
	require.ErrorContains(t, n.Remove("carol"), "no peer named carol")
	node := httptest.NewServer(n.Chain.Handler())
	defer node.Close()
	other := testnet.DefaultConfig()
	other.Dir, other.Aggregators, other.Validators = t.TempDir(), 0, 0
	other.Join, other.ChainURLs, other.Funded = n.File(), []string{node.URL}, true
	other.Clients = []testnet.Account{{Name: "carol"}}
	joined, err := testnet.Start(ctx, other)
	require.NoError(t, err)
	defer func() { require.NoError(t, joined.Close()) }()
	require.NoError(t, joined.WaitReady(ctx))
	id := pay(t, ctx, joined.Peer("carol"), n.Peer("bob"), 5)
	requireStage(t, ctx, joined.Peer("carol"), id, fastpay.StageCertified)
	requireStage(t, ctx, n.Peer("bob"), id, fastpay.StageCertified)
}
