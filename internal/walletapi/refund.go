package walletapi

import (
	"context"
	"net/http"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/internal/shell"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// RefundOrder has the fields of client.RefundOrder.
type RefundOrder struct {
	Invoice          string
	Until            time.Time
	Payer, To, Asset common.Address
	Amount           *uint256.Int
	Key              string
	Order            fastpay.ID
	Excess           bool
}

// refundInput is a refund as a front end received it. The exported fields are the HTTP API's request body.
type refundInput struct {
	Amount *string `json:"amount"`
	Asset  *string `json:"asset"`
	Payer  *string `json:"payer"`
	To     *string `json:"to"`
	Excess bool    `json:"excess"`

	number, until string      // select the invoice
	order         *fastpay.ID // selects one order instead
	key           string
}

// orderInPath returns the id in a request's path, or nil if its route has none.
func orderInPath(r *http.Request) (*fastpay.ID, error) {
	if r.PathValue("id") == "" {
		return nil, nil
	}
	id, err := control.ParseID(r.PathValue("id"))
	return &id, err
}

// refundSubject holds the defaults of the invoice or order that is refunded.
type refundSubject struct {
	payee, asset string
	show         string // the command that shows it
}

// subjectOf finds the invoice or the order of a refund, and selects it in o.
func (s *service) subjectOf(in *refundInput, o *RefundOrder) (refundSubject, error) {
	if in.order != nil {
		order, err := s.order(*in.order)
		o.Order = *in.order
		return refundSubject{order.Payee, order.Asset, "allegro orders show " + order.TxID}, err
	}
	inv, created, err := s.invoice(in.number, in.until)
	// Until pins this invoice, in case its number is reused while the refund waits.
	o.Invoice, o.Until = inv.Number, created.Add(time.Microsecond)
	return refundSubject{inv.Payee, inv.Asset, "allegro invoices show " + shell.Word(inv.Number)}, err
}

// refund pays back money that was received. before reports that an earlier call has made the refund.
func (s *service) refund(ctx context.Context, via frontEnd, in *refundInput) (id fastpay.ID, before bool, err error) {
	if in.Excess && in.Amount != nil {
		return id, false, httpkit.BadRequestf("a refund of the excess has no amount: leave out one of the two")
	}
	o := RefundOrder{Key: in.key, Excess: in.Excess}
	subject, err := s.subjectOf(in, &o)
	if err != nil {
		return id, false, err
	}
	asset, err := optionalAsset(in.Asset, subject.asset)
	if err != nil {
		return id, false, err
	}
	if o.Asset, o.Amount, err = s.money(via, asset, in.Amount); err != nil {
		return id, false, err
	}
	if o.Payer, err = optionalAddress("payer", in.Payer); err != nil {
		return id, false, err
	}
	if o.To, err = optionalAddress("to", in.To); err != nil {
		return id, false, err
	}
	id, before, err = s.wallet.MakeRefund(ctx, o, via.limited)
	return id, before, withContext(err, common.HexToAddress(subject.payee), subject.show)
}
