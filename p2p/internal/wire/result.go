package wire

import (
	"errors"

	"github.com/libp2p/go-libp2p/core/network"
)

// Values of the result label of stream metrics.
const (
	ResultOK           = "ok"
	resultInvalid      = "invalid" // the peer violated the protocol
	resultRateLimited  = "rate_limited"
	resultOverload     = "overload"    // no streams or memory left for the peer
	resultUnsupported  = "unsupported" // the peer does not support the protocol
	ResultWrongNetwork = "wrong_network"
	ResultForged       = "forged_member"
	ResultError        = "error" // timeout, lost connection, or an error in the role
)

// Result returns the metric label of a request's outcome.
func Result(err error) string {
	var reset *network.StreamError
	switch {
	case err == nil:
		return ResultOK
	case errors.Is(err, ErrMalformed):
		return resultInvalid
	case errors.Is(err, errRateLimited), errors.Is(err, ErrRateLimited):
		return resultRateLimited
	case errors.Is(err, ErrResourceLimit), errors.Is(err, ErrOverloaded):
		return resultOverload
	case errors.Is(err, ErrUnsupported), errors.Is(err, ErrNewerKind), errors.Is(err, ErrUnknownKind):
		return resultUnsupported
	case errors.As(err, &reset) && reset.ErrorCode == network.StreamProtocolViolation:
		return resultInvalid
	default:
		return ResultError
	}
}

// CallResult is [Result] for the requesting side.
func CallResult(err error) string {
	if errors.Is(err, ErrBadAnswer) {
		return resultInvalid
	}
	return Result(err)
}
