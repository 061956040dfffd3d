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
	// headerTimeout bounds a client that stalls in its headers.
	headerTimeout = 5 * time.Second
	// idleTimeout is how long a connection is kept between two requests.
	idleTimeout = time.Minute
	// maxHeader bounds the headers of a request, in bytes.
	maxHeader = 16 << 10
	// stopTimeout is how long requests may finish when the server ends. Streams end at
	// once.
	stopTimeout = 2 * time.Second
)

// Serve answers on a listener until ctx ends, then lets requests finish for a moment. It
// closes the listener.
func (k *Kit) Serve(ctx context.Context, listener net.Listener, routes *http.ServeMux) error {
	return Run(ctx, listener, &http.Server{Handler: k.guarded(routes), ReadHeaderTimeout: headerTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeader})
}

// Run is [Kit.Serve] for any server. It sets the server's BaseContext, so that streams and requests that wait end with ctx.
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

// guarded is what happens to every request before and after its route.
func (k *Kit) guarded(mux *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		setSecurityHeaders(w.Header())
		// First, for a page that may read the answers reads a refusal too.
		if k.guard.handleCORS(w, r) {
			return
		}
		if refusal := k.guard.check(r); refusal != nil {
			k.metrics.refused.WithLabelValues(refusal.Code).Inc()
			k.Tell(w, refusal)
			return
		}
		start := k.cfg.Now()
		recorder := &recorder{ResponseWriter: w, status: http.StatusOK}
		bounded := r.WithContext(r.Context()) // in r the server looks whether its reader was asked for the document
		bounded.URL = withOneSlash(r.URL)
		_, route := mux.Handler(bounded)
		bounded.Body = http.MaxBytesReader(recorder, r.Body, k.cfg.Limits.Body)
		mux.ServeHTTP(recorder, bounded)
		k.metrics.observe(route, recorder.status, k.cfg.Now().Sub(start), recorder.stream)
	})
}

// withOneSlash is a URL whose path begins with one slash. A proxy that serves this server below a
// path of its own easily sends two, and the redirect that they are answered with leads out of
// that path.
func withOneSlash(u *url.URL) *url.URL {
	if !strings.HasPrefix(u.Path, "//") {
		return u
	}
	one := *u
	one.Path, one.RawPath = "/"+strings.TrimLeft(u.Path, "/"), ""
	return &one
}

// recorder notes the status of an answer, and whether it stays open.
type recorder struct {
	http.ResponseWriter
	status int
	stream bool
}

func (r *recorder) WriteHeader(status int) {
	r.status = status
	r.ResponseWriter.WriteHeader(status)
}

// Unwrap lets [http.ResponseController] reach the connection.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// open marks an answer that stays open.
func markStream(w http.ResponseWriter) {
	if r, ok := w.(*recorder); ok {
		r.stream = true
	}
}
