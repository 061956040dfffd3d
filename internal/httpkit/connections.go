package httpkit

import (
	"net"
	"net/http"
	"sync"

	"github.com/allegro-p2p/allegro/internal/fair"
)

// LimitConnections makes a server close new connections beyond a total, or beyond a share for one source.
func LimitConnections(server *http.Server, total, share int) {
	limitConnections(server, fair.NewPool(total, share), nil, func() { logger.Debug("refused an HTTP connection at the limit") })
}

// limitConnections exempts trusted proxies from the share, and calls refused for each connection that it closes.
func limitConnections(server *http.Server, pool *fair.Pool, trusted proxies, refused func()) {
	var admitted sync.Map // net.Conn → fair.Source
	server.ConnState = func(conn net.Conn, state http.ConnState) {
		switch state {
		case http.StateNew: // the server accepts no further connection during this call
			source := fair.Local
			if address := parseAddress(conn.RemoteAddr().String()); !trusted.contain(address) {
				source = fair.SourceOf(address)
			}
			if pool.Take(source, 1) {
				admitted.Store(conn, source)
				return
			}
			refused()
			_ = conn.Close() // nothing was written
		case http.StateClosed, http.StateHijacked:
			if source, ok := admitted.LoadAndDelete(conn); ok {
				pool.Release(source.(fair.Source), 1)
			}
		}
	}
}
