package p2p

import (
	"errors"

	"github.com/allegro-p2p/allegro/p2p/internal/wire"
)

// Errors of requests to a peer. Compare with [errors.Is]. Any other error is a lost connection or an ended context.
var (
	// ErrNotConnected means that there is no connection to the peer. Configured peers and validators are being
	// redialed.
	ErrNotConnected = wire.ErrNotConnected
	// ErrUnsupported means that the peer does not offer the stream protocol, for example because it runs another
	// version.
	ErrUnsupported = wire.ErrUnsupported
	// ErrUnknownKind means that the peer offers the protocol, but its version does not support this kind of request.
	// Use another kind or another peer.
	ErrUnknownKind = wire.ErrUnknownKind
	// ErrRateLimited means that the request exceeded the peer's rate limit. Retry in a second.
	ErrRateLimited = wire.ErrRateLimited
	// ErrOverloaded means that the peer has no capacity for the request. Retry later or use another peer.
	ErrOverloaded = wire.ErrOverloaded
	// ErrBadAnswer means that the peer's response violates the protocol. Use another peer.
	ErrBadAnswer = wire.ErrBadAnswer
)

// Errors of publishing. Compare with [errors.Is].
var (
	// ErrNotJoined means that the node has not joined the committee's topics.
	ErrNotJoined = errors.New("committee is not joined")
	// ErrTooLarge means that a value does not fit into a message. Send a payment with many parents without their QCs;
	// receivers fetch those by sync.
	ErrTooLarge = errors.New("too large for one message")
)
