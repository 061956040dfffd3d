package api

import (
	"errors"
	"net/http"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/httpkit"
)

// Error is an error response of the control socket.
type Error struct {
	Status  int    `json:"-"`    // HTTP status
	Code    string `json:"code"` // a reject code of the protocol in lower case, or one of the constants below
	Message string `json:"message"`
	Hint    string `json:"hint,omitempty"`
	// Fields holds the amounts and chain times that Message mentions. It is set for some reject codes only.
	Fields *fastpay.Fields `json:"fields,omitempty"`
}

// Error codes in addition to the protocol's reject codes.
const (
	CodeUsage       = "usage"
	CodeNotFound    = "not_found"
	CodeDeadline    = "deadline"
	CodeBusy        = "busy"
	CodeUnreachable = "unreachable"
	CodeInternal    = "internal"
	CodeWrongRole   = "wrong_role"
	CodeRival       = "rival"    // another wallet pays from the account
	CodeRepeated    = "repeated" // an identical payment is still waiting for its quorum

	CodeNeedsAddress = "needs_address" // the refund of an ordinary transfer requires a destination
	CodeBehind       = "behind"        // the books have not caught up with the chain
)

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Unwrap returns the protocol's code, so that errors.Is finds it.
func (e *Error) Unwrap() error {
	for _, code := range fastpay.Codes() {
		if strings.EqualFold(string(code), e.Code) {
			return code
		}
	}
	return nil
}

// ErrorOf converts an error to a response. Errors without a code become CodeInternal.
func ErrorOf(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	if e, ok := errors.AsType[*httpkit.Error](err); ok && e.Code == httpkit.BadRequest {
		return &Error{Status: e.Status, Code: CodeUsage, Message: e.Message}
	}
	var code fastpay.Code
	if errors.As(err, &code) {
		return &Error{Status: fastpay.Classify(err).HTTP, Code: strings.ToLower(string(code)), Message: err.Error(), Fields: fastpay.FieldsOf(err)}
	}
	return &Error{Status: http.StatusInternalServerError, Code: CodeInternal, Message: err.Error()}
}
