package daemon

import (
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/p2p/document"
)

const (
	// defaultList and maxList bound what one answer lists.
	defaultList = 50
	maxList     = 1000
)

// part is which part of a list a query asks for, the newest first.
type part struct {
	limit        int
	before       uint64 // place where the page before has ended; 0: the first page
	since, until time.Time
}

// partOf reads the parameters that all lists have. It refuses those that the list does not know: a filter
// that is misspelt would be answered with everything.
func partOf(r *http.Request, filters ...string) (p part, err error) {
	q := r.URL.Query()
	known := append([]string{"limit", "cursor", "since", "until"}, filters...)
	for _, name := range slices.Sorted(maps.Keys(q)) {
		if !slices.Contains(known, name) {
			return p, badRequest("query parameter %q is unknown: want %s", name, strings.Join(known, ", "))
		}
	}
	p.limit = defaultList
	if text := q.Get("limit"); text != "" {
		if p.limit, err = strconv.Atoi(text); err != nil || p.limit < 1 || p.limit > maxList {
			return p, badRequest("limit %q: want a number from 1 to %d", text, maxList)
		}
	}
	if text := q.Get("cursor"); text != "" {
		if p.before, err = strconv.ParseUint(text, 10, 64); err != nil || p.before == 0 {
			return p, badRequest("cursor %q is none: take next_cursor of the page before", text)
		}
	}
	p.since, p.until, err = periodOf(q.Get("since"), q.Get("until"))
	return p, err
}

// periodOf reads two dates, of which an empty one is zero.
func periodOf(from, to string) (since, until time.Time, err error) {
	if from != "" {
		if since, err = document.ParseMoment(from); err != nil {
			return since, until, badRequest("since: %v", err)
		}
	}
	if to != "" {
		if until, err = document.ParseMoment(to); err != nil {
			return since, until, badRequest("until: %v", err)
		}
	}
	return since, until, nil
}

// cursorOf is where the next page begins, null if there is none.
func cursorOf(next uint64) *string {
	if next == 0 {
		return nil
	}
	return document.Decimal(next)
}
