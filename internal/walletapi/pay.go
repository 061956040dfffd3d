package walletapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// payInput is a payment as a front end received it. The exported fields are the HTTP API's request body.
type payInput struct {
	From    *string `json:"from"`
	To      string  `json:"to"`
	Amount  *string `json:"amount"`
	Asset   *string `json:"asset"`
	Note    string  `json:"note"`
	Request string  `json:"request"` // URI of a payment request, in place of To, Asset and Note
	Payout  bool    `json:"payout"`

	parents planner.Parents
	key     string // idempotency key; a payment request has a default
	again   bool   // pay even if the request was paid, or if an identical payment is pending
}

// pay makes a payment. before reports that an earlier call has made it, and nothing was signed now.
func (s *service) pay(ctx context.Context, via frontEnd, in *payInput) (id fastpay.ID, before bool, err error) {
	from, err := s.ownAccount("from", in.From)
	if err != nil {
		return id, false, err
	}
	defer func() { err = withContext(err, from, "") }()
	if in.Request != "" {
		return s.payRequest(ctx, via, from, in)
	}
	order, err := s.orderOf(ctx, via, from, in)
	if err != nil {
		return id, false, err
	}
	return s.submit(ctx, via, order, in.key, in.again)
}

// orderOf validates a payment that names its payee and amount.
func (s *service) orderOf(ctx context.Context, via frontEnd, from common.Address, in *payInput) (o planner.Order, err error) {
	o = planner.Order{From: from, Note: in.Note, Parents: in.parents, Payout: in.Payout}
	if o.To, err = httpkit.ParseAddress("to", in.To); err != nil {
		return o, err
	}
	if in.Payout && s.server.File.Chain.Lane != netfile.VaultLane {
		return o, httpkit.BadRequestf("a payout requires a network with a vault: pay without payout")
	}
	text := cmp.Or(in.Amount, new(""))
	if in.Payout && isAll(*text) {
		text = nil
	}
	asset, err := optionalAsset(in.Asset, "")
	if err != nil {
		return o, err
	}
	var amount *uint256.Int
	if o.Asset, amount, err = s.money(via, asset, text); err != nil {
		return o, err
	}
	if amount == nil && in.key != "" { // a retry must not compute the amount again
		if amount, err = s.wallet.AmountOfKey(in.key); err != nil {
			return o, err
		}
	}
	if amount == nil {
		o.Amount, err = vault.Withdrawable(ctx, s.wallet, s.server.Rules, from, o.Asset)
		return o, err
	}
	o.Amount = *amount
	return o, nil
}

func isAll(amount string) bool { return strings.EqualFold(amount, "all") }

// RequestOrder has the fields of client.RequestOrder.
type RequestOrder struct {
	From    common.Address
	Amount  *uint256.Int
	Key     string
	Again   bool
	Parents *planner.Parents
}

// payRequest pays the URI of a payment request.
func (s *service) payRequest(ctx context.Context, via frontEnd, from common.Address, in *payInput) (id fastpay.ID, before bool, err error) {
	if in.Payout {
		return id, false, httpkit.BadRequestf("a payment request is paid inside the vault: leave out payout")
	}
	if cmp.Or(in.To, in.Note) != "" || in.Asset != nil && *in.Asset != "" {
		return id, false, httpkit.BadRequestf("a payment request already names the payee, the asset and the note: leave out to, asset and note")
	}
	r, err := request.Parse(in.Request)
	if err != nil {
		return id, false, invalid(err)
	}
	o := RequestOrder{From: from, Key: in.key, Again: in.again, Parents: &in.parents}
	if in.Amount != nil {
		if _, o.Amount, err = s.money(via, r.Asset.Hex(), in.Amount); err != nil {
			return id, false, err
		}
	}
	id, before, err = s.wallet.PayRemainder(ctx, &r, o, via.limited)
	if err == nil || errors.Is(err, ErrKeyReused) {
		return id, before, err
	}
	if _, unpayable := s.wallet.OrderFrom(from, &r); unpayable != nil {
		if !via.limited && errors.Is(unpayable, request.ErrOtherNetwork) {
			unpayable = fmt.Errorf("%w (%s)", unpayable, s.server.Home.NetworkPath())
		}
		err = invalid(unpayable)
	}
	return id, false, err
}

// submit signs an order unless it is a duplicate. With a key, a duplicate returns the first payment. Without one, an
// order that is identical to a pending payment is an error.
func (s *service) submit(ctx context.Context, via frontEnd, o planner.Order, key string, again bool) (id fastpay.ID, before bool, err error) {
	if via.limited {
		return s.wallet.PayLimited(ctx, key, o)
	}
	if first, repeats := s.wallet.Repeats(o); repeats && !again {
		return id, false, &api.Error{
			Status: http.StatusConflict, Code: api.CodeRepeated, Message: fmt.Sprintf("an identical payment is already pending, %s: nothing new was signed", first),
			Hint: fmt.Sprintf("it continues while this home's peer runs, see allegro why %s; use --again to pay a second time", first),
		}
	}
	id, err = s.wallet.Pay(ctx, o)
	return id, false, err
}

// describe describes a payment that the wallet has made. If its record is gone, an earlier call made it long ago.
func (s *service) describe(id fastpay.ID) (document.Payment, error) {
	doc, known, err := s.server.Payment(id)
	if err == nil && !known {
		err = &contextError{error: fmt.Errorf("%w: %s", errPruned, id), payment: id}
	}
	return doc, err
}
