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
	// maxQueries is how many queries are remembered, at some 600 bytes each. A forgotten one is read again.
	maxQueries = 16_384
	// maxReading queries read from the node at once, of maxAdmitted that read or wait.
	maxReading, maxAdmitted = 4, 256
	// A call reads at most maxSteps times stepBlocks. One that runs out of time keeps its finished steps.
	stepBlocks, maxSteps = 10_000, 10
)

// Why there is no sum.
var (
	ErrBusy   = errors.New("too many concurrent transfer queries")
	ErrPruned = errors.New("the chain node has pruned the logs of that period")
)

// Chain is what a Counter asks of a node. [tempo.Chain] is one.
type Chain interface {
	HeaderByNumber(ctx context.Context, number uint64) (tempo.Header, error)
	KeepsLogs(ctx context.Context, first, last uint64) (bool, error)
	Received(ctx context.Context, f tempo.ReceivedFilter) ([]tempo.Received, error)
}

// Lanes knows the transactions that are payments of the network. [fastpay.Rules] does.
type Lanes interface {
	LaneOf(sender common.Address, nonceKey uint256.Int) (fastpay.Lane, bool)
}

// MaxMemos is in how many ways a memo can name a note: as text with zeros behind or before it, and as its hash.
const MaxMemos = 3

// Query selects transfers.
type Query struct {
	Payee, Asset common.Address
	Memos        [MaxMemos]common.Hash // repeat one to ask for fewer
	Least        uint256.Int           // a smaller transfer is no order for the payee
	Since        uint64                // chain seconds
}

// Sum is what the selected transfers have brought, in token units. It is no list, which anybody could fill
// with tiny transfers.
type Sum struct {
	Finalized uint256.Int
	Included  uint256.Int // in blocks that are not final yet
	Complete  bool        // false: there are more blocks, which the next call reads
}

// Counter answers queries. Safe for concurrent use.
type Counter struct {
	chain             Chain
	lanes             Lanes
	known             *lru.Cache[Query, progress]
	admitted, reading *semaphore.Weighted
}

// progress is how far a query has been read. Calls work on copies, so two at once count nothing twice.
type progress struct {
	Sum
	next   uint64      // the first block that is not in Finalized
	latest common.Hash // the last block of Included, if the sum is complete
}

// NewCounter returns a counter that has read nothing yet.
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

// Sum adds up the transfers up to the latest block. The error is [ErrBusy], [ErrPruned] or the node's.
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

// advance reads on from where a query was left.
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

// within adds up the blocks first..last.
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

// firstBlock finds the first final block of a time or later, else the first that is not final. It searches
// backwards in growing strides, since most requests are young.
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
