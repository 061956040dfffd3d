package httpapi

import (
	"context"
	"errors"
	"net/http"
	"strconv"

	"github.com/allegro-p2p/allegro/aggregator/internal/checkout"
	"github.com/allegro-p2p/allegro/aggregator/internal/received"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// invoiceStatus is the state of a payment request. openapi.yaml describes its fields.
type invoiceStatus struct {
	Schema   string         `json:"schema"`
	State    string         `json:"state"`
	Paid     string         `json:"paid"`
	Pending  string         `json:"pending"`
	Refunded string         `json:"refunded"`
	Open     string         `json:"open"`
	Due      string         `json:"due"`
	Excess   string         `json:"excess"`
	Entries  []invoiceEntry `json:"entries"`
	Complete bool           `json:"complete"`
	Problem  *string        `json:"problem"`
}

type invoiceEntry struct {
	Kind    checkout.Kind    `json:"kind"`
	Outcome checkout.Outcome `json:"outcome"`
	ID      string           `json:"id"`
	Amount  string           `json:"amount"`
	Fee     string           `json:"fee"`
	Stage   *string          `json:"stage"`
	Micros  string           `json:"unix_micros"`
}

const invoiceStatusSchema = "allegro.invoice-status/v1"

func (s *Server) serveInvoice(ctx context.Context, r *http.Request) (any, error) {
	req, err := s.invoiceRequest(r)
	if err != nil {
		return nil, err
	}
	view := checkout.View{Now: s.cfg.Wall(), Quorum: s.cfg.Describer.Readiness(s.committee()).Quorum}
	s.cfg.Chain.Read(func(b *fastpay.Board) { view.Finalized, view.Latest = b.Finalized(), b.Latest() })
	status, err := s.checkout.Status(ctx, &req, &view)
	if err != nil {
		return nil, err
	}
	open, due, excess := status.Open(), status.Due(), status.Excess()
	doc := invoiceStatus{
		Schema: invoiceStatusSchema, State: string(status.State()), Paid: status.Paid.Dec(), Pending: status.Pending.Dec(), Refunded: status.Refunded.Dec(),
		Open: open.Dec(), Due: due.Dec(), Excess: excess.Dec(), Entries: []invoiceEntry{}, Complete: status.Incomplete == nil, Problem: invoiceProblem(status.Incomplete),
	}
	for _, e := range status.Entries {
		doc.Entries = append(doc.Entries, invoiceEntry{
			Kind: e.Kind, Outcome: e.Outcome, ID: e.ID.Hex(), Amount: e.Amount.Dec(), Fee: e.Fee.Dec(),
			Stage: document.OrNull(string(e.Stage)), Micros: strconv.FormatInt(e.Time.UnixMicro(), 10),
		})
	}
	return doc, nil
}

// invoiceProblem returns the public reason for an incomplete status. The node's own errors may contain its URL.
func invoiceProblem(err error) *string {
	switch {
	case err == nil, errors.Is(err, checkout.ErrReading):
		return nil
	case errors.Is(err, checkout.ErrTooMany), errors.Is(err, received.ErrBusy), errors.Is(err, received.ErrPruned):
		return new(err.Error())
	}
	logger.Debugw("reading transfers", "error", err)
	return new(transfersUnread)
}

func (s *Server) invoiceRequest(r *http.Request) (req checkout.Request, err error) {
	values := r.URL.Query()
	if req.Payee, err = httpkit.ParseAddress("address", r.PathValue("address")); err != nil {
		return req, err
	}
	asset, err := s.asset(values.Get("asset"))
	if err != nil {
		return req, err
	}
	req.Asset, req.Minimum, req.Note = common.Address(asset.Address), uint256.Int(asset.MinAmount), values.Get("note")
	if req.Amount, err = httpkit.ParseUnits(values.Get("amount"), &asset); err != nil {
		return req, err
	}
	if req.Amount.IsZero() {
		return req, httpkit.BadRequestf("amount must be at least 1")
	}
	if req.Since, err = document.ParseMoment(values.Get("since")); err != nil {
		return req, httpkit.BadRequestf("since: %v", err)
	}
	if values.Has("expires") {
		if req.Expires, err = document.ParseMoment(values.Get("expires")); err != nil {
			return req, httpkit.BadRequestf("expires: %v", err)
		}
	}
	switch {
	case !values.Has("payment"):
	case req.Note != "":
		err = httpkit.BadRequestf("payment applies only to a request without a note: leave out one of them")
	default:
		req.Payment, err = httpkit.ParseHash("payment", values.Get("payment"))
	}
	return req, err
}

// archiveSearch adapts an [Archive] to [checkout.Archive].
type archiveSearch struct{ Archive }

func (a archiveSearch) Search(s checkout.Search) ([]document.Payment, bool, error) {
	page, err := a.Payments(Filter{Address: &s.Account, Hash: &s.Note, Since: s.Since, Stage: s.Stage, Limit: s.Limit})
	return page.Payments, page.Next != 0, err
}

// noTransfers is the [checkout.Transfers] of a server without [Config.Transfers].
type noTransfers struct{}

func (noTransfers) List(context.Context, received.Query, fastpay.Block, fastpay.Block) ([]received.Transfer, bool, error) {
	return nil, false, errors.ErrUnsupported
}
