//go:build e2e

package httpapi_test

import (
	"context"
	"net"
	"net/http"
	"sync"
	"syscall"
	"testing"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// A thousand streams also work on real sockets. Each receives the events, other requests are served, and all streams
// end with the server.
func TestAThousandIdleReadersOnSockets(t *testing.T) {
	const readers = 1_000
	needFiles(t, 2*readers+200)
	f := newFakes(t)
	f.config.Limits.Burst = 2 * readers
	gathering := &announced{Archive: f, began: make(chan struct{})}
	f.config.Archive = gathering
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server := f.server(t)
	var serving, reading errgroup.Group
	serving.Go(func() error { return server.Serve(ctx, listener) })
	<-gathering.began
	v := &served{t: t, client: &http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", listener.Addr().String())
		},
	}}}
	streams := make([]*reader, readers)
	for i := range streams {
		streams[i] = v.stream("/api/v1/events?types=payment", nil)
		streams[i].begin()
	}
	require.Equal(t, float64(readers), f.counter(t, "allegro_sse_clients", ""))
	require.Equal(t, http.StatusOK, v.get("/healthz").StatusCode)

	got := make([][]string, readers)
	f.pay(alice, bob)
	for i, r := range streams {
		reading.Go(func() error {
			got[i] = r.block()
			return nil
		})
	}
	require.NoError(t, reading.Wait())
	for _, lines := range got {
		require.Len(t, lines, 3)
		require.Equal(t, "event: payment", lines[1])
	}
	v.client.CloseIdleConnections()
	cancel()
	require.NoError(t, serving.Wait())
	for _, r := range streams {
		require.Empty(t, r.rest())
		r.close()
	}
}

// announced is an archive that signals when the server subscribes to it.
type announced struct {
	httpapi.Archive
	once  sync.Once
	began chan struct{}
}

func (a *announced) Version() uint64 {
	version := a.Archive.Version()
	a.once.Do(func() { close(a.began) })
	return version
}

// needFiles fails the test if the process cannot open that many files. The Go runtime has already raised the limit to
// its maximum.
func needFiles(t *testing.T, files uint64) {
	t.Helper()
	var limit syscall.Rlimit
	require.NoError(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	require.GreaterOrEqual(t, limit.Cur, files, "too few files may be open: raise ulimit -n")
}
