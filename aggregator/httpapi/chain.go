package httpapi

import (
	"context"
	"net/http"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
)

// ChainHead is the latest block. Unlike elsewhere in the API, its height and time are JSON numbers, for compatibility.
type ChainHead struct {
	BlockHeight    uint64  `json:"block_height"`
	BlockHash      string  `json:"block_hash"`
	UnixMillis     uint64  `json:"unix_millis"` // the block's timestamp
	ObservedMicros *string `json:"observed_unix_micros"`
	// NextBlockETAMillis is the time until the next block is due, negative if it is late. It is null until the
	// aggregator has seen a block arrive.
	NextBlockETAMillis *int64 `json:"next_block_eta_ms"`
	Source             string `json:"source"` // id of the peer whose chain node reported the block
}

// Head is a new block, as sent in events.
type Head struct {
	Height     string `json:"height"`
	Hash       string `json:"hash"`
	Time       string `json:"time"`             // the block's timestamp, in chain seconds
	SeenMicros string `json:"seen_unix_micros"` // when the aggregator first saw it
}

func headOf(b replica.BlockSeen) Head {
	return Head{
		Height: *document.Decimal(b.Block.Number), Hash: b.Block.Hash.Hex(), Time: *document.Decimal(b.Block.Time),
		SeenMicros: document.Micros(b.Seen),
	}
}

// latest returns the latest block of the aggregator's chain node and when it was first seen. It returns false before
// the first block.
func (s *Server) latest() (fastpay.Block, time.Time, bool) {
	var latest fastpay.Block
	s.cfg.Chain.Read(func(b *fastpay.Board) { latest = b.Latest() })
	if latest.Hash == (common.Hash{}) {
		return latest, time.Time{}, false
	}
	var seen time.Time
	if last := s.cfg.Chain.BlocksAfter(max(latest.Number, 1) - 1); len(last) > 0 {
		seen = last[0].Seen
	}
	return latest, seen, true
}

func (s *Server) blockTime() time.Duration {
	return time.Duration(s.cfg.File.Chain.BlockTimeSeconds) * time.Second
}

func (s *Server) serveHead(context.Context, *http.Request) (any, error) {
	latest, seen, known := s.latest()
	if !known {
		return nil, &Error{
			Status: http.StatusServiceUnavailable, Code: NotReady, Message: "the aggregator's chain node has not reported a block yet",
			Hint: "see /readyz",
		}
	}
	doc := ChainHead{
		BlockHeight: latest.Number, BlockHash: latest.Hash.Hex(), UnixMillis: latest.Time * 1000,
		Source: s.cfg.Node.ID().String(),
	}
	if !seen.IsZero() {
		doc.ObservedMicros = new(document.Micros(seen))
		doc.NextBlockETAMillis = new(seen.Add(s.blockTime()).Sub(s.cfg.Now()).Milliseconds())
	}
	return doc, nil
}
