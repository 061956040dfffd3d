package received

import (
	"context"
	"errors"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/holiman/uint256"
	"golang.org/x/sync/semaphore"
)

const (
	// maxQueries is the number of cached queries, of 600 bytes to 4 kB each. An evicted query starts over.
	maxQueries = 16_384
	// At most maxReading queries read from the node at once, and at most maxAdmitted read or wait.
	maxReading, maxAdmitted = 4, 256
	// A call reads at most maxSteps ranges of stepBlocks blocks. Finished ranges are cached even if the call times out.
	stepBlocks, maxSteps = 10_000, 10
)

// Errors of [Counter.List].
var (
	ErrBusy    = errors.New("too many concurrent transfer queries")
	ErrNoBlock = errors.New("the chain node has not reported a block yet")
	ErrPruned  = errors.New("the chain node has pruned the logs of that period")
)

// Chain is the chain node that a [Counter] reads. [tempo.Chain] implements it.
type Chain interface {
	HeaderByNumber(ctx context.Context, number uint64) (tempo.Header, error)
	KeepsLogs(ctx context.Context, first, last uint64) (bool, error)
	Received(ctx context.Context, f tempo.ReceivedFilter) ([]tempo.Received, error)
}

// Lanes recognizes the transactions that are Allegro payments. [fastpay.Rules] implements it.
type Lanes interface {
	LaneOf(sender common.Address, nonceKey uint256.Int) (fastpay.Lane, bool)
}

// MaxMemos is the number of ways in which a memo can encode a note: left-padded text, right-padded text, or its hash.
const MaxMemos = 3

// Query selects transfers.
type Query struct {
	Payee, Asset common.Address
	Memos        [MaxMemos]common.Hash // repeat a value to query fewer
	Least        uint256.Int           // the network's minimum amount
	Since        uint64                // chain seconds
}

// Sum is the total of the selected transfers, in token units. It leaves out those below [Query.Least].
type Sum struct {
	Finalized uint256.Int
	Included  uint256.Int // in blocks that are not final yet
	Complete  bool        // false if blocks remain, which the next call reads
}

// Counter answers queries. It is safe for concurrent use.
type Counter struct {
	chain             Chain
	lanes             Lanes
	known             *lru.Cache[Query, progress]
	admitted, reading *semaphore.Weighted
}

// progress is the cached state of a query. Each call works on a copy, so concurrent calls count nothing twice.
type progress struct {
	final, included []Transfer  // never modified in place
	next            uint64      // first block that final does not cover
	latest          common.Hash // last block that included covers; zero while final blocks remain
}

// NewCounter returns a counter with an empty cache.
func NewCounter(chain Chain, lanes Lanes) (*Counter, error) {
	known, err := lru.New[Query, progress](maxQueries)
	if err != nil {
		return nil, err
	}
	return &Counter{
		chain: chain, lanes: lanes, known: known,
		admitted: semaphore.NewWeighted(maxAdmitted), reading: semaphore.NewWeighted(maxReading),
	}, nil
}

// Sum adds up the result of [Counter.List].
func (c *Counter) Sum(ctx context.Context, q Query, finalized, latest fastpay.Block) (Sum, error) {
	found, complete, err := c.List(ctx, q, finalized, latest)
	sum := Sum{Complete: complete}
	for _, t := range found {
		switch {
		case t.Amount.Lt(&q.Least):
		case t.Final:
			sum.Finalized.Add(&sum.Finalized, &t.Amount)
		default:
			sum.Included.Add(&sum.Included, &t.Amount)
		}
	}
	return sum, err
}

// List returns the transfers up to the latest block, in chain order. complete is false if blocks remain, which the next
// call reads. With an error, it returns the transfers that it knows so far. The error is [ErrBusy], [ErrNoBlock],
// [ErrPruned] or an error of the node.
func (c *Counter) List(ctx context.Context, q Query, finalized, latest fastpay.Block) (found []Transfer, complete bool, err error) {
	if finalized.Hash == (common.Hash{}) {
		return nil, false, ErrNoBlock
	}
	p, known := c.known.Get(q)
	if p.latest != latest.Hash || p.next <= finalized.Number {
		err = c.update(ctx, q, &p, known, finalized, latest)
	}
	return slices.Concat(p.final, p.included), err == nil && p.latest == latest.Hash, err
}

// update continues a query from its cached progress, or starts it.
func (c *Counter) update(ctx context.Context, q Query, p *progress, known bool, finalized, latest fastpay.Block) error {
	if !c.admitted.TryAcquire(1) {
		return ErrBusy
	}
	defer c.admitted.Release(1)
	err := c.reading.Acquire(ctx, 1)
	if err != nil {
		return err
	}
	defer c.reading.Release(1)
	if !known {
		if p.next, err = c.firstBlock(ctx, q.Since, finalized); err != nil {
			return err
		}
	}
	for step := 0; p.next <= finalized.Number; step++ {
		if step == maxSteps {
			return nil
		}
		last := min(finalized.Number, p.next+stepBlocks-1)
		final, err := c.appendRange(ctx, q, slices.Clone(p.final), p.next, last, true)
		if err != nil {
			return err
		}
		*p = progress{final: final, next: last + 1}
		c.known.Add(q, *p)
	}
	included, err := c.appendRange(ctx, q, nil, p.next, min(latest.Number, p.next+stepBlocks-1), false)
	if err != nil {
		return err
	}
	p.included, p.latest = included, latest.Hash
	c.known.Add(q, *p)
	return nil
}

// appendRange appends the transfers in the blocks from first to last, inclusive.
func (c *Counter) appendRange(ctx context.Context, q Query, list []Transfer, first, last uint64, final bool) ([]Transfer, error) {
	found, err := c.chain.Received(ctx, tempo.ReceivedFilter{
		Payees: []common.Address{q.Payee}, Tokens: []common.Address{q.Asset}, Memos: q.Memos[:], First: first, Last: last,
	})
	for _, r := range found {
		if _, payment := c.lanes.LaneOf(r.Sender, r.NonceKey); !payment && r.Block.Time >= q.Since {
			list = appendBounded(list, Transfer{r.TxHash, r.Amount, r.Block.Number, r.Block.Time, final}, &q.Least)
		}
	}
	return list, err
}

// firstBlock returns the first finalized block at or after since, or else the first block that is not finalized. It
// searches backwards in growing steps, because most requests are recent.
func (c *Counter) firstBlock(ctx context.Context, since uint64, finalized fastpay.Block) (uint64, error) {
	if finalized.Time < since {
		return finalized.Number + 1, nil
	}
	low, high := uint64(0), finalized.Number
	for stride := uint64(1024); low < high; stride *= 2 {
		stride = min(stride, (high-low+1)/2)
		header, err := c.chain.HeaderByNumber(ctx, high-stride)
		if err != nil {
			return 0, err
		}
		if header.Time < since {
			low = high - stride + 1
		} else {
			high -= stride
		}
	}
	kept, err := c.chain.KeepsLogs(ctx, high, finalized.Number)
	if err == nil && !kept {
		err = ErrPruned
	}
	return high, err
}
