package client

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Attach builds the client of a home directory and makes it the server's role. It exists for the allegro command; other
// programs use [Open], which calls it.
func Attach(server *control.Server, edit ...func(*Config)) (*Client, error) {
	cfg, in := ConfigOn(server.Peer), &server.Inputs
	cfg.Key, cfg.Accounts, cfg.Policy, cfg.Deliverer = in.AccountKey, in.OtherKeys, in.Policy, in.Deliverer
	cfg.PaidInFull, cfg.DailyLimit, cfg.MaxFee = in.PaidInFull, in.DailyLimit, in.MaxFee
	cfg.DeliveryConcurrency, cfg.SelfSettlement.MaxFeePerHour = in.DeliveryConcurrency, in.SelfSettleFee
	settings := server.Home.Config().Client
	cfg.Shop = request.Shop{Name: settings.ShopName, ReturnURL: settings.ReturnURL}
	for _, change := range edit {
		change(&cfg)
	}
	c, err := New(cfg)
	if err != nil {
		return nil, err
	}
	c.server = server
	if err := walletapi.Attach(server, serviceAdapter{c, server.File, settings.Page}); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// serviceAdapter implements [walletapi.Wallet]. It converts between this package's types and the JSON types.
type serviceAdapter struct {
	*Client
	network *netfile.File
	page    string // client.page of config.toml; may be empty
}

// Run runs the client's tasks. [Client.Run] would only wait for them if Open has started the client.
func (a serviceAdapter) Run(ctx context.Context) error { return a.run(ctx) }

func (a serviceAdapter) CheckAccount(account common.Address) error { return a.checkAccount(account) }

func (a serviceAdapter) AwaitChain(ctx context.Context) error { return a.awaitChain(ctx) }

func (a serviceAdapter) PayRemainder(ctx context.Context, r *request.Request, o walletapi.RequestOrder, limited bool) (fastpay.ID, bool, error) {
	pay := a.PayRequest
	if limited {
		pay = a.allowance.PayRequest
	}
	id, before, err := pay(ctx, r, RequestOrder(o))
	return id, before, serviceError(err)
}

func (a serviceAdapter) VaultLimited(ctx context.Context, key string, o walletapi.VaultOrder) (walletapi.VaultResult, bool, error) {
	result, before, err := a.vaultOnce(ctx, key, o)
	return result, before, serviceError(err)
}

func (a serviceAdapter) AddRequest(r request.Request, now time.Time) error {
	return a.requests.Add(r, now)
}

func (a serviceAdapter) FindRequest(note common.Hash, remove bool) (doc api.PaymentRequest, ok bool, err error) {
	kept, ok := a.requests.ByNote(note)
	if remove {
		kept, ok, err = a.requests.Remove(note)
		kept.Removed = true
	}
	if ok && err == nil {
		doc, err = a.describeRequest(&kept)
	}
	return doc, ok, err
}

func (a serviceAdapter) ListRequests(p httpkit.Page, withRemoved bool) ([]api.PaymentRequest, uint64, error) {
	page, next, err := a.requests.Page(RequestFilter{Since: p.Since, Until: p.Until, Limit: p.Limit, Before: p.Before, Removed: withRemoved})
	docs := make([]api.PaymentRequest, len(page))
	for i := 0; i < len(page) && err == nil; i++ {
		docs[i], err = a.describeRequest(&page[i])
	}
	return docs, next, err
}

func (a serviceAdapter) FindInvoice(number string, until time.Time) (doc api.Invoice, created time.Time, err error) {
	inv, err := a.Invoice(number, until)
	if err != nil {
		return doc, created, err
	}
	doc = a.describeInvoice(&inv)
	doc.Orders, doc.Refunds = api.OrdersOf(a.network, inv.Orders...), a.describeRefunds(inv.Refunds)
	return doc, inv.Made, nil
}

func (a serviceAdapter) FindInvoiceOf(o *orders.Order) (api.Invoice, error) {
	inv, err := a.InvoiceOf(o)
	return a.describeInvoice(&inv), err
}

func (a serviceAdapter) FindRefundsOf(order fastpay.ID) ([]api.Refund, error) {
	refunds, err := a.RefundsOf(order)
	return a.describeRefunds(refunds), err
}

func (a serviceAdapter) ListInvoices(p httpkit.Page, state string) (_ []api.Invoice, _ uint64, err error) {
	f := InvoiceFilter{Since: p.Since, Until: p.Until, Limit: p.Limit, Before: p.Before}
	if state != "" {
		if f.State, err = ParseInvoiceState(state); err != nil {
			return nil, 0, httpkit.BadRequestf("%v", err)
		}
	}
	page, next, err := a.Invoices(f)
	docs := make([]api.Invoice, len(page))
	for i := range page {
		docs[i] = a.describeInvoice(&page[i])
	}
	return docs, next, err
}

func (a serviceAdapter) ExportCSV(out io.Writer, since, until time.Time, account common.Address, decimalComma bool) error {
	return a.Export(out, Export{Since: since, Until: until, Account: account, Assets: a.network.Assets, DecimalComma: decimalComma})
}

func (a serviceAdapter) MakeRefund(ctx context.Context, o walletapi.RefundOrder, limited bool) (fastpay.ID, bool, error) {
	refund := a.Refund
	if limited {
		refund = a.allowance.Refund
	}
	r, before, err := refund(ctx, RefundOrder(o))
	return r.ID, before, serviceError(err)
}

func (a serviceAdapter) PayLimited(ctx context.Context, key string, o Order) (fastpay.ID, bool, error) {
	id, before, err := a.allowance.Pay(ctx, key, o)
	return id, before, serviceError(err)
}

func (a serviceAdapter) AmountOfKey(key string) (*uint256.Int, error) {
	return a.amountOfKey(key)
}

func (a serviceAdapter) DailyLimit(asset common.Address) (limit, left uint256.Int, err error) {
	return a.allowance.Left(asset)
}

// serviceError converts the error types that package walletapi cannot import.
func serviceError(err error) error {
	if e, ok := errors.AsType[*LimitError](err); ok {
		return &walletapi.AmountError{Cause: walletapi.ErrDailyLimit, Asset: e.Asset, Left: e.Left}
	}
	if e, ok := errors.AsType[*RemainderError](err); ok {
		return &walletapi.AmountError{Cause: e.Cause, Asset: e.Asset, Left: e.Left, Minimum: e.Minimum}
	}
	if e, ok := errors.AsType[*ExcessError](err); ok {
		return &walletapi.AmountError{Cause: walletapi.ErrExcess, Asset: e.Asset, Left: e.Left}
	}
	return err
}

func (a serviceAdapter) describeRequest(k *KeptRequest) (api.PaymentRequest, error) {
	inv, err := a.invoiceOf(*k)
	doc := api.PaymentRequest{
		Schema: api.PaymentRequestSchema, URI: k.String(), Network: k.Network.Hex(), Payee: k.Payee.Hex(), Asset: k.Asset.Hex(),
		Amount: k.Amount.Dec(), Paid: inv.Paid.Dec(), InFull: inv.Open.IsZero(),
		State: string(inv.State), Refunded: inv.Refunded.Dec(), Open: inv.Open.Dec(), Note: k.Note, NoteHash: fastpay.NoteHash(k.Note).Hex(),
		Expired: k.Expired(a.cfg.Now()), Removed: k.Removed, Peers: document.List(k.Peers), Made: document.Micros(k.Made),
	}
	doc.Symbol, doc.Decimals = api.TokenOf(a.network, k.Asset)
	doc.Link, doc.Expires = a.linkAndExpiry(k)
	return doc, err
}

func (a serviceAdapter) describeInvoice(inv *Invoice) api.Invoice {
	doc := api.Invoice{
		Schema: api.InvoiceSchema, Number: inv.Note, State: string(inv.State), URI: inv.String(), Payee: inv.Payee.Hex(), Asset: inv.Asset.Hex(),
		Amount: inv.Amount.Dec(), Paid: inv.Paid.Dec(), Refunded: inv.Refunded.Dec(), Open: inv.Open.Dec(), Excess: inv.Excess.Dec(),
		Made: document.Micros(inv.Made), Removed: inv.Removed,
	}
	doc.Symbol, doc.Decimals = api.TokenOf(a.network, inv.Asset)
	doc.Link, doc.Expires = a.linkAndExpiry(&inv.KeptRequest)
	return doc
}

func (a serviceAdapter) linkAndExpiry(k *KeptRequest) (link, expires *string) {
	if a.page != "" {
		link = new(k.Link(a.page))
	}
	if k.Expires > 0 {
		expires = document.Decimal(k.Expires)
	}
	return link, expires
}

func (a serviceAdapter) describeRefunds(refunds []Refund) []api.Refund {
	docs := make([]api.Refund, len(refunds))
	for i := range refunds {
		docs[i] = a.describeRefund(&refunds[i])
	}
	return docs
}

func (a serviceAdapter) describeRefund(r *Refund) api.Refund {
	doc := api.Refund{
		TxID: r.ID.Hex(), Key: document.OrNull(r.Key), Payer: r.Payer.Hex(), To: r.To.Hex(), Asset: r.Asset.Hex(), Amount: r.Amount.Dec(),
		State: r.State(), Stage: r.Stage, Made: document.Micros(r.Made),
	}
	if r.Order != (fastpay.ID{}) {
		doc.Order = r.Order.Hex()
	}
	if !r.Fee.IsZero() {
		doc.Fee = r.Fee.Dec()
	}
	doc.Symbol, doc.Decimals = api.TokenOf(a.network, r.Asset)
	return doc
}
