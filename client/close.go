package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/p2p/replica"
)

// ErrClosed means that a call was made after [Client.Close], or was interrupted by it.
var ErrClosed = replica.ErrClosed

// Close stops a client from [Open] or [Create]. If the client had already failed, it returns that error. Pending
// payments resume when the home directory is opened again. A client from [New] is closed when [Client.Run] returns.
//
// Calls that are waiting, and later calls that would wait or use the store, return an error that wraps [ErrClosed].
func (c *Client) Close() error {
	c.markClosed()
	r := c.running
	if r == nil {
		return c.node.Close()
	}
	r.stop()
	<-r.done
	return r.err
}

// checkOpen returns ErrClosed after Close.
func (c *Client) checkOpen() error {
	if c.lifetime.Err() != nil {
		return ErrClosed
	}
	return nil
}

// untilClosed returns a context that also ends when the client is closed. The caller defers finish, which releases the
// context and adds ErrClosed to the error of an interrupted call.
func (c *Client) untilClosed(ctx context.Context) (_ context.Context, finish func(*error)) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(c.lifetime, cancel)
	if c.lifetime.Err() != nil {
		cancel() // AfterFunc calls it in another goroutine, which may be too late
	}
	return ctx, func(err *error) {
		stop()
		cancel()
		if *err != nil && c.lifetime.Err() != nil && !errors.Is(*err, ErrClosed) {
			*err = fmt.Errorf("%w: %w", ErrClosed, *err)
		}
	}
}
