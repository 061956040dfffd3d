package httpapi

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/allegro-p2p/allegro/aggregator/internal/received"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Transfers is a chain node that can list ordinary transfers. tempo.Chain implements it.
type Transfers = received.Chain

// Received is the total of the ordinary transfers that an account has received with a memo, in token units.
type Received struct {
	Schema    string `json:"schema"`
	Finalized string `json:"finalized"`
	Included  string `json:"included"` // in blocks that are not final yet
	Complete  bool   `json:"complete"` // false if blocks remain: repeat the request
}

// ReceivedSchema names the format of Received.
const ReceivedSchema = "allegro.received/v1"

const transfersUnread = "the aggregator cannot read transfers from its chain node"

func (s *Server) serveReceived(ctx context.Context, r *http.Request) (any, error) {
	if s.received == nil {
		return nil, &Error{Status: http.StatusNotFound, Code: NotFound, Message: "this aggregator does not read transfers"}
	}
	q, err := s.receivedQuery(r)
	if err != nil {
		return nil, err
	}
	var finalized, latest fastpay.Block
	s.cfg.Chain.Read(func(b *fastpay.Board) { finalized, latest = b.Finalized(), b.Latest() })
	sum, err := s.received.Sum(ctx, q, finalized, latest)
	switch {
	case errors.Is(err, received.ErrBusy):
		return nil, &Error{Status: http.StatusServiceUnavailable, Code: Busy, Message: err.Error(), Hint: "try again later"}
	case errors.Is(err, received.ErrPruned):
		return nil, &Error{Status: http.StatusNotFound, Code: NotFound, Message: err.Error(), Hint: "ask the payee"}
	case err != nil:
		logger.Debugw("reading transfers", "error", err)
		return nil, &Error{Status: http.StatusServiceUnavailable, Code: NotReady, Message: transfersUnread, Hint: "see /readyz"}
	}
	return Received{Schema: ReceivedSchema, Finalized: sum.Finalized.Dec(), Included: sum.Included.Dec(), Complete: sum.Complete}, nil
}

func (s *Server) receivedQuery(r *http.Request) (q received.Query, err error) {
	values := r.URL.Query()
	if q.Payee, err = httpkit.ParseAddress("address", r.PathValue("address")); err != nil {
		return q, err
	}
	memos := strings.Split(values.Get("memo"), ",")
	if len(memos) > received.MaxMemos {
		return q, httpkit.BadRequestf("memo has %d values: it must have at most %d", len(memos), received.MaxMemos)
	}
	for i := range q.Memos {
		if q.Memos[i], err = httpkit.ParseHash("memo", memos[i%len(memos)]); err != nil {
			return q, err
		}
	}
	asset, err := s.asset(values.Get("asset"))
	if err != nil {
		return q, err
	}
	since, err := document.ParseMoment(values.Get("since"))
	if err != nil {
		return q, httpkit.BadRequestf("since: %v", err)
	}
	q.Asset, q.Since = common.Address(asset.Address), uint64(max(since.Unix(), 0))
	q.Least = uint256.Int(asset.MinAmount)
	return q, nil
}
