package request

import (
	"crypto/ecdsa"
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// maxPage bounds the URL of a page, in bytes, so that every link fits into a QR code.
const maxPage = 256

var (
	// linkStart matches the part of a link that precedes the URI.
	linkStart = regexp.MustCompile(`^https?://[^#]+#/request/\d+/`)
	// linkLength matches the length of the URI in that part. Links of earlier versions have none.
	linkLength = regexp.MustCompile(`[?&]len=(\d+)`)
)

// ErrTruncated means that a link has lost its end.
var ErrTruncated = errors.New("the link is incomplete")

// CheckPage returns an error if page cannot be used as the aggregator's URL in [Link].
func CheckPage(page string) error {
	if err := checkURL(page, maxPage); err != nil {
		return err
	}
	if strings.ContainsAny(page, "?#") {
		return errors.New("every customer receives this URL: it must not contain ? or #")
	}
	return nil
}

// checkURL requires an http or https URL that can be published.
func checkURL(text string, maxBytes int) error {
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Hostname() == "" || !strings.HasPrefix(text, "http://") && !strings.HasPrefix(text, "https://"):
		return errors.New("it is not a page URL: expected one like https://pay.example")
	case u.User != nil || strings.Contains(text, " "):
		return errors.New("every customer receives this URL: it must not contain a user name or a space")
	case len(text) > maxBytes:
		return fmt.Errorf("it has %d bytes: it must be at most %d", len(text), maxBytes)
	}
	return nil
}

// Link returns the URL at which an aggregator's page shows a request, lets a visitor pay it, and adds up the payments
// made since a time. The link contains the whole URI, so a payer who receives both recognizes them as one request. It
// also states the URI's length, so [Parse] and the page refuse a link that has lost its end.
func Link(page string, r *Request, since time.Time) string { return link(page, r, since, "") }

// ShopLink is like [Link], and adds a shop's name and return URL, signed with the key of the request's payee. The error
// is that of [Shop.Validate], or means that key is not the payee's.
func ShopLink(page string, r *Request, since time.Time, shop Shop, key *ecdsa.PrivateKey) (string, error) {
	signature, err := shop.sign(r, key)
	if err != nil {
		return "", err
	}
	var query strings.Builder
	for _, pair := range [][2]string{{"shop", shop.Name}, {"back", shop.ReturnURL}, {"sig", base64.RawURLEncoding.EncodeToString(signature)}} {
		if pair[1] != "" {
			query.WriteString("&" + pair[0] + "=")
			escape(&query, pair[1])
		}
	}
	return link(page, r, since, query.String()), nil
}

// link puts everything but the request into the page's query, which earlier versions ignore.
func link(page string, r *Request, since time.Time, query string) string {
	uri := r.String()
	return fmt.Sprintf("%s/?len=%d%s#/request/%d/%s", strings.TrimRight(page, "/"), len(uri), query, max(since.Unix(), 0), uri)
}

// uriOfLink returns the URI in a link, after checking its length. It returns any other text unchanged.
func uriOfLink(text string) (string, error) {
	start := linkStart.FindString(text)
	uri, stated := text[len(start):], linkLength.FindStringSubmatch(start)
	if stated == nil {
		return uri, nil
	}
	switch length, err := strconv.Atoi(stated[1]); {
	case err != nil || len(uri) < length:
		return "", fmt.Errorf("%w: its request has %d of %s bytes", ErrTruncated, len(uri), stated[1])
	case len(uri) > length:
		return "", fmt.Errorf("the link's request has %d bytes instead of %d: remove the text after it", len(uri), length)
	}
	return uri, nil
}
