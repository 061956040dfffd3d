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
)

const (
	// heartbeat is how often a stream without events says that it is alive.
	heartbeat = 15 * time.Second
	// retry is how long a reader waits before it comes back.
	reconnectDelay = time.Second
)

// eventReset tells a reader that events between its last one and the next are lost: it
// fetches anew what it shows.
const eventReset = "reset"

// Enter takes a place for a request that stays open, or says that there is none.
func (k *Kit) Enter() error {
	select {
	case k.streams <- struct{}{}:
		return nil
	default:
		return &Error{
			Status: http.StatusServiceUnavailable, Code: Busy, Message: fmt.Sprintf("the limit of %d open requests is reached", cap(k.streams)),
			Hint: k.cfg.Hints.Busy,
		}
	}
}

// Leave gives the place back.
func (k *Kit) Leave() { <-k.streams }

// EventID is a place in a stream. Mark tells it from the same place of another history.
type EventID struct {
	Mark  string
	Place uint64
}

// String is the id as readers get it.
func (id EventID) String() string { return id.Mark + "-" + strconv.FormatUint(id.Place, 10) }

// LastEventID reads where a reader goes on, from that header or else from ?since=.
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

// Feed is the events of one reader.
type Feed interface {
	// At is how far the reader has come.
	At() EventID
	// Next writes some of the events that follow. more is closed when there are further ones, and nil if
	// there may be some already.
	Next(out *Stream) (more <-chan struct{}, err error)
}

// ErrBehind ends the stream of a reader whose next events are gone: it comes back and is
// told that it lost something.
var ErrBehind = errors.New("the reader is too far behind")

// Events streams the feed that open finds for a request, until the reader goes, is too slow, or the server
// ends. A reader whose place is not known is told so first.
func (k *Kit) Events(open func(*http.Request) (feed Feed, known bool, err error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		feed, known, err := open(r)
		if err != nil {
			k.Tell(w, err)
			return
		}
		if err := k.Enter(); err != nil {
			k.metrics.refused.WithLabelValues(Busy).Inc()
			k.Tell(w, err)
			return
		}
		defer k.Leave()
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

// Stream writes server-sent events. What is written goes out with Flush.
type Stream struct {
	w       http.ResponseWriter
	control *http.ResponseController
	slow    time.Duration
	pending bytes.Buffer
}

// NewStream begins an answer of events.
func (k *Kit) NewStream(w http.ResponseWriter) *Stream {
	markStream(w)
	h := w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no") // proxies pass events on at once
	return &Stream{w: w, control: http.NewResponseController(w), slow: k.cfg.Limits.Slow}
}

// begin tells a reader when to come back, its place, and whether it lost events.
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

// alive writes a comment and the reader's place.
func (o *Stream) writeHeartbeat(id string) { fmt.Fprintf(&o.pending, ": alive\nid: %s\n\n", id) }

// Comment sends a line that no program reads, so that the reader knows at once that the
// answer has begun.
func (o *Stream) Comment(text string) error {
	fmt.Fprintf(&o.pending, ": %s\n\n", text)
	return o.Flush()
}

// Flush sends what was written. A reader that does not take it in time fails with
// [os.ErrDeadlineExceeded].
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
			o.writeHeartbeat(feed.At().String()) // the place also of a reader that wants none of the events
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}
