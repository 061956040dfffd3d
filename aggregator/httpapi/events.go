package httpapi

import (
	"net/http"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/ethereum/go-ethereum/common"
)

// chunk is the number of events written to a client at once.
const chunk = 64

// eventFilter selects the events of one client.
type eventFilter struct {
	types   []EventType
	account *common.Address
}

// matches reports whether the filter selects an event. Events that concern no account pass any account filter.
func (i *eventFilter) matches(e *event) bool {
	return slices.Contains(i.types, e.kind) &&
		(i.account == nil || e.accounts == nil || slices.Contains(e.accounts, *i.account))
}

// parseEventFilter reads ?types= and ?address=.
func parseEventFilter(r *http.Request) (eventFilter, error) {
	i := eventFilter{types: eventTypes}
	q := r.URL.Query()
	if text := q.Get("types"); text != "" {
		i.types = nil
		for word := range strings.SplitSeq(text, ",") {
			if !slices.Contains(eventTypes, EventType(word)) {
				return i, httpkit.BadRequestf("types: %q is not an event type: expected payment, head, validator_head or peer", word)
			}
			i.types = append(i.types, EventType(word))
		}
	}
	if text := q.Get("address"); text != "" {
		account, err := httpkit.ParseAddress("address", text)
		if err != nil {
			return i, err
		}
		i.account = &account
	}
	return i, nil
}

// feed is one client's cursor in the ring.
type feed struct {
	server *Server
	filter eventFilter
	seq    uint64
	missed uint64 // events missed while disconnected, until they are added to the metric
}

// openFeed resumes a client's stream. known is false if its event id is from another run or no longer in the ring; the
// feed then starts at the newest event.
func (s *Server) openFeed(r *http.Request) (_ httpkit.Feed, known bool, err error) {
	if err := httpkit.CheckQuery(r, []string{"types", "address", "since"}); err != nil {
		return nil, false, err
	}
	f := &feed{server: s, seq: s.ring.newest()}
	if f.filter, err = parseEventFilter(r); err != nil {
		return nil, false, err
	}
	last, given, err := httpkit.LastEventID(r)
	if !given {
		return f, true, err
	}
	if _, _, held := s.ring.after(last.Place, 0); last.Mark != s.boot || !held {
		return f, false, nil
	}
	f.seq, f.missed = last.Place, s.ring.newest()-last.Place
	return f, true, nil
}

// At implements [httpkit.Feed].
func (f *feed) At() httpkit.EventID { return httpkit.EventID{Mark: f.server.boot, Place: f.seq} }

// Next implements [httpkit.Feed].
func (f *feed) Next(out *httpkit.Stream) (<-chan struct{}, error) {
	if f.missed > 0 {
		f.server.metrics.replayed.Add(float64(f.missed))
		f.missed = 0
	}
	events, more, ok := f.server.ring.after(f.seq, chunk)
	if !ok {
		return nil, httpkit.ErrBehind
	}
	for i := range events {
		if f.seq = events[i].seq; f.filter.matches(&events[i]) {
			out.Event(f.At().String(), string(events[i].kind), events[i].data)
		}
	}
	if len(events) == chunk {
		return nil, nil
	}
	return more, nil
}
