package walletapi

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/httpkit"
)

// Codes beside those of httpkit and the protocol's reject codes.
const (
	codeUnauthorized    = "UNAUTHORIZED"
	codeForbidden       = "FORBIDDEN"
	codeDailyLimit      = "DAILY_LIMIT"
	codeNumberTaken     = "NUMBER_TAKEN"
	codeTooManyInvoices = "TOO_MANY_INVOICES"
	codeNotRefundable   = "NOT_REFUNDABLE"
	codeNeedsPayer      = "NEEDS_PAYER"
	codeNeedsAddress    = "NEEDS_ADDRESS"
	codeRival           = "RIVAL"
	codeForgotten       = "FORGOTTEN"
)

var hints = httpkit.Hints{
	WrongHost:   "use localhost or an IP address, or list the name in api.hosts",
	WrongOrigin: "call this API from a server: a page would show its token to every visitor",
	Busy:        "try again later, or share one stream among several readers",
	Deadline:    "send the same request again, with the same key; allegro doctor says what the wallet waits for",
	Internal:    "look at the client's log",
}

const newKeyHint = "ask with what was asked before, or take a new key for another payment"

// refusals are the client's errors that are no fault of this server.
var refusals = []struct {
	err        error
	status     int
	code, hint string
}{
	{client.ErrNoInvoice, http.StatusNotFound, httpkit.NotFound, "the number is percent-encoded in the path"},
	{client.ErrUnknownAccount, http.StatusBadRequest, httpkit.BadRequest, "name one of the wallet's accounts, or none"},
	{client.ErrNoteTaken, http.StatusConflict, codeNumberTaken, "GET /api/v1/invoices/{number} has that invoice"},
	{client.ErrTooManyRequests, http.StatusConflict, codeTooManyInvoices, "give invoices a shorter expires_in_seconds"},
	{client.ErrNotPaid, http.StatusConflict, codeNotRefundable, "the invoice's orders say who has paid what"},
	{client.ErrSeveralPayers, http.StatusConflict, codeNeedsPayer, "say with payer whose money goes back"},
	{client.ErrNeedsAddress, http.StatusConflict, codeNeedsAddress, "send that address as to"},
	{client.ErrRefundDiffers, http.StatusUnprocessableEntity, httpkit.KeyReused, newKeyHint},
	{client.ErrKeyReused, http.StatusUnprocessableEntity, httpkit.KeyReused, newKeyHint},
	{client.ErrTooManyPayments, http.StatusForbidden, codeDailyLimit, "try again later"},
	{client.ErrRival, http.StatusConflict, codeRival, "stop the other program that pays from the account, then: allegro account resume"},
}

// explain gives an error of the client its status and code.
func explain(err error) error {
	if over, ok := errors.AsType[*client.LimitError](err); ok {
		return &httpkit.Error{
			Status: http.StatusForbidden, Code: codeDailyLimit, Message: err.Error(), Details: map[string]any{"left": over.Left.Dec()},
			Hint: "a payment counts for 24 hours; the wallet's owner sets the limit with api.daily_limit",
		}
	}
	if over, ok := errors.AsType[*client.ExcessError](err); ok {
		return &httpkit.Error{Status: http.StatusConflict, Code: codeNotRefundable, Message: err.Error(), Details: map[string]any{"left": over.Left.Dec()}}
	}
	for _, r := range refusals {
		if errors.Is(err, r.err) {
			return &httpkit.Error{Status: r.status, Code: r.code, Message: err.Error(), Hint: r.hint}
		}
	}
	return err
}

func notFound(what string, id fastpay.ID) error {
	return &httpkit.Error{Status: http.StatusNotFound, Code: httpkit.NotFound, Message: fmt.Sprintf("this wallet knows no %s %s", what, id)}
}
