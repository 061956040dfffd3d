package httpkit

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/internal/fair"
)

const (
	// heartbeat is the interval of keep-alive comments on a stream.
	heartbeat = 15 * time.Second
	// reconnectDelay is how long a reader should wait before it reconnects.
	reconnectDelay = time.Second
)

// eventReset notifies a reader that it has missed events and must reload its state.
const eventReset = "reset"

// Enter acquires a slot for a request that waits, and returns the function that releases it.
func (k *Kit) Enter(r *http.Request) (leave func(), err error) { return k.enter(k.waits, r) }

func (k *Kit) enter(pool *fair.Pool, r *http.Request) (leave func(), err error) {
	source := k.guard.proxies.sourceOf(r)
	if !pool.Take(source, 1) {
		k.metrics.refused.WithLabelValues(Busy).Inc()
		return nil, &Error{
			Status: http.StatusServiceUnavailable, Code: Busy, Hint: k.cfg.Hints.Busy,
			Message: "the limit of open requests is reached, for this address or for the server",
		}
	}
	return func() { pool.Release(source, 1) }, nil
}

// EventID identifies an event. Place is its position, and Mark distinguishes it from the same position in a different
// history.
type EventID struct {
	Mark  string
	Place uint64
}

// String returns the id as it is sent to readers.
func (id EventID) String() string { return id.Mark + "-" + strconv.FormatUint(id.Place, 10) }

// LastEventID returns the position at which a reader resumes, from the Last-Event-ID header or else from ?since=.
func LastEventID(r *http.Request) (id EventID, given bool, err error) {
	text := cmp.Or(r.Header.Get("Last-Event-ID"), r.URL.Query().Get("since"))
	if text == "" {
		return id, false, nil
	}
	mark, digits, _ := strings.Cut(text, "-")
	position, err := strconv.ParseUint(digits, 10, 64)
	if err != nil {
		return id, false, BadRequestf("event id %q is invalid: use the id of the last event received", text)
	}
	return EventID{mark, position}, true, nil
}

// Feed provides the events for one reader.
type Feed interface {
	// At returns the reader's position.
	At() EventID
	// Next writes a batch of the following events. more is closed when further events arrive. It is nil if some may
	// already be available.
	Next(out *Stream) (more <-chan struct{}, err error)
}

// ErrBehind ends the stream of a reader whose next events were evicted. When it reconnects, it receives a reset event.
var ErrBehind = errors.New("the reader is too far behind")

// Events streams the feed that open returns, until the reader disconnects or is too slow, or the server stops. If the
// reader's position is not known, the stream starts with a reset event.
func (k *Kit) Events(open func(*http.Request) (feed Feed, known bool, err error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		feed, known, err := open(r)
		if err != nil {
			k.WriteError(w, err)
			return
		}
		leave, err := k.enter(k.streams, r)
		if err != nil {
			k.WriteError(w, err)
			return
		}
		defer leave()
		k.metrics.clients.Inc()
		defer k.metrics.clients.Dec()
		out := k.NewStream(w)
		out.begin(feed.At().String(), known)
		switch err := out.follow(r.Context(), feed); {
		case errors.Is(err, ErrBehind):
			k.metrics.dropped.WithLabelValues("behind").Inc()
		case errors.Is(err, os.ErrDeadlineExceeded):
			k.metrics.dropped.WithLabelValues("slow").Inc()
		}
	})
}

// Stream writes server-sent events. They are buffered until Flush.
type Stream struct {
	w       http.ResponseWriter
	control *http.ResponseController
	slow    time.Duration
	pending bytes.Buffer
}

// NewStream starts a response of server-sent events.
func (k *Kit) NewStream(w http.ResponseWriter) *Stream {
	markStream(w)
	h := w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no") // disables buffering in proxies
	return &Stream{w: w, control: http.NewResponseController(w), slow: k.cfg.Limits.Slow}
}

// begin writes the reconnection delay and the reader's position, as a reset event if the reader has missed events.
func (o *Stream) begin(id string, known bool) {
	fmt.Fprintf(&o.pending, "retry: %d\n", reconnectDelay.Milliseconds())
	if known {
		fmt.Fprintf(&o.pending, "id: %s\n\n", id)
		return
	}
	o.Event(id, eventReset, []byte("{}"))
}

// Event writes an event; id may be empty.
func (o *Stream) Event(id, kind string, data []byte) {
	if id != "" {
		fmt.Fprintf(&o.pending, "id: %s\n", id)
	}
	fmt.Fprintf(&o.pending, "event: %s\ndata: %s\n\n", kind, data)
}

// writeHeartbeat writes a comment and the reader's position.
func (o *Stream) writeHeartbeat(id string) { fmt.Fprintf(&o.pending, ": alive\nid: %s\n\n", id) }

// Comment sends a comment line, which shows the reader immediately that the response has started.
func (o *Stream) Comment(text string) error {
	fmt.Fprintf(&o.pending, ": %s\n\n", text)
	return o.Flush()
}

// Flush sends the buffered events. It fails with [os.ErrDeadlineExceeded] if the reader is too slow.
func (o *Stream) Flush() error {
	if o.pending.Len() == 0 {
		return nil
	}
	if err := errors.Join(o.control.SetReadDeadline(time.Time{}), o.control.SetWriteDeadline(time.Now().Add(o.slow))); err != nil {
		return err
	}
	if _, err := o.pending.WriteTo(o.w); err != nil {
		return err
	}
	return o.control.Flush()
}

// follow writes events until ctx ends, or the feed or the reader fails.
func (o *Stream) follow(ctx context.Context, feed Feed) error {
	beat := time.NewTicker(heartbeat)
	defer beat.Stop()
	for ctx.Err() == nil {
		more, err := feed.Next(o)
		if err != nil {
			return err
		}
		if err := o.Flush(); err != nil {
			return err
		}
		if more == nil {
			continue
		}
		select {
		case <-more:
		case <-beat.C:
			o.writeHeartbeat(feed.At().String()) // also advances the position of a reader that filters out all events
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}
