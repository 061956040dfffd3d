package walletapi

import (
	"errors"
	"fmt"
	"strings"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Limits that the errors below mention. Package client enforces them.
const (
	MaxRequests = 10_000  // payment requests that can be open at once
	MaxAccounts = 65_536  // accounts of one wallet
	MaxPayments = 100_000 // payments that count against the daily limit at once
)

// Errors of a [Wallet]. Package client exports and documents them under the same names.
var (
	ErrNoQC            = errors.New("the payment has no QC yet")
	ErrUnknownAccount  = errors.New("the wallet has no key for the account")
	ErrTooManyAccounts = fmt.Errorf("a wallet can have at most %d accounts: run another wallet for more", MaxAccounts)
	ErrOneAccount      = errors.New("the wallet is configured for one account: set client.all_accounts to true in its config.toml")
	ErrRival           = errors.New("another wallet pays from the account")
	ErrKeyReused       = errors.New("the key was already used for a different payment")
	ErrTooManyPayments = fmt.Errorf("the limit of %d payments in 24 hours is reached", MaxPayments)

	ErrNoNote          = errors.New("a payment request requires a note, which identifies its payment")
	ErrNoteTaken       = errors.New("an open payment request has the same note: choose another note, or remove that request")
	ErrTooManyRequests = fmt.Errorf("the limit of %d open payment requests is reached: remove paid ones, and give new ones an expiry", MaxRequests)
	ErrNoInvoice       = errors.New("there is no such invoice")

	ErrRequestTooSmall = errors.New("the amount is below the network's minimum")

	ErrBehind       = errors.New("the books are not up to date")
	ErrPrunedBlocks = errors.New("the chain node has pruned blocks that the wallet missed")

	ErrNotPaid       = errors.New("there is no payment that could be refunded")
	ErrSeveralPayers = errors.New("several accounts have paid the invoice")
	ErrNeedsAddress  = errors.New("the money came by an ordinary transfer, whose sender may be an exchange: ask the customer for a refund address")
	ErrRefundDiffers = errors.New("this refund was already made with a different payer, address, token or amount")

	ErrNotePaid error = notePaidError{}
)

// notePaidError is the special case of ErrNoteTaken in which the other request has been paid.
type notePaidError struct{}

func (notePaidError) Error() string {
	return "a payment request with the same note was already paid: choose another note"
}
func (notePaidError) Is(target error) bool { return target == ErrNoteTaken }

// The causes of an [AmountError].
var (
	ErrDailyLimit = errors.New("the payment exceeds the daily limit")
	ErrExcess     = errors.New("the refund exceeds the amount that was paid")

	ErrRequestCovered = errors.New("this wallet's payments with the same note already cover the payment request")
	ErrAboveRemainder = errors.New("the amount exceeds the remainder of the payment request")
	ErrBelowMinimum   = errors.New("the remainder of the payment request is below the network's minimum amount")
)

// AmountError means that an amount does not fit. It stands for client.LimitError, client.ExcessError and
// client.RemainderError.
type AmountError struct {
	Cause   error
	Asset   common.Address
	Left    uint256.Int // the largest possible amount, in token units
	Minimum uint256.Int // the network's minimum amount, for ErrBelowMinimum
}

func (e *AmountError) Error() string {
	return fmt.Sprintf("%v: %s units are left", e.Cause, e.Left.Dec())
}
func (e *AmountError) Unwrap() error { return e.Cause }

// MinimumError is [ErrRequestTooSmall] with the minimum amount, in token units.
type MinimumError struct {
	Asset   common.Address
	Minimum uint256.Int
}

func (e *MinimumError) Error() string {
	return fmt.Sprintf("%v of %s units", ErrRequestTooSmall, e.Minimum.Dec())
}
func (e *MinimumError) Unwrap() error { return ErrRequestTooSmall }

var (
	errNotWithdrawn = errors.New("the withdrawal has failed")
	errNoRequest    = errors.New("there is no payment request with that note")
	errPruned       = errors.New("nothing was signed: this was already paid by a payment that the wallet no longer holds")
)

// contextError adds the values that hints and details refer to.
type contextError struct {
	error
	account common.Address
	show    string
	payment fastpay.ID
}

func (e *contextError) Unwrap() error { return e.error }

func withContext(err error, account common.Address, show string) error {
	if err == nil {
		return nil
	}
	return &contextError{error: err, account: account, show: show}
}

// reply is how one front end reports an error. A hint may contain {account}, {minimum}, and {show} for the command that
// shows the subject of a refund. The zero value means that the front end cannot cause the error.
type reply struct {
	status     int
	code, hint string
}

const (
	requestsHint = "allegro request list shows the requests, and allegro request remove NOTE removes one"
	invoiceHint  = "{show} lists the payments and refunds"
	sameKeyHint  = "repeat the request with the same key"
	newKeyHint   = "repeat the original request, or use a new key for a new payment"
)

// replies maps the errors that are not the server's fault to their reply on the control socket and in the HTTP API.
// Reject codes of the protocol need no entry: their status comes from [fastpay.Classify].
var replies = []struct {
	err          error
	socket, http reply
}{
	{ErrRival,
		reply{409, api.CodeRival, "permanently stop the other program or the copy of this home, then run: allegro account resume {account}"},
		reply{409, "RIVAL", "stop the other program that pays from the account, then run: allegro account resume {account}"}},
	{errPruned,
		reply{409, api.CodeNotFound, "use --again to pay a second time"},
		reply{409, "FORGOTTEN", ""}},
	{ErrKeyReused, reply{}, reply{422, httpkit.KeyReused, newKeyHint}},
	{ErrTooManyPayments, reply{}, reply{403, "DAILY_LIMIT", "try again later"}},
	{ErrDailyLimit, reply{}, reply{403, "DAILY_LIMIT", "a payment counts for 24 hours; the wallet's owner sets the limit with api.daily_limit"}},
	{ErrRequestCovered,
		reply{409, api.CodeRepeated, "allegro tx list shows them; use --again only if they were for an earlier request"},
		reply{409, "ALREADY_PAID", "if they were for an earlier request, send an Idempotency-Key"}},
	{ErrAboveRemainder,
		reply{409, api.CodeUsage, "without --amount, the command pays only the remainder"},
		reply{409, "ABOVE_REMAINDER", "without amount, only the remainder is paid"}},
	{ErrBelowMinimum,
		reply{409, api.CodeUsage, "add --amount {minimum} to pay the minimum, or send the exact remainder by an ordinary transfer, as the checkout page describes"},
		reply{409, "BELOW_MINIMUM", "set amount to details.minimum, or send the exact remainder by an ordinary transfer"}},
	{ErrNoQC, reply{}, reply{409, "NO_QC", "?wait=certified waits for it"}},
	{ErrOneAccount, reply{}, reply{409, "NO_MORE_ACCOUNTS", ""}},
	{ErrTooManyAccounts, reply{}, reply{409, "NO_MORE_ACCOUNTS", ""}},

	{errNotWithdrawn, reply{}, reply{409, "FAILED", "GET /api/v1/payments/{id} gives the reason"}},
	{vault.ErrInvalid, reply{}, reply{400, httpkit.BadRequest, ""}},
	{vault.ErrNoExit, reply{}, reply{409, "NO_EXIT", ""}},
	{vault.ErrWouldFail, reply{}, reply{409, "FAILED", ""}},
	{tempo.ErrReverted, reply{}, reply{409, "FAILED", ""}},
	{tempo.ErrRefused, reply{}, reply{409, "FAILED", ""}},
	{tempo.ErrNotIncluded, reply{}, reply{503, string(fastpay.TemporaryUnavailable), sameKeyHint}},
	{tempo.ErrUnreachable, reply{}, reply{503, string(fastpay.TemporaryUnavailable), sameKeyHint}},

	{ErrNoNote, reply{409, api.CodeUsage, requestsHint}, reply{}},
	{errNoRequest, reply{404, api.CodeNotFound, "allegro request list shows the requests"}, reply{}},
	{ErrNoteTaken,
		reply{409, api.CodeUsage, requestsHint},
		reply{409, "NUMBER_TAKEN", "GET /api/v1/invoices/{number} returns the existing invoice"}},
	{ErrTooManyRequests,
		reply{409, api.CodeUsage, requestsHint},
		reply{409, "TOO_MANY_INVOICES", "give invoices a shorter expires_in_seconds"}},
	{ErrRequestTooSmall, reply{400, api.CodeUsage, ""}, reply{400, httpkit.BadRequest, ""}},
	{ErrPrunedBlocks,
		reply{503, api.CodeBehind, "start the peer once with a chain.rpc that keeps all receipts"},
		reply{503, "CATCHING_UP", "start the wallet once with a chain.rpc that keeps all receipts"}},
	{ErrBehind,
		reply{503, api.CodeBehind, "allegro doctor checks the chain node and the validators"},
		reply{503, "CATCHING_UP", "try again later; allegro doctor shows what the wallet is waiting for"}},
	{ErrNoInvoice,
		reply{404, api.CodeNotFound, "allegro invoices list shows all invoices"},
		reply{404, httpkit.NotFound, "the number must be percent-encoded in the path"}},

	{ErrNotPaid,
		reply{409, api.CodeUsage, invoiceHint},
		reply{409, "NOT_REFUNDABLE", "the invoice's orders list its payers and amounts"}},
	{ErrExcess,
		reply{409, api.CodeUsage, invoiceHint},
		reply{409, "NOT_REFUNDABLE", ""}},
	{ErrSeveralPayers,
		reply{409, api.CodeUsage, "select one with --payer; " + invoiceHint},
		reply{409, "NEEDS_PAYER", "select one with the field payer"}},
	{ErrNeedsAddress,
		reply{409, api.CodeNeedsAddress, "pass that address with --to; " + invoiceHint},
		reply{409, "NEEDS_ADDRESS", "send that address in the field to"}},
	{ErrRefundDiffers,
		reply{409, api.CodeUsage, "give a further refund its own --key; " + invoiceHint},
		reply{422, httpkit.KeyReused, newKeyHint}},

	{orders.ErrUnknown,
		reply{404, api.CodeNotFound, "allegro orders list shows the stored orders; allegro tx show also finds payments to other accounts"},
		reply{404, httpkit.NotFound, ""}},
	{orders.ErrNotAssignable, reply{409, api.CodeUsage, ""}, reply{409, "NOT_ASSIGNABLE", ""}},
	{orders.ErrNobody, reply{409, api.CodeUsage, ""}, reply{}},
}

// repliesTo looks err up in replies, and fills in the hints.
func repliesTo(err error) (socket, http reply) {
	for _, row := range replies {
		if errors.Is(err, row.err) {
			socket, http = row.socket, row.http
			break
		}
	}
	if c, ok := errors.AsType[*contextError](err); ok {
		fill := strings.NewReplacer("{account}", c.account.Hex(), "{show}", c.show).Replace
		socket.hint, http.hint = fill(socket.hint), fill(http.hint)
	}
	return socket, http
}

// socketError converts a listed error for the control socket, whose messages give amounts in tokens. It returns other
// errors, and nil, unchanged.
func socketError(err error, network *netfile.File) error {
	r, _ := repliesTo(err)
	if r.status == 0 {
		return err
	}
	out := &api.Error{Status: r.status, Code: r.code, Message: err.Error(), Hint: r.hint}
	if e, ok := errors.AsType[*MinimumError](err); ok {
		if asset, listed := network.AssetByAddress(e.Asset); listed {
			out.Message = fmt.Sprintf("%v of %s %s", ErrRequestTooSmall, netfile.FormatAmount(e.Minimum, asset.Decimals), asset.Symbol)
		}
	}
	if e, ok := errors.AsType[*AmountError](err); ok {
		if asset, listed := network.AssetByAddress(e.Asset); listed {
			out.Message = fmt.Sprintf("%v: %s %s are left", e.Cause, netfile.FormatAmount(e.Left, asset.Decimals), asset.Symbol)
			out.Hint = strings.ReplaceAll(out.Hint, "{minimum}", netfile.FormatAmount(e.Minimum, asset.Decimals))
		}
	}
	return out
}

// httpError converts a listed error for the HTTP API. It returns other errors, and nil, unchanged.
func httpError(err error) error {
	_, r := repliesTo(err)
	if r.status == 0 {
		return err
	}
	out := &httpkit.Error{Status: r.status, Code: r.code, Message: err.Error(), Hint: r.hint}
	if e, ok := errors.AsType[*AmountError](err); ok {
		out.Details = map[string]any{"left": e.Left.Dec()}
		if errors.Is(err, ErrBelowMinimum) {
			out.Details["minimum"] = e.Minimum.Dec()
		}
	} else if c, ok := errors.AsType[*contextError](err); ok && c.payment != (fastpay.ID{}) {
		out.Details = map[string]any{"tx_id": c.payment.Hex()}
	}
	return out
}
