package daemon

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/shell"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// serveInvoices lists a client's invoices.
func (d *Daemon) serveInvoices(_ context.Context, r *http.Request) (any, error) {
	if d.client == nil {
		return nil, d.wrongRole("being paid is")
	}
	p, err := partOf(r, "state")
	if err != nil {
		return nil, err
	}
	f := client.InvoiceFilter{Since: p.since, Until: p.until, Limit: p.limit, Before: p.before}
	if text := r.URL.Query().Get("state"); text != "" {
		if f.State, err = client.ParseInvoiceState(text); err != nil {
			return nil, badRequest("%v", err)
		}
	}
	page, next, err := d.client.Invoices(f)
	doc := api.Invoices{Schema: api.InvoicesSchema, Invoices: []api.Invoice{}, NextCursor: cursorOf(next)}
	for i := range page {
		doc.Invoices = append(doc.Invoices, d.invoiceDocument(&page[i]))
	}
	return doc, err
}

// serveInvoice shows an invoice with its orders and refunds.
func (d *Daemon) serveInvoice(_ context.Context, r *http.Request) (any, error) {
	inv, err := d.invoice(r.URL.Query().Get("number"), r.URL.Query().Get("until"))
	if err != nil {
		return nil, err
	}
	return d.wholeInvoiceDocument(&inv), nil
}

func (d *Daemon) wholeInvoiceDocument(inv *client.Invoice) api.Invoice {
	doc := d.invoiceDocument(inv)
	doc.Orders, doc.Refunds = []api.Order{}, []api.Refund{}
	for i := range inv.Orders {
		doc.Orders = append(doc.Orders, d.orderDocument(&inv.Orders[i]))
	}
	for _, f := range inv.Refunds {
		shown := api.Refund{
			TxID: f.ID.Hex(), Key: document.OrNull(f.Key), Payer: f.Payer.Hex(), To: f.To.Hex(), Asset: f.Asset.Hex(), Amount: f.Amount.Dec(),
			State: f.State(), Stage: f.Stage, Made: document.Micros(f.Made),
		}
		if !f.Fee.IsZero() {
			shown.Fee = f.Fee.Dec()
		}
		if a, ok := d.File.AssetByAddress(f.Asset); ok {
			shown.Symbol, shown.Decimals = &a.Symbol, &a.Decimals
		}
		doc.Refunds = append(doc.Refunds, shown)
	}
	return doc
}

// invoice finds the invoice that a person has named.
func (d *Daemon) invoice(number, until string) (client.Invoice, error) {
	if d.client == nil {
		return client.Invoice{}, d.wrongRole("being paid is")
	}
	_, bound, err := periodOf("", until)
	if err != nil {
		return client.Invoice{}, err
	}
	inv, err := d.client.Invoice(number, bound)
	if errors.Is(err, client.ErrNoInvoice) {
		err = &api.Error{Status: http.StatusNotFound, Code: api.CodeNotFound, Message: err.Error(), Hint: "allegro invoices list shows all"}
	}
	return inv, err
}

func (d *Daemon) invoiceDocument(inv *client.Invoice) api.Invoice {
	doc := api.Invoice{
		Schema: api.InvoiceSchema, Number: inv.Note, State: string(inv.State), URI: inv.String(), Payee: inv.Payee.Hex(), Asset: inv.Asset.Hex(),
		Amount: inv.Amount.Dec(), Paid: inv.Paid.Dec(), Refunded: inv.Refunded.Dec(), Open: inv.Open.Dec(),
		Made: document.Micros(inv.Made), Removed: inv.Removed, Link: d.linkOf(&inv.KeptRequest),
	}
	if a, ok := d.File.AssetByAddress(inv.Asset); ok {
		doc.Symbol, doc.Decimals = &a.Symbol, &a.Decimals
	}
	if inv.Expires > 0 {
		doc.Expires = document.Decimal(inv.Expires)
	}
	return doc
}

// serveRefund gives back money that was paid for an invoice.
func (d *Daemon) serveRefund(ctx context.Context, r *http.Request) (any, error) {
	var req api.RefundRequest
	if err := json.NewDecoder(r.Body).Decode(&req); err != nil {
		return nil, badRequest("reading the request: %v", err)
	}
	inv, err := d.invoice(req.Number, req.Until)
	if err != nil {
		return nil, err
	}
	asset, err := d.asset(cmp.Or(req.Asset, inv.Asset.Hex()))
	if err != nil {
		return nil, err
	}
	order, err := refundOrder(&req, &inv, &asset)
	if err != nil {
		return nil, err
	}
	refund, before, err := d.client.Refund(ctx, order)
	if err != nil {
		return nil, explainRefund(err, &inv, &asset)
	}
	doc, ok := d.describer.Payment(refund.ID)
	if !ok {
		return nil, unknownPayment(refund.ID)
	}
	return api.Paid{Payment: doc, Before: before}, nil
}

// refundOrder checks what a person wants to give back.
func refundOrder(req *api.RefundRequest, inv *client.Invoice, asset *netfile.Asset) (o client.RefundOrder, err error) {
	// Until keeps to this invoice if its number is given to another one meanwhile.
	o = client.RefundOrder{Invoice: inv.Note, Until: inv.Made.Add(time.Microsecond), Asset: common.Address(asset.Address), Key: req.Key}
	if o.Payer, err = optionalAddress("payer", req.Payer); err != nil {
		return o, err
	}
	if o.To, err = optionalAddress("to", req.To); err != nil || req.Amount == "" {
		return o, err
	}
	amount, err := netfile.ParseAmount(req.Amount, asset.Decimals)
	if err != nil {
		return o, badRequest("%v", err)
	}
	o.Amount = &amount
	return o, nil
}

// optionalAddress reads an address that may be left out, and is zeros only then.
func optionalAddress(what, text string) (a common.Address, err error) {
	if text == "" {
		return a, nil
	}
	if a, err = parseAddress(what, text); err == nil && a == (common.Address{}) {
		err = badRequest("%s: %s is nobody's account", what, text)
	}
	return a, err
}

// explainRefund says why a refund was not made, and what helps.
func explainRefund(err error, inv *client.Invoice, asset *netfile.Asset) error {
	told := &api.Error{
		Status: http.StatusConflict, Code: api.CodeUsage, Message: err.Error(),
		Hint: "allegro invoices show " + shell.Word(inv.Note) + " lists who has paid what, and the refunds",
	}
	excess := new(client.ExcessError)
	switch {
	case errors.As(err, &excess):
		told.Message = fmt.Sprintf("a refund is never more than was paid: %s %s are left", netfile.FormatAmount(excess.Left, asset.Decimals), asset.Symbol)
	case errors.Is(err, client.ErrSeveralPayers):
		told.Message += ": say with --payer whose money goes back"
	case errors.Is(err, client.ErrNeedsAddress):
		told.Code, told.Message = api.CodeNeedsAddress, told.Message+", and name that address with --to"
	case errors.Is(err, client.ErrRefundDiffers):
		told.Message += ": give a further refund a --key of its own"
	case !errors.Is(err, client.ErrNotPaid):
		return explainRival(err, inv.Payee)
	}
	return told
}
