package wire

import (
	"errors"

	"github.com/libp2p/go-libp2p/core/network"
)

// Results of streams, as labels.
const (
	ResultOK           = "ok"
	resultInvalid      = "invalid"      // the peer broke the protocol
	resultRateLimited  = "rate_limited" // too many requests
	resultOverload     = "overload"     // no streams or memory left for the peer
	resultUnsupported  = "unsupported"  // the peer does not speak the protocol
	ResultWrongNetwork = "wrong_network"
	ResultForged       = "forged_member"
	ResultError        = "error" // timeout, lost connection, or a fault of the role
)

// resultOf is the metrics label of a request's outcome.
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

// askedResult is the metrics label of a request's outcome at the requester.
func CallResult(err error) string {
	if errors.Is(err, ErrBadAnswer) {
		return resultInvalid
	}
	return Result(err)
}
