package webhook

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
)

const (
	// Timeout bounds one delivery attempt. A receiver should record the message and respond, and do any slow work
	// afterwards.
	Timeout = 20 * time.Second
	// maxAnswer bounds the bytes that are read of a response, and maxQuote those that an error quotes.
	maxAnswer = 4 << 10
	maxQuote  = 256
	// maxAnswerHeader bounds the header of a response, in bytes.
	maxAnswerHeader = 64 << 10
	// maxIdle is the number of idle connections. It covers a Book's concurrency, so that no delivery needs a new
	// handshake.
	maxIdle = orders.MaxConcurrency
	// idleTime is how long an idle connection is kept.
	idleTime = 90 * time.Second
)

// Config configures a [Webhook].
type Config struct {
	// URL is the receiver's URL: https, or http to a loopback address. Messages contain payers and amounts, and a
	// signature does not hide them.
	URL    string
	Secret Secret
	// Transport makes the connections. If nil, a default is used that honors the proxy environment variables.
	Transport http.RoundTripper
	// Now is the clock for the signed timestamps.
	Now func() time.Time
}

// Webhook delivers messages by HTTP POST. Create it with [New]. It is safe for concurrent use.
type Webhook struct {
	url    string
	secret Secret
	client *http.Client
	now    func() time.Time
}

var _ orders.Deliverer = (*Webhook)(nil)

// New returns a webhook. It does not connect yet.
func New(cfg Config) (*Webhook, error) {
	if err := CheckURL(cfg.URL); err != nil {
		return nil, err
	}
	if cfg.Secret.key == nil || cfg.Now == nil {
		return nil, errors.New("webhook: Secret and Now are required")
	}
	transport := cfg.Transport
	if transport == nil {
		transport = &http.Transport{
			Proxy:               http.ProxyFromEnvironment,
			DialContext:         (&net.Dialer{Timeout: Timeout}).DialContext,
			TLSHandshakeTimeout: Timeout, ForceAttemptHTTP2: true,
			MaxIdleConnsPerHost: maxIdle, IdleConnTimeout: idleTime, MaxResponseHeaderBytes: maxAnswerHeader,
		}
	}
	return &Webhook{url: cfg.URL, secret: cfg.Secret, now: cfg.Now, client: &http.Client{
		Transport: transport,
		// Never forward a signed message to another receiver.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

// CheckURL returns an error if text is not a valid [Config.URL]. The error quotes only the host, because a query can
// contain a secret.
func CheckURL(text string) error {
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Hostname() == "":
		return errors.New("webhook: invalid URL: expected one like https://shop.example/orders")
	case u.User != nil:
		return fmt.Errorf("webhook: the URL at %s contains a user name: remove it; messages are authenticated by their signature", u.Host)
	case u.Fragment != "":
		return fmt.Errorf("webhook: the URL at %s has a #fragment, which is never sent: remove it", u.Host)
	case u.Scheme == "https" || u.Scheme == "http" && isLoopback(u.Hostname()):
		return nil
	case u.Scheme == "http":
		return fmt.Errorf("webhook: http to %s would send orders unencrypted: use https, or http to 127.0.0.1, [::1] or localhost", u.Host)
	}
	return fmt.Errorf("webhook: the URL at %s has scheme %q: use https", u.Host, u.Scheme)
}

func isLoopback(host string) bool {
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

var errSlow = fmt.Errorf("the receiver did not answer within %s", Timeout)

// Deliver implements [orders.Deliverer]. Any 2xx response acknowledges the message. Otherwise the error describes the
// response. It wraps [orders.ErrGone] for 410, and is an [orders.BusyError] if the response has a Retry-After header.
func (w *Webhook) Deliver(ctx context.Context, id fastpay.ID, m orders.Message) error {
	ctx, cancel := context.WithTimeoutCause(ctx, Timeout, errSlow)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, w.url, bytes.NewReader(m.Body))
	if err != nil {
		return fmt.Errorf("webhook: %w", err)
	}
	name, timestamp := orders.MessageID(id, m.Kind), strconv.FormatInt(w.now().Unix(), 10)
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "allegro")
	request.Header.Set(HeaderID, name)
	request.Header.Set(HeaderTimestamp, timestamp)
	request.Header.Set(HeaderSignature, sign(w.secret, name, timestamp, m.Body))
	response, err := w.client.Do(request)
	if err != nil {
		if cause := context.Cause(ctx); cause != nil {
			return fmt.Errorf("webhook: %w", cause)
		}
		var whole *url.Error
		if errors.As(err, &whole) {
			err = whole.Err // omit the URL, whose query can contain a secret
		}
		return fmt.Errorf("webhook: cannot reach the receiver: %w", err)
	}
	defer response.Body.Close()
	// Always read the body, so that the connection can be reused. The status counts even if the body is cut off.
	answer, _ := io.ReadAll(io.LimitReader(response.Body, maxAnswer))
	err = checkResponse(response, answer)
	if after := w.retryAfter(response.Header); err != nil && after > 0 {
		err = &orders.BusyError{Err: err, After: after}
	}
	return err
}

// retryAfter parses the Retry-After header, which is a number of seconds or a date.
func (w *Webhook) retryAfter(header http.Header) time.Duration {
	text := header.Get("Retry-After")
	if seconds, _ := strconv.ParseUint(text, 10, 32); seconds > 0 { // saturates on overflow
		return time.Duration(seconds) * time.Second
	}
	at, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	return at.Sub(w.now())
}

// checkResponse returns nil if a response acknowledges the message.
func checkResponse(response *http.Response, answer []byte) error {
	status := fmt.Sprintf("%d %s", response.StatusCode, http.StatusText(response.StatusCode))
	switch class := response.StatusCode / 100; {
	case class == 2:
		return nil
	case response.StatusCode == http.StatusGone:
		return fmt.Errorf("webhook: the receiver answered %s: %w", status, orders.ErrGone)
	case class == 3:
		// Omit the redirect's target: it may repeat a token from the URL's query.
		return fmt.Errorf("webhook: the receiver answered %s: redirects are not followed; configure the final URL", status)
	case len(answer) == 0:
		return fmt.Errorf("webhook: the receiver answered %s", status)
	}
	return fmt.Errorf("webhook: the receiver answered %s: %q", status, quoted(answer))
}

// quoted truncates a response body for an error message.
func quoted(text []byte) []byte { return text[:min(len(text), maxQuote)] }
