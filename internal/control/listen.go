package control

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"golang.org/x/sync/errgroup"
)

// These timeouts limit how long a stalled HTTP client can hold a connection.
const (
	headerTimeout  = 5 * time.Second
	metricsTimeout = 5 * time.Second
)

// metricsConnections is enough for several scrapers and health probes.
const metricsConnections = 64

// endpoint is a TCP server that config.toml can enable.
type endpoint struct {
	name, setting, address string
	serve                  func(context.Context, net.Listener) error // nil if the role has no such server
	bound                  func(net.Addr)
}

func (s *Server) endpoints() []endpoint {
	cfg := s.Home.Config()
	all := []endpoint{
		{"metrics", "metrics.listen", cfg.Metrics.Listen, s.serveMetrics, func(a net.Addr) { s.metricsURL = fmt.Sprintf("http://%s/metrics", a) }},
		{"the page", "aggregator.listen", cfg.Aggregator.Listen, s.role.ServePage, func(a net.Addr) { s.pageURL = httpkit.URL(a) }},
		{"the HTTP API", "api.listen", cfg.API.Listen, s.role.ServeAPI, func(a net.Addr) {
			s.apiURL = httpkit.URL(a)
			if tcp, ok := a.(*net.TCPAddr); ok && !tcp.IP.IsLoopback() {
				logger.Warnw("other machines can reach the HTTP API, and its tokens travel unencrypted: use a proxy with TLS or a tunnel", "listen", cfg.API.Listen)
			}
		}},
	}
	return slices.DeleteFunc(all, func(e endpoint) bool { return e.address == "" || e.serve == nil })
}

// serve runs the control socket and all enabled endpoints until ctx ends.
func (s *Server) serve(ctx context.Context) error {
	socket, err := s.listenSocket()
	if err != nil {
		return err
	}
	s.socketPath = socket.Addr().String()
	endpoints := s.endpoints()
	var listeners []net.Listener
	for _, e := range endpoints {
		listener, err := new(net.ListenConfig).Listen(ctx, "tcp", e.address)
		if err != nil {
			err = fmt.Errorf("cannot serve %s on %s, choose another address with %s: %w", e.name, e.address, e.setting, err)
			for _, open := range append(listeners, socket) {
				err = errors.Join(err, open.Close())
			}
			return err
		}
		e.bound(listener.Addr())
		listeners = append(listeners, listener)
	}

	g, ctx := errgroup.WithContext(ctx)
	s.socketServer = &http.Server{Handler: s.routes(), ReadHeaderTimeout: headerTimeout}
	g.Go(func() error { return httpkit.Run(ctx, socket, s.socketServer) })
	for i, e := range endpoints {
		g.Go(func() error { return e.serve(ctx, listeners[i]) })
	}
	g.Go(func() error { return s.announce(ctx) })
	return g.Wait()
}

// announce writes the file through which commands find this process, as soon as the node listens. It removes the file
// when ctx ends.
func (s *Server) announce(ctx context.Context) error {
	select {
	case <-s.node.Listening():
	case <-ctx.Done():
		return ctx.Err()
	}
	running := home.Running{
		PID: os.Getpid(), API: s.socketPath, PeerID: s.node.ID().String(), Addresses: s.node.Addrs(),
		Metrics: s.metricsURL, HTTP: s.pageURL, Started: s.started,
	}
	if err := s.Home.SaveRunning(running); err != nil {
		return err
	}
	close(s.serving)
	<-ctx.Done()
	return errors.Join(ctx.Err(), s.Home.RemoveRunning())
}

func (s *Server) serveMetrics(ctx context.Context, listener net.Listener) error {
	server := &http.Server{Handler: s.monitoringRoutes(), ReadTimeout: 2 * metricsTimeout, ReadHeaderTimeout: headerTimeout, WriteTimeout: 2 * metricsTimeout}
	httpkit.LimitConnections(server, metricsConnections, metricsConnections/4)
	return httpkit.Run(ctx, listener, server)
}
