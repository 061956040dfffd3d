//go:build e2e

package daemon

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/stretchr/testify/require"
)

// A reader above the peer's limit gets an error.
func TestTooManyReadersOfGossip(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	dave := w.run(w.home(p2p.RoleValidator, "dave"), time.Now)
	w.wait(dave, "quorum")
	const possible = 8
	ctx, end := context.WithCancel(t.Context())
	ended := make(chan error)
	for range possible + 1 {
		go func() { ended <- dave.Lines(ctx, api.RouteTail, nil, func([]byte) error { return nil }) }()
	}
	err := <-ended
	end()
	for range possible {
		require.ErrorIs(t, <-ended, context.Canceled)
	}
	var failure *api.Error
	require.ErrorAs(t, err, &failure)
	require.Equal(t, api.CodeBusy, failure.Code)
	require.ErrorContains(t, err, "too many gossip readers: the limit is 8, close one of them")
}

// A request that is rejected unread is answered at once, because a command sends its body only after "100 Continue".
func TestRefusalsDoNotWaitForTheDocument(t *testing.T) {
	t.Parallel()
	mux := new(control.Mux)
	mux.JSON("POST", "/", func(context.Context, *http.Request) (any, error) { return nil, httpkit.BadRequestf("no") })
	server := httptest.NewServer(mux)
	defer server.Close()
	conn, err := net.Dial("tcp", server.Listener.Addr().String())
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	_, err = io.WriteString(conn, "POST / HTTP/1.1\r\nHost: peer\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n")
	require.NoError(t, err)
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	require.Equal(t, http.StatusBadRequest, resp.StatusCode)
	require.NoError(t, resp.Body.Close())
}

// errStop ends a stream.
var errStop = errors.New("enough")

// A running peer serves a snapshot, its peers with latencies measured on request, and a live stream of its gossip.
func TestInspectingAPeer(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	dave := w.run(w.home(p2p.RoleValidator, "dave"), time.Now)
	self := w.wait(dave, "quorum")
	w.file.Committees[0].Members[0].Addresses = self.Addresses
	alice := w.run(w.home(p2p.RoleClient, "alice"), time.Now)
	w.wait(alice, "mesh")
	w.wait(alice, "block")

	var s api.Snapshot
	require.NoError(t, alice.Get(t.Context(), api.RouteSnapshot, "", nil, &s))
	require.Equal(t, api.SnapshotSchema, s.Schema)
	require.Equal(t, "alice", s.Self.Name)
	require.True(t, s.Self.Running.Ready.Quorum)
	require.NotNil(t, s.Self.Running.Chain.Height)
	require.Equal(t, uint64(1), s.BlockTimeSeconds)
	require.Len(t, s.Topics, 4)
	require.Len(t, s.Peers, 1)
	require.Equal(t, "dave", *s.Peers[0].Name)
	require.Empty(t, s.Payments)

	// dave did not dial alice, so it has never measured the latency.
	var peers document.Peers
	require.NoError(t, dave.Get(t.Context(), api.RoutePeers, "", nil, &peers))
	require.Len(t, peers.Peers, 1)
	require.Nil(t, peers.Peers[0].LatencyMicros)
	require.NoError(t, dave.Get(t.Context(), api.RoutePeers, "", url.Values{"measure": {"true"}}, &peers))
	require.NotNil(t, peers.Peers[0].LatencyMicros)
	require.NoError(t, dave.Get(t.Context(), api.RouteSnapshot, "", url.Values{"measure": {"true"}}, &s))
	require.NotNil(t, s.Peers[0].LatencyMicros)

	tail := func(c *api.Client, topic, decode string) (m document.Message) {
		t.Helper()
		query := url.Values{"topic": {topic}, "decode": {decode}}
		require.ErrorIs(t, c.Lines(t.Context(), api.RouteTail, query, func(line []byte) error {
			require.NoError(t, json.Unmarshal(line, &m))
			return errStop
		}), errStop)
		return m
	}
	m := tail(alice, "", "true")
	require.Equal(t, document.MessageSchema, m.Schema)
	require.Equal(t, []any{"head", "dave", false, "accept", "dave"}, []any{m.Kind, *m.From.Name, m.Own, m.Verdict, m.Content.Head.Validator})
	m = tail(dave, "head", "")
	require.Equal(t, []any{"head", true, (*document.Content)(nil)}, []any{m.Kind, m.Own, m.Content})
	m = tail(dave, m.Topic, "")
	require.Equal(t, "head", m.Kind)
	var failure *api.Error
	err := dave.Lines(t.Context(), api.RouteTail, url.Values{"topic": {"blocks"}}, nil)
	require.ErrorAs(t, err, &failure)
	require.Equal(t, api.CodeUsage, failure.Code)
	require.ErrorContains(t, err, "its topics are tx, cert, head, evidence")
}

// A peer that is disconnected loses its connection, and a client dials its validators again.
func TestDisconnecting(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	dave := w.run(w.home(p2p.RoleValidator, "dave"), time.Now)
	self := w.wait(dave, "quorum")
	w.file.Committees[0].Members[0].Addresses = self.Addresses
	alice := w.run(w.home(p2p.RoleClient, "alice"), time.Now)
	w.wait(alice, "mesh")
	since := func() (moment string) {
		var peers document.Peers
		require.NoError(t, alice.Get(t.Context(), api.RoutePeers, "", nil, &peers))
		for _, p := range peers.Peers {
			if p.PeerID == self.PeerID && p.State == string(p2p.PeerReady) {
				moment = *p.SinceMicros
			}
		}
		return moment
	}
	before := since()
	require.NotEmpty(t, before)
	require.NoError(t, alice.Delete(t.Context(), api.RoutePeer, self.PeerID, new(document.Peers)))
	require.Eventually(t, func() bool { now := since(); return now != "" && now != before }, 30*time.Second, 10*time.Millisecond)
}
