package httpkit

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/allegro-p2p/allegro/fastpay"
)

// Error is an answer that is no success.
type Error struct {
	Status  int            `json:"-"`     // of HTTP
	Message string         `json:"error"` // for people
	Code    string         `json:"code"`  // a reject code of the protocol or a code of the API
	Hint    string         `json:"hint,omitempty"`
	Details map[string]any `json:"details,omitempty"`
	// Fields holds the amounts and chain times that Message mentions. It is set for some reject codes only.
	Fields *fastpay.Fields `json:"fields,omitempty"`

	allow string // the Allow header of MethodNotAllowed
}

// Codes that every API has beside the protocol's reject codes.
const (
	BadRequest       = "BAD_REQUEST"
	NotFound         = "NOT_FOUND"
	MethodNotAllowed = "METHOD_NOT_ALLOWED"
	KeyReused        = "KEY_REUSED"
	WrongHost        = "WRONG_HOST"
	WrongOrigin      = "WRONG_ORIGIN"
	BodyTooLarge     = "BODY_TOO_LARGE"
	WrongMediaType   = "WRONG_MEDIA_TYPE"
	RateLimited      = "RATE_LIMITED"
	Busy             = "BUSY"
	Deadline         = "DEADLINE"
	Internal         = "INTERNAL"
)

// Hints say what helps against the errors of the same names. They name a server's own settings.
type Hints struct{ WrongHost, WrongOrigin, Busy, Deadline, Internal string }

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// BadRequestf is an error of the caller.
func BadRequestf(format string, args ...any) error {
	return &Error{Status: http.StatusBadRequest, Code: BadRequest, Message: fmt.Sprintf(format, args...)}
}

// errorOf returns err as it is told. The status of a reject code is that of
// [fastpay.Classify]; what is neither is this server's fault.
func (k *Kit) errorOf(err error) *Error {
	var e *Error
	if errors.As(err, &e) {
		return e
	}
	var tooLarge *http.MaxBytesError
	if errors.As(err, &tooLarge) {
		return &Error{Status: http.StatusRequestEntityTooLarge, Code: BodyTooLarge, Message: fmt.Sprintf("the body must be at most %d bytes", tooLarge.Limit)}
	}
	var code fastpay.Code
	if errors.As(err, &code) {
		return &Error{Status: fastpay.Classify(code).HTTP, Code: string(code), Message: err.Error(), Fields: fastpay.FieldsOf(err)}
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return &Error{Status: http.StatusGatewayTimeout, Code: Deadline, Message: err.Error(), Hint: k.cfg.Hints.Deadline}
	}
	return &Error{Status: http.StatusInternalServerError, Code: Internal, Message: err.Error(), Hint: k.cfg.Hints.Internal}
}

// Tell answers with an error, and logs one that is this server's fault.
func (k *Kit) Tell(w http.ResponseWriter, err error) {
	e := k.errorOf(err)
	if e.Code == Internal && !errors.Is(err, context.Canceled) {
		logger.Errorw("request failed", "error", err)
	}
	if e.Status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	if e.Status == http.StatusTooManyRequests || e.Status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "1")
	}
	if e.allow != "" {
		w.Header().Set("Allow", e.allow)
	}
	WriteJSON(w, e.Status, e)
}
