package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/allegro-p2p/allegro/tempo"
)

// ErrBehind means that the books may lack payments. The error that wraps it is a [*BehindError].
var ErrBehind = walletapi.ErrBehind

// BehindError describes how far the books are behind the chain.
type BehindError struct {
	// Block is the last block that the wallet has read, and Time is its time. Each is zero if it is unknown.
	Block uint64
	Time  time.Time
	// Finalized is the newest finalized block that the wallet knows, or 0.
	Finalized uint64
	// Payments is the number of payments in the blocks that were read whose orders are missing or out of date.
	Payments int
	// Pruned means that the chain node no longer has blocks that the wallet missed. Waiting does not help then.
	Pruned bool
	Cause  error
}

// Error implements error.
func (e *BehindError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%v: ", ErrBehind)
	if e.Block == 0 {
		b.WriteString("no block has been read")
	} else {
		fmt.Fprintf(&b, "the chain has been read up to block %d", e.Block)
	}
	if !e.Time.IsZero() {
		fmt.Fprintf(&b, " of %s", e.Time.UTC().Format(time.RFC3339))
	}
	if e.Finalized > e.Block {
		fmt.Fprintf(&b, ", %d behind its finalized block", e.Finalized-e.Block)
	}
	return fmt.Sprintf("%s: %v", &b, e.Cause)
}

// Unwrap returns [ErrBehind] and the cause.
func (e *BehindError) Unwrap() []error {
	if e.Pruned {
		return []error{walletapi.ErrPrunedBlocks, ErrBehind, e.Cause}
	}
	return []error{ErrBehind, e.Cause}
}

const (
	// catchUpInterval is the time between checks of the books' progress.
	catchUpInterval = 25 * time.Millisecond
	// maxBlockAge is the age of its newest block beyond which a chain node counts as stuck or still syncing.
	maxBlockAge = 5 * time.Minute
)

// CatchUp waits until the orders, invoices and refunds agree with every block that the chain had finalized when it was
// called. After a start they are out of date until then, so call it before reading or exporting them. The client must be
// running.
//
// If ctx ends first, or the chain node cannot supply the blocks, the error is a [*BehindError].
func (c *Client) CatchUp(ctx context.Context) (err error) {
	ctx, finish := c.untilClosed(ctx)
	defer finish(&err)
	height, err := c.currentHeight(ctx)
	for err == nil {
		var lag *BehindError
		if lag, err = c.lagBehind(height); err != nil || lag == nil {
			return err
		}
		if lag.Pruned || wake.Sleep(ctx, catchUpInterval) != nil {
			return lag
		}
	}
	lag := c.progress()
	lag.Cause = err
	return lag
}

// currentHeight waits until the follower has reached the chain node's head, and returns the finalized height.
func (c *Client) currentHeight(ctx context.Context) (uint64, error) {
	var latest, finalized fastpay.Block
	await := func(least uint64) error {
		for {
			behind := c.behind.Load()
			c.replica.Read(func(b *fastpay.Board) { latest, finalized = b.Latest(), b.Finalized() })
			followed := behind != nil && *behind == 0 && latest.Number >= least
			age := c.cfg.Now().Sub(time.Unix(int64(latest.Time), 0))
			switch {
			case followed && age <= maxBlockAge:
				return nil
			case wake.Sleep(ctx, catchUpInterval) == nil:
			case followed:
				return fmt.Errorf("the chain node's newest block is %s old by this machine's clock", age.Round(time.Second))
			default:
				return errors.New("the chain node is slow or unreachable")
			}
		}
	}
	if err := await(0); err != nil {
		return 0, err
	}
	if node := c.cfg.Transfers; node != nil { // the follower's last update may be old
		_, err := node.HeaderByNumber(ctx, latest.Number+1)
		if err == nil {
			err = await(latest.Number + 1)
		}
		if err != nil && !errors.Is(err, tempo.ErrUnavailable) {
			return 0, err
		}
	}
	return finalized.Number, nil
}

// progress returns how far the chain has been read.
func (c *Client) progress() *BehindError {
	var finalized fastpay.Block
	c.replica.Read(func(b *fastpay.Board) { finalized = b.Finalized() })
	read := finalized
	if c.transfers != nil {
		status := c.transfers.status.Load()
		read = fastpay.Block{Number: max(status.unread, 1) - 1, Time: status.time}
	}
	lag := &BehindError{Block: read.Number, Finalized: finalized.Number}
	if read.Time > 0 {
		lag.Time = time.Unix(int64(read.Time), 0)
	}
	return lag
}

// lagBehind returns nil if the books agree with the blocks up to a height. The error comes from the store.
func (c *Client) lagBehind(height uint64) (_ *BehindError, err error) {
	lag, status := c.progress(), new(transferStatus)
	if c.transfers != nil {
		status = c.transfers.status.Load()
	}
	if lag.Block < height {
		lag.Cause = cmp.Or(status.problem(), errors.New("the wallet is still reading"))
		return lag, nil
	}
	if lag.Payments, err = c.orders.Reconcile(height); err != nil {
		return nil, err
	}
	lag.Payments += c.refunds.unread()
	switch {
	case lag.Payments > 0:
		c.replica.AskNode()
		lag.Cause = fmt.Errorf("the wallet is still waiting for the details or the outcome of %d payments", lag.Payments)
	case c.replica.Behind():
		lag.Cause = errors.New("the wallet is still fetching pending payments from the validators")
	case status.pruned:
		lag.Pruned, lag.Cause = true, status.problem()
	default:
		return nil, nil
	}
	return lag, nil
}
