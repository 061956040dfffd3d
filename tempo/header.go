package tempo

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/internal/wire"
)

// Tag names a block by its place in the chain.
type Tag string

// The tags that Allegro reads by. On Tempo the latest block may be no more
// than notarized and can still be replaced; a finalized one cannot.
const (
	Latest    Tag = "latest"
	Finalized Tag = "finalized"
)

// Header is what Allegro needs of a block header. Hash is what the node says:
// Tempo hashes fields that Ethereum's header does not have.
type Header struct {
	Number uint64
	Hash   common.Hash
	Parent common.Hash
	Time   uint64 // seconds since 1970
}

// answeredHeader is a block as eth_getBlockBy… answers it, other fields ignored.
type rpcHeader struct {
	Header
	found    bool // the node has the block
	complete bool // nothing of Header is missing

	// bloom tells which logs the block can have; nil if the node does not say.
	bloom *types.Bloom
}

// read implements [textReader].
func (h *rpcHeader) read(c *wire.Cursor) {
	*h = rpcHeader{}
	if c.Null() {
		return
	}
	h.found = true
	has := 0
	for more := c.Begin('{'); more; more = c.More('}') {
		switch string(c.Key()) {
		case "number":
			h.Number = c.Quantity()
			has |= 1
		case "hash":
			h.Hash = c.Hash()
			has |= 2
		case "parentHash":
			h.Parent = c.Hash()
			has |= 4
		case "timestamp":
			h.Time = c.Quantity()
			has |= 8
		case "logsBloom":
			h.bloom = new(types.Bloom)
			c.Hex(h.bloom[:])
		default:
			c.Skip()
		}
	}
	h.complete = has == 15 && h.Hash != common.Hash{}
}

// check tells what is wrong with the answer for a block, which what describes.
func (h *rpcHeader) check(what string) error {
	switch {
	case !h.found:
		return fmt.Errorf("%s not found on this node: %w", what, ErrUnavailable)
	case !h.complete:
		return fmt.Errorf("header of %s lacks number, hash, parentHash or timestamp: %w", what, ErrBadAnswer)
	}
	return nil
}

// Header returns the header of the block that tag names now. A node that has
// finalized nothing yet answers the finalized tag with [ErrUnavailable].
func (c *Chain) Header(ctx context.Context, tag Tag) (Header, error) {
	headers, err := c.headersByTag(ctx, tag)
	if err != nil {
		return Header{}, err
	}
	return headers[0].Header, nil
}

// HeaderByNumber returns the header of the canonical block with that number,
// or [ErrUnavailable] if the chain is shorter.
func (c *Chain) HeaderByNumber(ctx context.Context, number uint64) (Header, error) {
	headers, err := c.headersByNumber(ctx, number, number)
	if err != nil {
		return Header{}, err
	}
	return headers[0].Header, nil
}

// HeadersUpTo returns the headers of the canonical blocks up to a number, which ascend: so many, or
// all if the chain is younger.
func (c *Chain) HeadersUpTo(ctx context.Context, last uint64, count int) ([]Header, error) {
	responses, err := c.headersByNumber(ctx, last-min(last, uint64(count-1)), last)
	if err != nil {
		return nil, err
	}
	headers := make([]Header, len(responses))
	for i := range responses {
		headers[i] = responses[i].Header
	}
	return headers, nil
}

// tagged returns the headers that the tags name, read in one exchange.
func (c *Chain) headersByTag(ctx context.Context, tags ...Tag) ([]rpcHeader, error) {
	headers := make([]rpcHeader, len(tags))
	queries := make([]query, len(tags))
	for i, tag := range tags {
		queries[i] = blockQuery(tag, &headers[i])
	}
	if err := c.batch(ctx, queries); err != nil {
		return nil, err
	}
	for i, tag := range tags {
		if err := headers[i].check("the " + string(tag) + " block"); err != nil {
			return nil, err
		}
		storeMax(&c.height, headers[i].Number)
		if tag == Finalized {
			storeMax(&c.finalized, headers[i].Number)
		}
	}
	return headers, nil
}

// numbered returns the canonical headers of the numbers from..to, both
// included. Whether each is the parent of the next is for the caller to check:
// the chain may change while they are read.
func (c *Chain) headersByNumber(ctx context.Context, from, to uint64) ([]rpcHeader, error) {
	headers := make([]rpcHeader, to-from+1)
	queries := make([]query, len(headers))
	for i := range headers {
		queries[i] = blockQuery(hexutil.Uint64(from+uint64(i)), &headers[i])
	}
	if err := c.batch(ctx, queries); err != nil {
		return nil, err
	}
	for i := range headers {
		number := from + uint64(i)
		if err := headers[i].check(fmt.Sprintf("block %d", number)); err != nil {
			return nil, err
		}
		if headers[i].Number != number {
			return nil, fmt.Errorf("requested block %d but received block %d: %w", number, headers[i].Number, ErrBadAnswer)
		}
	}
	return headers, nil
}

// hashed returns the headers of the blocks with those hashes, canonical or not.
func (c *Chain) headersByHash(ctx context.Context, hashes []common.Hash) ([]rpcHeader, error) {
	headers := make([]rpcHeader, len(hashes))
	queries := make([]query, len(hashes))
	for i, hash := range hashes {
		queries[i] = query{"eth_getBlockByHash", []any{hash, false}, &headers[i]}
	}
	if err := c.batch(ctx, queries); err != nil {
		return nil, err
	}
	for i, hash := range hashes {
		if err := headers[i].check("block " + hash.Hex()); err != nil {
			return nil, err
		}
		if headers[i].Hash != hash {
			return nil, fmt.Errorf("requested block %s but received block %s: %w", hash, headers[i].Hash, ErrBadAnswer)
		}
	}
	return headers, nil
}

// raise notes that a block of that number was seen.
func storeMax(highest *atomic.Uint64, number uint64) {
	for {
		known := highest.Load()
		if number <= known || highest.CompareAndSwap(known, number) {
			return
		}
	}
}
