package httpapi

import (
	"errors"
	"time"

	"github.com/allegro-p2p/allegro/internal/httpkit"
)

// Limits bound the memory and work that clients can cause.
type Limits struct {
	// Body is the maximum size of a request body, in bytes. A raw transaction with its envelope needs at most 12 kB of
	// hex.
	Body int64
	// Streams is the maximum number of event streams, and separately of waiting submits and demo scenes. Each uses about
	// 20 kB. A 16th of the process's file descriptors applies if that is less.
	Streams int
	// StreamShare is the part of Streams that one IP address may use; 0 means all. It shrinks with Streams.
	StreamShare int
	// Requests is the rate limit per IP address, in requests per second, and Burst is its burst size. Loading the page
	// makes about twenty requests.
	Requests float64
	Burst    int
	// Writes and WriteBurst are the corresponding limits for requests other than reads, which cause work for the
	// validators.
	Writes     float64
	WriteBurst int
	// Events and EventBytes bound the events that are kept for clients that reconnect.
	Events     int
	EventBytes int
	// Slow is the time that a client may take to receive a write.
	Slow time.Duration
	// Request is the timeout of a request that is not long-lived.
	Request time.Duration
}

// DefaultLimits returns limits for an aggregator with a few hundred clients.
func DefaultLimits() Limits {
	return Limits{
		Body: 64 << 10, Streams: 4_096, StreamShare: 256, Requests: 100, Burst: 400, Writes: 20, WriteBurst: 60,
		Events: 10_000, EventBytes: 64 << 20, Slow: 10 * time.Second, Request: 15 * time.Second,
	}
}

func (l *Limits) validate() error {
	switch {
	case l.Body < 1 || l.Streams < 1 || l.Events < 1 || l.EventBytes < 1:
		return errors.New("the limits Body, Streams, Events and EventBytes must be at least 1: start from DefaultLimits")
	case l.Requests <= 0 || l.Burst < 1 || l.Writes <= 0 || l.WriteBurst < 1:
		return errors.New("the limits Requests, Burst, Writes and WriteBurst must be positive: start from DefaultLimits")
	case l.Slow <= 0 || l.Request <= 0:
		return errors.New("the limits Slow and Request must be positive: start from DefaultLimits")
	}
	return nil
}

// requestLimits returns the limits that httpkit enforces.
func (l *Limits) requestLimits() httpkit.Limits {
	return httpkit.Limits{
		Body: l.Body, Streams: l.Streams, Requests: l.Requests, Burst: l.Burst, Writes: l.Writes, WriteBurst: l.WriteBurst,
		StreamShare: l.StreamShare, Slow: l.Slow, Request: l.Request,
	}
}
