package control

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// defaultPage and maxPage are the default and the maximum number of entries in a page of a list.
const defaultPage, maxPage = 50, 1000

// ReadBody decodes a request's JSON body, which may be missing. Unknown fields are ignored, because the command may be
// newer than the peer.
func ReadBody(r *http.Request, into any) error {
	if err := json.NewDecoder(r.Body).Decode(into); err != nil && !errors.Is(err, io.EOF) {
		return httpkit.BadRequestf("reading the request: %v", err)
	}
	return nil
}

// WithBody adapts a handler that takes the request's JSON body; see [ReadBody].
func WithBody[T any](h func(context.Context, *T) (any, error)) httpkit.Handler {
	return func(ctx context.Context, r *http.Request) (any, error) {
		body := new(T)
		if err := ReadBody(r, body); err != nil {
			return nil, err
		}
		return h(ctx, body)
	}
}

// WithID adapts a handler that takes the tx id in the request's path.
func WithID(h func(context.Context, *http.Request, fastpay.ID) (any, error)) httpkit.Handler {
	return func(ctx context.Context, r *http.Request) (any, error) {
		id, err := ParseID(r.PathValue("id"))
		if err != nil {
			return nil, err
		}
		return h(ctx, r, id)
	}
}

// WithTimeout limits a handler to the duration in ?timeout=.
func WithTimeout(h httpkit.Handler) httpkit.Handler {
	return func(ctx context.Context, r *http.Request) (any, error) {
		timeout, err := parseTimeout(r)
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return h(ctx, r)
	}
}

func parseTimeout(r *http.Request) (time.Duration, error) {
	text := cmp.Or(r.URL.Query().Get("timeout"), api.MaxTimeout.String())
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 || d > api.MaxTimeout {
		return 0, httpkit.BadRequestf("timeout %q must be a duration such as 30s, at most 24h", text)
	}
	return d, nil
}

// ParseID parses a tx id.
func ParseID(text string) (fastpay.ID, error) {
	var key netfile.Key
	if err := key.UnmarshalText([]byte(text)); err != nil || text == "" {
		return fastpay.ID{}, httpkit.BadRequestf("%q is not a tx id: expected 0x and 64 hex digits", text)
	}
	return fastpay.ID(key), nil
}

// ParsePage is [httpkit.ParsePage] for the control socket, which has larger pages and decimal cursors. It rejects
// parameters other than its own and the given filters, because a misspelled filter would return every entry.
func ParsePage(r *http.Request, filters ...string) (p httpkit.Page, err error) {
	q := r.URL.Query()
	known := append([]string{"limit", "cursor", "since", "until"}, filters...)
	for _, name := range slices.Sorted(maps.Keys(q)) {
		if !slices.Contains(known, name) {
			return p, httpkit.BadRequestf("query parameter %q is unknown: expected %s", name, strings.Join(known, ", "))
		}
	}
	if p.Limit, err = httpkit.ParseNumber(r, "limit", defaultPage, 1, maxPage); err != nil {
		return p, err
	}
	if text := q.Get("cursor"); text != "" {
		if p.Before, err = strconv.ParseUint(text, 10, 64); err != nil || p.Before == 0 {
			return p, httpkit.BadRequestf("cursor %q is invalid: use next_cursor of the previous page", text)
		}
	}
	p.Since, p.Until, err = httpkit.ParsePeriod(q.Get("since"), q.Get("until"))
	return p, err
}

// CursorOf encodes the position of the next page for [ParsePage]. It returns nil for 0, which marks the last page.
func CursorOf(next uint64) *string {
	if next == 0 {
		return nil
	}
	return document.Decimal(next)
}
