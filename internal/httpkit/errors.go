package httpkit

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/allegro-p2p/allegro/fastpay"
)

// Error is an error response.
type Error struct {
	Status  int            `json:"-"`     // HTTP status
	Message string         `json:"error"` // human-readable
	Code    string         `json:"code"`  // a reject code of the protocol or a code of the API
	Hint    string         `json:"hint,omitempty"`
	Details map[string]any `json:"details,omitempty"`
	// Fields holds the amounts and chain times that Message mentions. It is set for some reject codes only.
	Fields *fastpay.Fields `json:"fields,omitempty"`

	allow string // the Allow header of MethodNotAllowed
}

// Error codes that all APIs have in addition to the protocol's reject codes.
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

// Hints holds the hints for the errors with the same names. They differ by server, because they name its settings.
type Hints struct{ WrongHost, WrongOrigin, Busy, Deadline, Internal string }

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// BadRequestf returns an error with status 400.
func BadRequestf(format string, args ...any) error {
	return &Error{Status: http.StatusBadRequest, Code: BadRequest, Message: fmt.Sprintf(format, args...)}
}

// errorOf converts an error to a response. A reject code gets its status from [fastpay.Classify], and an error without
// a code is an internal one.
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

// WriteError writes an error response, and logs internal errors.
func (k *Kit) WriteError(w http.ResponseWriter, err error) {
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
