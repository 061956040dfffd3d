package httpkit

import (
	"encoding/base64"
	"encoding/binary"
	"net/http"
	"time"

	"github.com/allegro-p2p/allegro/p2p/document"
)

// defaultPage and maxPage are the default and the maximum number of entries in a page.
const defaultPage, maxPage = 50, 200

// Page selects a part of a list that is sorted newest first.
type Page struct {
	Limit        int
	Before       uint64    // position at which the previous page ended; 0 for the first page
	Since, Until time.Time // zero means no limit
}

// ParsePage parses ?limit=, ?cursor=, ?since= and ?until=.
func ParsePage(r *http.Request) (p Page, err error) {
	if p.Limit, err = ParseNumber(r, "limit", defaultPage, 1, maxPage); err != nil {
		return p, err
	}
	if p.Before, err = parseCursor(r.URL.Query().Get("cursor")); err != nil {
		return p, err
	}
	p.Since, p.Until, err = ParsePeriod(r.URL.Query().Get("since"), r.URL.Query().Get("until"))
	return p, err
}

// ParsePeriod parses two optional dates. An empty one yields the zero time. The end is exclusive, except that the same
// calendar day on both sides selects that day.
func ParsePeriod(from, to string) (since, until time.Time, err error) {
	if from != "" {
		if since, err = document.ParseMoment(from); err != nil {
			return since, until, BadRequestf("since: %v", err)
		}
	}
	if to != "" {
		if until, err = document.ParseMoment(to); err != nil {
			return since, until, BadRequestf("until: %v", err)
		}
	}
	if from == to && len(to) == len(time.DateOnly) {
		until = until.AddDate(0, 0, 1)
	}
	return since, until, nil
}

// CursorOf encodes the position of the next page as an opaque cursor. It returns nil for 0.
func CursorOf(position uint64) *string {
	if position == 0 {
		return nil
	}
	return new(base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint64(nil, position)))
}

// parseCursor decodes the result of [CursorOf]. It returns 0 for an empty string.
func parseCursor(text string) (uint64, error) {
	if text == "" {
		return 0, nil
	}
	raw, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if err != nil || len(raw) != 8 || binary.BigEndian.Uint64(raw) == 0 {
		return 0, BadRequestf("cursor %q is invalid: use next_cursor of the previous page", text)
	}
	return binary.BigEndian.Uint64(raw), nil
}
