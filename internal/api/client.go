package api

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
)

// Client is a client of a peer's control socket. It is safe for concurrent use.
type Client struct{ http http.Client }

// maxResponse limits a response, in bytes. The longest list of payments fits.
const maxResponse = 64 << 20

// Errors of the connection to a peer.
var (
	// ErrUnreachable means that no complete response was received.
	ErrUnreachable = errors.New("the peer does not respond")
	// ErrNotSent is the case of ErrUnreachable in which the peer has certainly not read the request.
	ErrNotSent = fmt.Errorf("%w: no process is listening", ErrUnreachable)
)

// Dial returns a client for the socket at path. It does not connect yet.
func Dial(path string) *Client {
	return &Client{http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return connect(ctx, path)
		},
		ExpectContinueTimeout: continueTimeout,
	}}}
}

// continueTimeout is how long the client waits for "100 Continue" before it sends the body anyway.
const continueTimeout = 10 * time.Second

// trackedBody records whether a request body was sent. A stopping peer can close a connection at any time, and this is
// the only way to know that it cannot have read the request.
type trackedBody struct {
	io.Reader
	sent atomic.Bool
}

func (a *trackedBody) Read(p []byte) (int, error) {
	a.sent.Store(true)
	return a.Reader.Read(p)
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

func path(route, id string) string { return strings.Replace(route, "{id}", id, 1) }

// Get requests a route and decodes the response. id replaces {id} in the route. The error is an [*Error] from the peer,
// or wraps [ErrUnreachable].
func (c *Client) Get(ctx context.Context, route, id string, query url.Values, into any) error {
	return c.exchange(ctx, http.MethodGet, path(route, id), query, nil, into)
}

// Post sends a body, which may be nil, and decodes the response.
func (c *Client) Post(ctx context.Context, route, id string, body, into any) error {
	return c.exchange(ctx, http.MethodPost, path(route, id), nil, body, into)
}

// MaxTimeout is the default and the maximum of ?timeout=.
const MaxTimeout = 24 * time.Hour

// TimeoutUntil returns the ?timeout= that is closest to a deadline.
func TimeoutUntil(deadline time.Time) time.Duration {
	return min(max(time.Until(deadline), time.Millisecond), MaxTimeout)
}

// responseGrace is how long PostUntil waits for a response after the timeout has passed.
const responseGrace = 10 * time.Second

// PostUntil is [Client.Post] for a request that cannot be undone. The peer enforces the deadline, because only the peer
// can report whether the request took effect. If its response is overdue, the error wraps [ErrUnreachable].
func (c *Client) PostUntil(ctx context.Context, deadline time.Time, route string, body, into any) error {
	timeout := TimeoutUntil(deadline)
	waiting, cancel := context.WithTimeout(ctx, timeout+responseGrace)
	defer cancel()
	err := c.exchange(waiting, http.MethodPost, route, url.Values{"timeout": {timeout.String()}}, body, into)
	if err != nil && ctx.Err() == nil && waiting.Err() != nil {
		return fmt.Errorf("%w: its response is %s overdue", ErrUnreachable, responseGrace)
	}
	return err
}

// Delete removes a resource and decodes the response.
func (c *Client) Delete(ctx context.Context, route, id string, into any) error {
	return c.exchange(ctx, http.MethodDelete, path(route, id), nil, nil, into)
}

func (c *Client) exchange(ctx context.Context, method, path string, query url.Values, body, into any) error {
	resp, err := c.do(ctx, method, path, query, body)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(io.LimitReader(resp.Body, maxResponse)).Decode(into); err != nil {
		return fmt.Errorf("%w: reading its response: %w", ErrUnreachable, err)
	}
	return nil
}

// do sends a request, and converts an error response to an [*Error].
func (c *Client) do(ctx context.Context, method, path string, query url.Values, body any) (*http.Response, error) {
	var data []byte
	if body != nil {
		var err error
		if data, err = json.Marshal(body); err != nil {
			return nil, fmt.Errorf("encoding the request: %w", err)
		}
	}
	target := url.URL{Scheme: "http", Host: "peer", Path: path, RawQuery: query.Encode()}
	req, err := http.NewRequestWithContext(ctx, method, target.String(), nil)
	if err != nil {
		return nil, fmt.Errorf("creating the request: %w", err)
	}
	tracked := &trackedBody{Reader: bytes.NewReader(data)}
	if body != nil {
		req.Body, req.ContentLength = io.NopCloser(tracked), int64(len(data))
		req.Header.Set("Expect", "100-continue")
	}
	resp, err := c.http.Do(req)
	if ctx.Err() != nil {
		if err == nil {
			resp.Body.Close()
		}
		return nil, ctx.Err()
	}
	if op := new(net.OpError); errors.As(err, &op) && op.Op == "dial" || err != nil && body != nil && !tracked.sent.Load() {
		return nil, fmt.Errorf("%w: %w", ErrNotSent, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	if resp.StatusCode == http.StatusOK {
		return resp, nil
	}
	defer resp.Body.Close()
	var refusal struct {
		Error *Error `json:"error"`
	}
	if err := json.NewDecoder(io.LimitReader(resp.Body, maxResponse)).Decode(&refusal); err != nil || refusal.Error == nil {
		return nil, fmt.Errorf("%w: it returned status %s", ErrUnreachable, resp.Status)
	}
	refusal.Error.Status = resp.StatusCode
	return nil, refusal.Error
}

// Lines calls each for every line of a stream, until the stream or ctx ends or each fails.
func (c *Client) Lines(ctx context.Context, route string, query url.Values, each func(line []byte) error) error {
	resp, err := c.do(ctx, http.MethodGet, route, query, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	scanner := bufio.NewScanner(resp.Body)
	scanner.Buffer(nil, maxResponse)
	for scanner.Scan() {
		if err := each(scanner.Bytes()); err != nil {
			return err
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err := scanner.Err(); err != nil {
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	return nil
}

// Raw returns a response without decoding it. It is used for metrics and profiles.
func (c *Client) Raw(ctx context.Context, route, id string, query url.Values) ([]byte, error) {
	resp, err := c.do(ctx, http.MethodGet, path(route, id), query, nil)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	return data, nil
}

// Copy streams a response of any length to out.
func (c *Client) Copy(ctx context.Context, route string, query url.Values, out io.Writer) error {
	resp, err := c.do(ctx, http.MethodGet, route, query, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	// Hide all methods except Write. Otherwise io.Copy would bypass a wrapper around a file through the file's
	// ReadFrom.
	_, err = io.Copy(struct{ io.Writer }{out}, resp.Body)
	if errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, new(*net.OpError)) {
		return fmt.Errorf("%w: the output is incomplete: %w", ErrUnreachable, err)
	}
	return err
}
