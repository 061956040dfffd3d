package received

import (
	"context"
	"errors"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/holiman/uint256"
	"golang.org/x/sync/semaphore"
)

const (
	// maxQueries is the number of cached queries, about 600 bytes each. An evicted query starts over.
	maxQueries = 16_384
	// At most maxReading queries read from the node at once, and at most maxAdmitted read or wait.
	maxReading, maxAdmitted = 4, 256
	// A call reads at most maxSteps ranges of stepBlocks blocks. Finished ranges are cached even if the call times out.
	stepBlocks, maxSteps = 10_000, 10
)

// Errors of [Counter.Sum].
var (
	ErrBusy   = errors.New("too many concurrent transfer queries")
	ErrPruned = errors.New("the chain node has pruned the logs of that period")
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
	Least        uint256.Int           // smaller transfers are ignored, as the payee's wallet ignores them
	Since        uint64                // chain seconds
}

// Sum is the total of the selected transfers, in token units. It is not a list because anyone could flood a list with
// tiny transfers.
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
	Sum
	next   uint64      // first block that is not counted in Finalized
	latest common.Hash // last block counted in Included, if the sum is complete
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

// Sum adds up the transfers up to the latest block. The error is [ErrBusy], [ErrPruned] or an error of the node.
func (c *Counter) Sum(ctx context.Context, q Query, finalized, latest fastpay.Block) (Sum, error) {
	p, known := c.known.Get(q)
	if p.Complete && p.latest == latest.Hash && p.next > finalized.Number {
		return p.Sum, nil
	}
	if !c.admitted.TryAcquire(1) {
		return Sum{}, ErrBusy
	}
	defer c.admitted.Release(1)
	err := c.reading.Acquire(ctx, 1)
	if err != nil {
		return Sum{}, err
	}
	defer c.reading.Release(1)
	if !known {
		if p.next, err = c.firstBlock(ctx, q.Since, finalized); err != nil {
			return Sum{}, err
		}
	}
	return c.advance(ctx, q, p, finalized.Number, latest)
}

// advance continues a query from its cached progress.
func (c *Counter) advance(ctx context.Context, q Query, p progress, finalized uint64, latest fastpay.Block) (_ Sum, err error) {
	p.Sum = Sum{Finalized: p.Finalized}
	for step := 0; p.next <= finalized; step++ {
		if step == maxSteps {
			return p.Sum, nil
		}
		last := min(finalized, p.next+stepBlocks-1)
		more, err := c.sumRange(ctx, q, p.next, last)
		if err != nil {
			return Sum{}, err
		}
		p.Finalized.Add(&p.Finalized, &more)
		p.next = last + 1
		c.known.Add(q, p)
	}
	if p.Included, err = c.sumRange(ctx, q, p.next, min(latest.Number, p.next+stepBlocks-1)); err != nil {
		return Sum{}, err
	}
	p.Complete, p.latest = true, latest.Hash
	c.known.Add(q, p)
	return p.Sum, nil
}

// sumRange adds up the blocks from first to last, inclusive.
func (c *Counter) sumRange(ctx context.Context, q Query, first, last uint64) (sum uint256.Int, err error) {
	found, err := c.chain.Received(ctx, tempo.ReceivedFilter{
		Payees: []common.Address{q.Payee}, Tokens: []common.Address{q.Asset}, Memos: q.Memos[:], First: first, Last: last,
	})
	for _, r := range found {
		if _, payment := c.lanes.LaneOf(r.Sender, r.NonceKey); !payment && r.Block.Time >= q.Since && !r.Amount.Lt(&q.Least) {
			sum.Add(&sum, &r.Amount)
		}
	}
	return sum, err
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
