package httpapi

import "github.com/allegro-p2p/allegro/internal/httpkit"

// Error is an error response. It has these fields:
//
//	type Error struct {
//		Status  int            `json:"-"`     // HTTP status
//		Message string         `json:"error"` // human-readable
//		Code    string         `json:"code"`  // a reject code of the protocol or one of this package's constants
//		Hint    string         `json:"hint,omitempty"`
//		Details map[string]any `json:"details,omitempty"`
//		Fields  *fastpay.Fields `json:"fields,omitempty"`
//	}
type Error httpkit.Error

// Error implements error.
func (e *Error) Error() string { return e.Message }

// Unwrap returns the error in the form that the server writes.
func (e *Error) Unwrap() error { return (*httpkit.Error)(e) }

// Error codes in addition to the protocol's reject codes.
const (
	BadRequest       = httpkit.BadRequest
	NotFound         = httpkit.NotFound
	MethodNotAllowed = httpkit.MethodNotAllowed
	NotAcceptable    = "NOT_ACCEPTABLE"
	NoQC             = "NO_QC"
	KeyReused        = httpkit.KeyReused
	NoDemo           = "NO_DEMO"
	DemoRunning      = "DEMO_RUNNING"
	WrongHost        = httpkit.WrongHost
	WrongOrigin      = httpkit.WrongOrigin
	BodyTooLarge     = httpkit.BodyTooLarge
	WrongMediaType   = httpkit.WrongMediaType
	RateLimited      = httpkit.RateLimited
	Busy             = httpkit.Busy
	NotReady         = "NOT_READY"
	Deadline         = httpkit.Deadline
	Internal         = httpkit.Internal
)

var hints = httpkit.Hints{
	WrongHost:   "use localhost or an IP address, or list the name in aggregator.hosts",
	WrongOrigin: "list the origin in aggregator.cors",
	Busy:        "try again later, or ask another aggregator",
	Deadline:    "the aggregator's chain node or the validators did not respond in time: check /readyz",
	Internal:    "check the aggregator's log",
}
