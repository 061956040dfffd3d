package httpkit

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// headerTimeout limits the time for sending a request's headers.
	headerTimeout = 5 * time.Second
	// idleTimeout is how long a connection is kept between two requests.
	idleTimeout = time.Minute
	// maxHeader limits the headers of a request, in bytes.
	maxHeader = 16 << 10
	// stopTimeout is how long requests may take to finish at shutdown. Streams end immediately.
	stopTimeout = 2 * time.Second
)

// Serve serves routes until ctx ends, and then shuts down gracefully. It closes the listener.
func (k *Kit) Serve(ctx context.Context, listener net.Listener, routes *http.ServeMux) error {
	server := &http.Server{Handler: k.guarded(routes), ReadHeaderTimeout: headerTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeader}
	limitConnections(server, k.connections, k.guard.proxies, func() { k.metrics.refused.WithLabelValues(Busy).Inc() })
	return Run(ctx, listener, server)
}

// Run is [Kit.Serve] for any server. It sets the server's BaseContext, so that streams and waiting requests end with
// ctx.
func Run(ctx context.Context, listener net.Listener, server *http.Server) error {
	g, ctx := errgroup.WithContext(ctx)
	server.BaseContext = func(net.Listener) context.Context { return ctx }
	g.Go(func() error {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			return fmt.Errorf("http: serving on %s: %w", listener.Addr(), err)
		}
		return nil
	})
	g.Go(func() error {
		<-ctx.Done()
		limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
		defer cancel()
		if err := server.Shutdown(limited); errors.Is(err, context.DeadlineExceeded) {
			return server.Close()
		} else if err != nil {
			return fmt.Errorf("http: stopping: %w", err)
		}
		return nil
	})
	return g.Wait()
}

// URL returns the URL under which programs on this machine reach a listener.
func URL(addr net.Addr) string {
	if tcp, ok := addr.(*net.TCPAddr); ok && tcp.IP.IsUnspecified() {
		return fmt.Sprintf("http://127.0.0.1:%d", tcp.Port)
	}
	return fmt.Sprintf("http://%s", addr)
}

// guarded wraps the routes with the security headers, the guard, the body limit and the metrics.
func (k *Kit) guarded(mux *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		setSecurityHeaders(w.Header())
		// CORS comes first, so that a page that may read responses can also read rejections.
		if k.guard.handleCORS(w, r) {
			setDeadlines(w, k.cfg.Limits.Slow)
			return
		}
		if refusal := k.guard.check(r); refusal != nil {
			k.metrics.refused.WithLabelValues(refusal.Code).Inc()
			setDeadlines(w, k.cfg.Limits.Slow) // the server still reads the body
			k.WriteError(w, refusal)
			return
		}
		start := k.cfg.Now()
		recorder := &recorder{ResponseWriter: w, status: http.StatusOK}
		bounded := r.WithContext(r.Context()) // a copy, because the server inspects r.Body to handle "Expect: 100-continue"
		bounded.URL = withOneSlash(r.URL)
		_, route := mux.Handler(bounded)
		bounded.Body = http.MaxBytesReader(recorder, r.Body, k.cfg.Limits.Body)
		mux.ServeHTTP(recorder, bounded)
		if !recorder.stream {
			k.guard.chargeResponse(r, recorder.bytes)
		}
		k.metrics.observe(route, recorder.status, k.cfg.Now().Sub(start), recorder.stream)
	})
}

// withOneSlash collapses the leading slashes of a URL's path. A proxy that serves this API under a prefix often sends
// two, and the redirect that the mux would respond with leaves that prefix.
func withOneSlash(u *url.URL) *url.URL {
	if !strings.HasPrefix(u.Path, "//") {
		return u
	}
	one := *u
	one.Path, one.RawPath = "/"+strings.TrimLeft(u.Path, "/"), ""
	return &one
}

// recorder records the status and size of a response, and whether it is a stream.
type recorder struct {
	http.ResponseWriter
	status int
	bytes  int
	stream bool
}

func (r *recorder) WriteHeader(status int) {
	r.status = status
	r.ResponseWriter.WriteHeader(status)
}

func (r *recorder) Write(p []byte) (int, error) {
	r.bytes += len(p)
	return r.ResponseWriter.Write(p)
}

// Unwrap lets [http.ResponseController] reach the connection.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// markStream excludes a response from the latency histogram.
func markStream(w http.ResponseWriter) {
	if r, ok := w.(*recorder); ok {
		r.stream = true
	}
}
