package httpapi

import (
	"context"
	"math"
	"net/http"

	"github.com/allegro-p2p/allegro/internal/httpkit"
)

// defaultHeads and maxHeads are the default and maximum number of blocks in a response.
const defaultHeads, maxHeads = 100, 1024

// Heads lists recent blocks that the aggregator saw arrive, lowest first.
type Heads struct {
	Heads []Head `json:"heads"`
}

func (s *Server) serveHeads(_ context.Context, r *http.Request) (any, error) {
	from, err := httpkit.ParseNumber(r, "from", 1, 1, math.MaxInt)
	if err != nil {
		return nil, err
	}
	limit, err := httpkit.ParseNumber(r, "limit", defaultHeads, 1, maxHeads)
	if err != nil {
		return nil, err
	}
	blocks := s.cfg.Chain.BlocksAfter(uint64(from - 1))
	doc := Heads{make([]Head, min(limit, len(blocks)))}
	for i := range doc.Heads {
		doc.Heads[i] = headOf(blocks[i])
	}
	return doc, nil
}
