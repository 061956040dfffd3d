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

// Client talks to the peer behind a socket. Safe for concurrent use.
type Client struct{ http http.Client }

// maxAnswer bounds what is read of an answer, in bytes: the longest list of payments.
const maxResponse = 64 << 20

// Failures of an exchange with a peer.
var (
	// ErrUnreachable means that nobody answers at the socket.
	ErrUnreachable = errors.New("the peer does not respond")
	// ErrNotSent means that, moreover, the peer has not seen the request.
	ErrNotSent = fmt.Errorf("%w: no process is listening", ErrUnreachable)
)

// Dial returns a client of the socket at path. It does not connect yet.
func Dial(path string) *Client {
	return &Client{http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return connect(ctx, path)
		},
		ExpectContinueTimeout: continueTimeout,
	}}}
}

// continueTimeout is how long a peer may take to ask for the document of a request. It is
// sent unasked after that.
const continueTimeout = 10 * time.Second

// asked is a document that is sent when the peer asks for it. A peer that ends may close a
// connection at any moment, and only this tells a request that it has read from one that
// it has not.
type trackedBody struct {
	io.Reader
	sent atomic.Bool
}

func (a *trackedBody) Read(p []byte) (int, error) {
	a.sent.Store(true)
	return a.Reader.Read(p)
}

// Close lets go of idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// path fills an id into a route.
func path(route, id string) string { return strings.Replace(route, "{id}", id, 1) }

// Get asks for a document. id is for routes that name one. The error is an [*Error]
// of the peer, or wraps [ErrUnreachable].
func (c *Client) Get(ctx context.Context, route, id string, query url.Values, into any) error {
	return c.exchange(ctx, http.MethodGet, path(route, id), query, nil, into)
}

// Post sends a document, which may be nil, and reads the answer.
func (c *Client) Post(ctx context.Context, route, id string, body, into any) error {
	return c.exchange(ctx, http.MethodPost, path(route, id), nil, body, into)
}

// Delete removes what a route names, and reads what that was.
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

// do makes a request and turns a refusal into an [*Error].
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

// Lines calls each with every line of a stream until it ends, ctx ends, or each
// fails.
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

// Raw returns an answer as it is, for /metrics and profiles.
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

// Copy writes an answer of any length to out as it comes.
func (c *Client) Copy(ctx context.Context, route string, query url.Values, out io.Writer) error {
	resp, err := c.do(ctx, http.MethodGet, route, query, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	// Only Write is shown of out: a wrapper around a file would be passed by through the file's ReadFrom.
	_, err = io.Copy(struct{ io.Writer }{out}, resp.Body)
	if errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, new(*net.OpError)) {
		return fmt.Errorf("%w: the output is incomplete: %w", ErrUnreachable, err)
	}
	return err
}
