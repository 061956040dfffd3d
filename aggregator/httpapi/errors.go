package httpapi

import "github.com/allegro-p2p/allegro/internal/httpkit"

// Error is an answer that is no success:
//
//	type Error struct {
//		Status  int            `json:"-"`     // of HTTP
//		Message string         `json:"error"` // for people
//		Code    string         `json:"code"`  // a reject code of the protocol or one of the constants here
//		Hint    string         `json:"hint,omitempty"`
//		Details map[string]any `json:"details,omitempty"`
//		Fields  *fastpay.Fields `json:"fields,omitempty"`
//	}
type Error httpkit.Error

// Error implements error.
func (e *Error) Error() string { return e.Message }

// Unwrap gives the server the error in the form in which it answers.
func (e *Error) Unwrap() error { return (*httpkit.Error)(e) }

// Codes beside the protocol's reject codes.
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
