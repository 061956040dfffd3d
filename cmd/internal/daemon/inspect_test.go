package daemon

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p"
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
