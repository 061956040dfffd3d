package walletapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// paymentHandler makes or finds the payment of a request. before says that an earlier request has made it.
type paymentHandler func(ctx context.Context, r *http.Request) (id fastpay.ID, before bool, err error)

// waiting answers with a payment, once that has come as far as the request waits for. Whatever can be wrong
// with the wait is refused before anything is paid.
func (s *Server) waiting(h paymentHandler) httpkit.Handler {
	return func(ctx context.Context, r *http.Request) (any, error) {
		wait, err := httpkit.ParseWait(r, "certified", "included", "finalized")
		if err != nil {
			return nil, err
		}
		if err := s.kit.Enter(); err != nil {
			return nil, err
		}
		defer s.kit.Leave()
		id, before, err := h(ctx, r)
		if err != nil {
			return nil, explain(err)
		}
		ctx, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		if wait > 0 {
			want := fastpay.Stage(strings.ToUpper(r.URL.Query().Get("wait")))
			if _, err := s.cfg.Client.Wait(ctx, id, want); err != nil && ctx.Err() == nil {
				return nil, err
			}
		}
		doc, err := s.describePayment(ctx, id)
		if !httpkit.IsRead(r.Method) {
			doc.Before = &before
		}
		return doc, err
	}
}

// payment is a payment as allegro pay prints it.
type payment struct {
	document.Payment
	api.NoteDelivery
	Before *bool `json:"paid_before,omitempty"` // left out if nobody asked to pay
}

// describePayment waits until ctx ends to learn whether the text of the payment's note travels.
func (s *Server) describePayment(ctx context.Context, id fastpay.ID) (doc payment, err error) {
	if doc.Delivery, err = s.cfg.Client.NoteDelivery(ctx, id); err != nil {
		return doc, err
	}
	var known bool
	if doc.Payment, known, err = s.cfg.Describe.Payment(id); err == nil && !known {
		err = &httpkit.Error{
			Status: http.StatusConflict, Code: codeForgotten, Details: map[string]any{"tx_id": id.Hex()},
			Message: fmt.Sprintf("payment %s was made for this before, and the wallet does not hold it any more", id),
		}
	}
	return doc, err
}

func (s *Server) findPayment(_ context.Context, r *http.Request) (id fastpay.ID, _ bool, err error) {
	if id, err = idOf(r); err != nil {
		return id, false, err
	}
	if _, known := s.cfg.Client.Replica().Record(id); !known {
		err = notFound("payment", id)
	}
	return id, false, err
}

var errNoKey = httpkit.BadRequestf("the header %s is missing: give each payment a name of its own, so that a retry pays nothing twice", httpkit.KeyHeader)

// keySpace keeps the keys of callers apart from [client.KeyOf] and from those of Go programs.
const keySpace = "api "

type payRequest struct {
	From    *string `json:"from"`
	To      string  `json:"to"`
	Amount  string  `json:"amount"`
	Asset   string  `json:"asset"`
	Note    string  `json:"note"`
	Request string  `json:"request"`
}

func (s *Server) pay(ctx context.Context, r *http.Request) (id fastpay.ID, before bool, err error) {
	var req payRequest
	if err := httpkit.Read(r, &req); err != nil {
		return id, false, err
	}
	key, err := httpkit.IdempotencyKey(r)
	if err != nil {
		return id, false, err
	}
	from, err := optionalAddress("from", req.From)
	switch {
	case err != nil:
		return id, false, err
	case req.Request != "":
		return s.payURI(ctx, key, from, &req)
	case key == "":
		return id, false, errNoKey
	}
	to, err := optionalAddress("to", &req.To)
	if err != nil {
		return id, false, err
	}
	asset, amount, err := s.money(req.Asset, &req.Amount)
	if err != nil {
		return id, false, err
	}
	order := client.Order{From: from, To: to, Asset: asset, Amount: *amount, Note: req.Note, Parents: client.Parents{Auto: true}}
	return s.cfg.Client.Allowance().Pay(ctx, keySpace+key, order)
}

// payURI pays a payment request, which is its own key unless the caller has given one.
func (s *Server) payURI(ctx context.Context, key string, from common.Address, req *payRequest) (id fastpay.ID, before bool, err error) {
	if cmp.Or(req.To, req.Amount, req.Asset, req.Note) != "" {
		return id, false, httpkit.BadRequestf("request says whom to pay what: leave out to, amount, asset and note")
	}
	asked, err := request.Parse(req.Request)
	if err != nil {
		return id, false, httpkit.BadRequestf("%v", err)
	}
	once := keySpace + key
	if key == "" {
		once = client.KeyOf(&asked)
	}
	order, refusal := s.cfg.Client.OrderFrom(from, &asked)
	if refusal == nil {
		return s.cfg.Client.Allowance().Pay(ctx, once, order)
	}
	// A retry learns of its payment even if the request has expired since.
	order = client.Order{From: from, To: asked.Payee, Asset: asked.Asset, Amount: asked.Amount, Note: asked.Note}
	if id, before, err = s.cfg.Client.Allowance().Paid(once, order); !before && err == nil {
		err = httpkit.BadRequestf("%v", refusal)
	}
	return id, before, err
}

type refundRequest struct {
	Amount *string `json:"amount"`
	Asset  string  `json:"asset"`
	Payer  *string `json:"payer"`
	To     *string `json:"to"`
}

func (s *Server) refund(ctx context.Context, r *http.Request) (id fastpay.ID, before bool, err error) {
	var req refundRequest
	if err := httpkit.Read(r, &req); err != nil {
		return id, false, err
	}
	key, err := httpkit.IdempotencyKey(r)
	if key == "" {
		return id, false, cmp.Or(err, errNoKey)
	}
	inv, err := s.invoice(r)
	if err != nil {
		return id, false, err
	}
	o := client.RefundOrder{Invoice: inv.Note, Until: inv.Made.Add(time.Microsecond), Key: key}
	if o.Asset, o.Amount, err = s.money(cmp.Or(req.Asset, inv.Asset.Hex()), req.Amount); err != nil {
		return id, false, err
	}
	if o.Payer, err = optionalAddress("payer", req.Payer); err != nil {
		return id, false, err
	}
	if o.To, err = optionalAddress("to", req.To); err != nil {
		return id, false, err
	}
	made, before, err := s.cfg.Client.Allowance().Refund(ctx, o)
	return made.ID, before, err
}

// dailyLimit is what the pay token may spend, in token units.
type dailyLimit struct {
	Schema string       `json:"schema"`
	Assets []assetLimit `json:"assets"`
}

type assetLimit struct {
	Asset    netfile.Address `json:"asset"`
	Symbol   string          `json:"symbol"`
	Decimals uint8           `json:"decimals"`
	Limit    string          `json:"limit"`
	Left     string          `json:"left"`
}

func (s *Server) showLimit(context.Context, *http.Request) (any, error) {
	doc := dailyLimit{Schema: "allegro.daily_limit/v1"}
	for _, a := range s.cfg.File.Assets {
		limit, left, err := s.cfg.Client.Allowance().Left(common.Address(a.Address))
		if err != nil {
			return nil, err
		}
		doc.Assets = append(doc.Assets, assetLimit{a.Address, a.Symbol, a.Decimals, limit.Dec(), left.Dec()})
	}
	return doc, nil
}
