package tempo

import (
	"context"
	"fmt"
	"math"
	"sync/atomic"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/go-faster/jx"

	"github.com/allegro-p2p/allegro/tempo/internal/wire"
)

// Tag is a JSON-RPC block tag.
type Tag string

// The tags that Allegro uses. On Tempo the latest block may be only notarized and can still be replaced; a finalized
// block cannot.
const (
	Latest    Tag = "latest"
	Finalized Tag = "finalized"
)

// Header holds the fields of a block header that Allegro needs. Hash is taken from the node and not recomputed, because
// Tempo hashes fields that Ethereum's header does not have.
type Header struct {
	Number uint64
	Hash   common.Hash
	Parent common.Hash
	Time   uint64 // Unix time in seconds
}

// rpcHeader is the decoded result of a request for a block or its header.
type rpcHeader struct {
	Header
	found    bool // the node has the block
	complete bool // every field of Header was present
	large    bool // the result listed more than maxListedBytes of transactions

	// bloom is the block's log filter, or nil if the node omitted it.
	bloom *types.Bloom
	// gasUsed is the maximum value if the node omitted it, so that the block does not count as small.
	gasUsed uint64
}

// read implements [resultReader].
func (h *rpcHeader) read(d *jx.Decoder) error {
	if *h = (rpcHeader{found: d.Next() != jx.Null, gasUsed: math.MaxUint64}); !h.found {
		return d.Null()
	}
	has := 0
	err := d.ObjBytes(func(d *jx.Decoder, key []byte) error {
		switch string(key) {
		case "number":
			has |= 1
			return wire.Quantity(d, &h.Number)
		case "hash":
			has |= 2
			return wire.Hex(d, h.Hash[:])
		case "parentHash":
			has |= 4
			return wire.Hex(d, h.Parent[:])
		case "timestamp":
			has |= 8
			return wire.Quantity(d, &h.Time)
		case "gasUsed":
			return wire.Quantity(d, &h.gasUsed)
		case "logsBloom":
			h.bloom = new(types.Bloom)
			return wire.Hex(d, h.bloom[:])
		case "transactions":
			list, err := d.Raw()
			h.large = len(list) > maxListedBytes
			return err
		}
		return d.Skip()
	})
	h.complete = has == 15 && h.Hash != common.Hash{}
	return err
}

// check returns an error if the block was not found or is incomplete. what describes the block in the error.
func (h *rpcHeader) check(what string) error {
	switch {
	case !h.found:
		return fmt.Errorf("%s not found on this node: %w", what, ErrUnavailable)
	case !h.complete:
		return fmt.Errorf("header of %s lacks number, hash, parentHash or timestamp: %w", what, ErrBadAnswer)
	}
	return nil
}

// Header returns the header of the block with the given tag. For [Finalized] it returns [ErrUnavailable] if the node
// has not finalized a block yet.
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

// HeadersUpTo returns the last count canonical headers up to the block last, in ascending order. It returns fewer if
// the chain is shorter.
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

// headersByTag reads the headers with the given tags in one request.
func (c *Chain) headersByTag(ctx context.Context, tags ...Tag) ([]rpcHeader, error) {
	headers, err := readHeaders(ctx, c, byNumber, tags)
	if err != nil {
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

// headersByNumber returns the canonical headers from..to, inclusive. The chain may be reorganised during the read, so
// the caller must check that they are linked.
func (c *Chain) headersByNumber(ctx context.Context, from, to uint64) ([]rpcHeader, error) {
	numbers := make([]hexutil.Uint64, to-from+1)
	for i := range numbers {
		numbers[i] = hexutil.Uint64(from + uint64(i))
	}
	headers, err := readHeaders(ctx, c, byNumber, numbers)
	if err != nil {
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

// headersByHash returns the headers with the given hashes, canonical or not.
func (c *Chain) headersByHash(ctx context.Context, hashes []common.Hash) ([]rpcHeader, error) {
	headers, err := readHeaders(ctx, c, byHash, hashes)
	if err != nil {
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

// storeMax atomically raises highest to number.
func storeMax(highest *atomic.Uint64, number uint64) {
	for {
		known := highest.Load()
		if number <= known || highest.CompareAndSwap(known, number) {
			return
		}
	}
}
