package request

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"time"
)

// maxPage bounds the URL of a page, in bytes, so that every link fits into a QR code.
const maxPage = 256

// linkStart matches the part of a link that precedes the URI.
var linkStart = regexp.MustCompile(`^https?://[^#]+#/request/\d+/`)

// CheckPage returns an error if page cannot be used as the aggregator's URL in [Link].
func CheckPage(page string) error {
	u, err := url.Parse(page)
	switch {
	case err != nil || u.Hostname() == "" || !strings.HasPrefix(page, "http://") && !strings.HasPrefix(page, "https://"):
		return errors.New("it is not a page URL: expected one like https://pay.example")
	case u.User != nil || strings.ContainsAny(page, "?# "):
		return errors.New("every customer receives this URL: it must not contain a user name, a space, ? or #")
	case len(page) > maxPage:
		return fmt.Errorf("it has %d bytes: it must be at most %d", len(page), maxPage)
	}
	return nil
}

// Link returns the URL at which an aggregator's page shows a request, lets a visitor pay it, and adds up the payments
// made since a time. The link contains the whole URI, so a payer who receives both recognizes them as one request.
func Link(page string, r *Request, since time.Time) string {
	return fmt.Sprintf("%s/#/request/%d/%s", strings.TrimRight(page, "/"), max(since.Unix(), 0), r.String())
}
