package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/invoice"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// RequestOrder holds the payer's choices for [Client.PayRequest]. The zero value pays the remainder from the first
// account.
type RequestOrder struct {
	From common.Address
	// Amount replaces the remainder, for example because another payer or an ordinary transfer has paid a part. It must
	// not exceed the remainder, except to reach the network's minimum amount.
	Amount *uint256.Int
	// Key is an idempotency key, as for [Client.PayOnce]. With a new key, a request that was paid in full is paid again.
	Key string
	// Again pays even if the request was paid in full, or if Amount repeats the last payment.
	Again   bool
	Parents *Parents // nil selects them as needed
}

// The causes of a [RemainderError].
var (
	// ErrRequestCovered means that other payments with the request's note have paid all of it.
	ErrRequestCovered = walletapi.ErrRequestCovered
	// ErrAboveRemainder means that [RequestOrder.Amount] is more than the remainder.
	ErrAboveRemainder = walletapi.ErrAboveRemainder
	// ErrBelowMinimum means that the remainder is less than a payment can be. Set [RequestOrder.Amount] to the minimum to
	// pay that, or pay the remainder by an ordinary transfer.
	ErrBelowMinimum = walletapi.ErrBelowMinimum
)

// RemainderError means that [Client.PayRequest] has signed nothing because of the amount that is left to pay.
type RemainderError struct {
	Cause         error
	Asset         common.Address
	Left, Minimum uint256.Int // the remainder and the network's minimum amount, in token units
}

// Error implements error.
func (e *RemainderError) Error() string { return serviceError(e).Error() }

// Unwrap returns the cause.
func (e *RemainderError) Unwrap() error { return e.Cause }

// OrderOf returns the order that pays a request in full from the first account. An error means that the request must
// not be paid; see [request.Payer]. [Client.PayRequest] also takes earlier payments into account.
func (c *Client) OrderOf(r *request.Request) (Order, error) {
	return c.OrderFrom(common.Address{}, r)
}

// OrderFrom is [Client.OrderOf] for any of the client's accounts. The zero address selects the first.
func (c *Client) OrderFrom(account common.Address, r *request.Request) (Order, error) {
	payer := request.Payer{Network: c.cfg.Node.NetworkDigest, Account: cmp.Or(account, c.address), Clock: uint64(max(c.cfg.Now().Unix(), 0))}
	for _, a := range c.cfg.Rules.Assets() {
		payer.Assets = append(payer.Assets, a.Address)
	}
	c.replica.Read(func(b *fastpay.Board) { payer.ChainTime = b.Finalized().Time })
	if err := payer.Check(r); err != nil {
		return Order{}, err
	}
	return Order{From: account, To: r.Payee, Asset: r.Asset, Amount: r.Amount, Note: r.Note, HashOnly: true, Parents: Parents{Auto: true}}, nil
}

// PayRequest pays what is left of a payment request: its amount less the payments with its note that the wallet's accounts
// have made to its payee, pending ones included. The wallet does not know parts that others have paid, nor ordinary
// transfers; see [RequestOrder.Amount].
//
// A repeated call signs nothing, and returns the last payment for the request with before set, also after a restart or
// after the request has expired. The error is a [*RemainderError], or one of [Client.OrderFrom] or [Client.PayOnce].
func (c *Client) PayRequest(ctx context.Context, r *request.Request, o RequestOrder) (id fastpay.ID, before bool, err error) {
	return c.payRequest(ctx, r, o, c.pay)
}

// PayRequest is [Client.PayRequest] within the limit.
func (a *Allowance) PayRequest(ctx context.Context, r *request.Request, o RequestOrder) (id fastpay.ID, before bool, err error) {
	return a.client.payRequest(ctx, r, o, a.pay)
}

func (c *Client) payRequest(ctx context.Context, r *request.Request, o RequestOrder, pay payFunc) (id fastpay.ID, before bool, err error) {
	ctx, finish := c.untilClosed(ctx)
	defer finish(&err)
	requestKey, err := c.lockKey(ctx, KeyOf(r))
	if err != nil {
		return id, false, err
	}
	defer c.keyLocks.Unlock(requestKey)
	parts, key, err := c.requestParts(r)
	if err != nil {
		return id, false, err
	}
	if o.Key != "" && o.Key != KeyOf(r) {
		if key, err = c.lockKey(ctx, o.Key); err != nil {
			return id, false, err
		}
		defer c.keyLocks.Unlock(key)
		if id, before, err = c.paidRequest(key, r, &o); before || err != nil {
			return id, before, err
		}
		parts.last, o.Again = nil, o.Again || parts.due.IsZero()
	}
	if !o.Again && parts.repeatedBy(r, o.Amount) {
		return parts.last.id, true, nil
	}
	order, err := c.OrderFrom(o.From, r)
	if err != nil {
		return id, false, err
	}
	if order.Amount, err = c.amountFor(r, &o, parts.due); err != nil {
		return id, false, err
	}
	order.Parents = *cmp.Or(o.Parents, &order.Parents)
	if id, err = pay(ctx, order, &key); err != nil {
		return id, false, err
	}
	part := order.Amount != r.Amount // paidRequest then requires the record
	if err := c.cfg.Store.Put(map[string][]byte{string(paidRequestKey(id)): requestKey[:]}, part); err != nil {
		logger.Warnw("the request of a payment was not recorded", "tx", id, "error", err)
	}
	return id, false, nil
}

// paidRequestKey is the store key of the request that a payment has paid. A payee may reuse a note, and the payment must
// not count for the later request.
func paidRequestKey(id fastpay.ID) []byte {
	return append([]byte(storekey.ClientPaidRequest), id[:]...)
}

// paidRequest is like paidOrder. Unless the payer states an amount, the payment may be for any part of the request.
func (c *Client) paidRequest(key common.Hash, r *request.Request, o *RequestOrder) (id fastpay.ID, paid bool, err error) {
	order := Order{From: o.From, To: r.Payee, Asset: r.Asset, Amount: *cmp.Or(o.Amount, &r.Amount), Note: r.Note}
	if id, paid, err = c.paidOrder(key, &order); o.Amount != nil || !errors.Is(err, ErrKeyReused) {
		return id, paid, err
	}
	paidFor, err := c.cfg.Store.Get(paidRequestKey(id))
	if err != nil {
		return id, false, err
	}
	if made, held := c.replica.Record(id); held && common.BytesToHash(paidFor) == sha256.Sum256([]byte(KeyOf(r))) {
		order.Amount = made.Tx.Amount()
	}
	return c.paidOrder(key, &order)
}

// amountFor returns the amount that an order pays for a request.
func (c *Client) amountFor(r *request.Request, o *RequestOrder, due uint256.Int) (uint256.Int, error) {
	refusal := &RemainderError{Asset: r.Asset, Left: due}
	for _, a := range c.cfg.Rules.Assets() {
		if a.Address == r.Asset {
			refusal.Minimum = a.MinAmount
		}
	}
	amount, most := due, due
	if o.Again {
		amount, most = cmp.Or(due, r.Amount), r.Amount
	}
	if o.Amount != nil {
		amount = *o.Amount
	}
	switch {
	case most.IsZero():
		refusal.Cause = ErrRequestCovered
	case amount.Gt(&most) && amount.Gt(&refusal.Minimum):
		refusal.Cause = ErrAboveRemainder
	case amount.Lt(&refusal.Minimum) && o.Amount == nil:
		refusal.Cause = ErrBelowMinimum
	default:
		return amount, nil
	}
	return amount, refusal
}

// requestParts describes what the wallet has paid for a request.
type requestParts struct {
	due  uint256.Int
	last *requestPart // the last payment under the request's own keys; nil if there is none
}

type requestPart struct {
	id     fastpay.ID
	amount uint256.Int
}

// repeatedBy reports whether a call with an optional amount repeats an earlier one.
func (p *requestParts) repeatedBy(r *request.Request, amount *uint256.Int) bool {
	if p.last == nil {
		return false
	}
	return amount != nil && *amount == p.last.amount || p.due.IsZero() && *cmp.Or(amount, &r.Amount) == r.Amount
}

// requestParts finds the wallet's payments for a request, and returns the idempotency key of the next. The first has the
// key [KeyOf], and each further key derives from the previous payment.
func (c *Client) requestParts(r *request.Request) (parts requestParts, next common.Hash, err error) {
	records, err := c.withNoteOf(r)
	if err != nil {
		return parts, next, err
	}
	totals := invoice.Totals{Amount: r.Amount}
	for next = sha256.Sum256([]byte(KeyOf(r))); ; {
		id, paid, err := c.paidOnce(next)
		if err != nil {
			return parts, next, err
		}
		if !paid {
			break
		}
		parts.last, next = &requestPart{id, r.Amount}, sha256.Sum256(fmt.Appendf(nil, "%s after %s", KeyOf(r), id))
		if rec, held := c.replica.Record(id); held {
			records[id], parts.last.amount = rec, rec.Tx.Amount()
		} else {
			totals.Paid = r.Amount // an unknown payment may have paid all of it
		}
	}
	for _, rec := range slices.SortedFunc(maps.Values(records), oldestFirst(r.Payee)) {
		addPart(&totals, &rec, r.Payee)
	}
	parts.due = totals.Due()
	return parts, next, nil
}

// withNoteOf returns the wallet's recent payments with a request's note, except those for another request, and the
// payee's refunds of them.
func (c *Client) withNoteOf(r *request.Request) (map[fastpay.ID]replica.Record, error) {
	var ids []fastpay.ID
	note, refund := fastpay.NoteHash(r.Note), fastpay.NoteHash(invoice.RefundNote(r.Note))
	c.replica.Read(func(b *fastpay.Board) {
		for _, tx := range slices.Concat(c.byNote.Find(b, note), c.byNote.Find(b, refund)) {
			env := tx.Envelope()
			own, other, want := env.Sender, env.Recipient, note
			if env.Sender == r.Payee {
				own, other, want = env.Recipient, env.Sender, refund
			}
			if r.Note != "" && other == r.Payee && env.Note == want && env.Asset == r.Asset && !env.Payout && c.accounts.signer(own) != nil {
				ids = append(ids, tx.ID())
			}
		}
	})
	records, key := make(map[fastpay.ID]replica.Record), sha256.Sum256([]byte(KeyOf(r)))
	for _, id := range ids {
		paidFor, err := c.cfg.Store.Get(paidRequestKey(id))
		if err != nil {
			return nil, err
		}
		if rec, held := c.replica.Record(id); held && (paidFor == nil || bytes.Equal(paidFor, key[:])) {
			records[id] = rec
		}
	}
	return records, nil
}

// oldestFirst orders payments by when the wallet saw them. Among those that arrived together, the payee's refunds come
// last, so that they reopen as little as possible.
func oldestFirst(payee common.Address) func(a, b replica.Record) int {
	rank := func(rec *replica.Record) int {
		if rec.Tx.Sender() == payee {
			return 1
		}
		return 0
	}
	return func(a, b replica.Record) int {
		return cmp.Or(a.Timeline.FirstSeen.Compare(b.Timeline.FirstSeen), cmp.Compare(rank(&a), rank(&b)))
	}
}

// addPart adds a payment or a refund to the totals of a request. A pending payment counts as paid, because it must not be
// repeated.
func addPart(t *invoice.Totals, rec *replica.Record, payee common.Address) {
	amount := rec.Tx.Amount()
	switch kept := t.Kept(); {
	case rec.CameToNothing():
	case rec.Tx.Sender() != payee:
		t.Paid.Add(&t.Paid, &amount)
	case rec.QC != nil && !amount.Gt(&kept): // a larger refund is for an earlier request
		if t.Reopens() {
			t.Reopened.Add(&t.Reopened, &amount)
		}
		t.Refunded.Add(&t.Refunded, &amount)
	}
}
