// Package walletapi is the wallet service: paying, refunds, payment requests, invoices and incoming orders of one
// running client. It has two front ends, which share the operations and the table of errors in errors.go.
//
//   - The control socket (socket.go) serves the allegro command. It takes amounts in tokens, such as 10.50.
//   - The HTTP API (http.go) serves a shop's programs. It takes amounts in token units, requires a bearer token, and pays
//     only within the daily limit and with an idempotency key.
//
// Package client imports this package to serve both, so the service reaches the client through [Wallet].
package walletapi

import (
	"context"
	"crypto/ecdsa"
	"io"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/client/notes"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/ipfs/go-log/v2"
)

var logger = log.Logger("allegro/httpapi")

// Wallet is the client behind the service. The first group of methods is that of *client.Client. The methods of
// [Books] need an adapter.
type Wallet interface {
	peer.Role
	control.Wallet
	Address() common.Address
	Accounts() []common.Address
	AddAccounts(keys ...*ecdsa.PrivateKey) error
	NewAccount() (common.Address, error)
	Balance(ctx context.Context, owner, asset common.Address) (planner.Funds, error)
	Rival(account common.Address) (id fastpay.ID, found bool)
	Resume(account common.Address) error
	Pay(ctx context.Context, o planner.Order) (fastpay.ID, error)
	Repeats(o planner.Order) (first fastpay.ID, repeats bool)
	OrderFrom(account common.Address, r *request.Request) (planner.Order, error)
	NewRequestTo(account, asset common.Address, amount uint256.Int, note string, expires uint64) (request.Request, error)
	NoteDelivery(ctx context.Context, id fastpay.ID) (notes.Delivery, error)
	Orders() *orders.Book
	CatchUp(ctx context.Context) error
	AssignOrder(ctx context.Context, order fastpay.ID, number string) error
	UnassignOrder(ctx context.Context, order fastpay.ID) error

	Books
}

// Books holds the operations whose signatures in package client use that package's types. Here they use the JSON types.
type Books interface {
	// CheckAccount returns an error that wraps [ErrUnknownAccount] if the wallet has no key for an account.
	CheckAccount(account common.Address) error
	// AwaitChain waits until the wallet's funds reflect the block that the chain node now reports as final.
	AwaitChain(ctx context.Context) error

	AddRequest(r request.Request, now time.Time) error
	// FindRequest returns the payment request with a note hash, after removing it if remove is set.
	FindRequest(note common.Hash, remove bool) (doc api.PaymentRequest, ok bool, err error)
	ListRequests(p httpkit.Page, withRemoved bool) (page []api.PaymentRequest, next uint64, err error)

	// FindInvoice returns an invoice with its orders and refunds, and its creation time.
	FindInvoice(number string, until time.Time) (doc api.Invoice, created time.Time, err error)
	// FindInvoiceOf returns an order's invoice, without its orders and refunds.
	FindInvoiceOf(o *orders.Order) (api.Invoice, error)
	FindRefundsOf(order fastpay.ID) ([]api.Refund, error)
	// ListInvoices returns invoices without their orders and refunds. An empty state selects all.
	ListInvoices(p httpkit.Page, state string) (page []api.Invoice, next uint64, err error)
	ExportCSV(out io.Writer, since, until time.Time, account common.Address, decimalComma bool) error

	// MakeRefund pays a refund, and counts it against the daily limit if limited is set.
	MakeRefund(ctx context.Context, o RefundOrder, limited bool) (id fastpay.ID, before bool, err error)
	// PayLimited is PayOnce within the daily limit. AmountOfKey returns the amount that a key has paid, or nil.
	PayLimited(ctx context.Context, key string, o planner.Order) (id fastpay.ID, before bool, err error)
	AmountOfKey(key string) (*uint256.Int, error)
	// PayRemainder is PayRequest, within the daily limit if limited is set.
	PayRemainder(ctx context.Context, r *request.Request, o RequestOrder, limited bool) (id fastpay.ID, before bool, err error)
	// VaultLimited executes an order within the daily limit, once for each key, and returns when its effect is final.
	VaultLimited(ctx context.Context, key string, o VaultOrder) (result VaultResult, before bool, err error)
	DailyLimit(asset common.Address) (limit, left uint256.Int, err error)
}

// service implements the operations that the two front ends share.
type service struct {
	server *control.Server
	wallet Wallet

	caughtUp atomic.Bool // see awaitBooks
}

// Attach makes a wallet the role of a server. It enables the HTTP API if api.listen is set, unless the server runs for
// one command only.
func Attach(server *control.Server, wallet Wallet) error {
	s := &service{server: server, wallet: wallet}
	role := control.Role{Role: wallet, Wallet: wallet, Routes: socketAPI{s}.routes, Describe: describePaying}
	if server.Home.Config().ServesAPI() && !server.Options.Momentary {
		h, err := newHTTPAPI(s)
		if err != nil {
			return err
		}
		role.ServeAPI = h.serve
	}
	server.Attach(role)
	return nil
}

// describePaying reports whether the wallet can pay, which it cannot while the health condition "account" is failing.
func describePaying(doc *api.Self) {
	doc.Running.Paying = new(true)
	for _, c := range doc.Running.Conditions {
		if c.Name == "account" {
			doc.Running.Paying, doc.Running.WhyNot = new(false), &c.Text
		}
	}
}
