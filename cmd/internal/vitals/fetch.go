package vitals

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/prometheus/common/expfmt"

	"github.com/allegro-p2p/allegro/internal/format"
)

// MaxPage limits the size of a response, in bytes. A peer serves less than 1 MiB, including libp2p's metrics.
const MaxPage = 16 << 20

// Source is a peer whose metrics can be read.
type Source struct {
	Name  string // a URL or a home directory
	Fetch func(ctx context.Context) (*Page, error)
}

// Page is a peer's metrics in one of Prometheus's exposition formats.
type Page struct {
	Body   []byte
	Format expfmt.Format
}

// FetchError means that a source did not respond, or responded with something other than metrics.
type FetchError struct {
	error
	Hint string
}

// HTTPSource returns the source at a URL from [ParseURL].
func HTTPSource(address string, timeout time.Duration) Source {
	return Source{address, func(ctx context.Context) (*Page, error) { return fetch(ctx, address, timeout) }}
}

// ParseURL expands a host:port or a partial URL to the URL of a peer's metrics.
func ParseURL(address string) (string, error) {
	text := address
	if !strings.Contains(text, "://") {
		host, port, err := net.SplitHostPort(strings.TrimSuffix(strings.TrimSuffix(text, "/"), "/metrics"))
		if err != nil || port == "" {
			return "", fmt.Errorf("%q is not a directory, host:port or URL: specify a peer's home directory, or an address like 127.0.0.1:9460", address)
		}
		if host == "" {
			host = "127.0.0.1"
		}
		text = "http://" + net.JoinHostPort(host, port)
	}
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return "", fmt.Errorf("address %q is not an http or https URL: write it like http://127.0.0.1:9460/metrics", address)
	}
	if u.Path == "" || u.Path == "/" {
		u.Path = "/metrics"
	}
	return u.String(), nil
}

// fetch downloads a peer's metrics. A failed request returns a [FetchError], unless ctx has ended.
func fetch(ctx context.Context, address string, timeout time.Duration) (*Page, error) {
	within, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(within, http.MethodGet, address, nil)
	if err != nil {
		return nil, fmt.Errorf("address %q: %w", address, err)
	}
	request.Header.Set("Accept", string(expfmt.NewFormat(expfmt.TypeTextPlain)))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, noResponse(ctx, address, timeout, err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, noMetrics(address, "the response is %s", format.Printable(response.Status))
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, MaxPage+1))
	if err != nil {
		return nil, noResponse(ctx, address, timeout, err)
	}
	if len(body) > MaxPage {
		return nil, noMetrics(address, "the response has more than %d bytes", MaxPage)
	}
	return &Page{body, expfmt.ResponseFormat(response.Header)}, nil
}

// noResponse returns the error for a request without a complete response.
func noResponse(ctx context.Context, address string, timeout time.Duration, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	var failed *url.Error
	if errors.As(err, &failed) {
		err = failed.Err // the message already contains the URL
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("timed out after %s", timeout)
	}
	return FetchError{fmt.Errorf("no response from %s: %w", address, err),
		"is the peer running, and is this the address under [metrics] in its config.toml?"}
}

// noMetrics returns the error for a response that does not contain metrics.
func noMetrics(address, format string, args ...any) error {
	return FetchError{fmt.Errorf("no metrics at %s: %s", address, fmt.Sprintf(format, args...)),
		"another program listens there: the peer's address is under [metrics] in its config.toml"}
}
