package p2p

import (
	"errors"

	"github.com/allegro-p2p/allegro/p2p/internal/wire"
)

// Errors of requests to a peer. Compare with [errors.Is]; an error that is none of
// these is a lost connection or an ended context.
var (
	// ErrNotConnected: there is no connection to the peer. It is being redialed if
	// it is configured or a committee member.
	ErrNotConnected = wire.ErrNotConnected
	// ErrUnsupported: the peer does not speak the protocol: it is no Allegro peer of
	// this version.
	ErrUnsupported = wire.ErrUnsupported
	// ErrUnknownKind: the peer speaks the protocol, but is of a version that does not know
	// this kind of request. Ask in another way, or another peer.
	ErrUnknownKind = wire.ErrUnknownKind
	// ErrRateLimited: the peer refused the request as one too many. Try again in a
	// second.
	ErrRateLimited = wire.ErrRateLimited
	// ErrOverloaded: the peer has no room for the request. Try again later or ask
	// another peer.
	ErrOverloaded = wire.ErrOverloaded
	// ErrBadAnswer: the peer's answer breaks the protocol. Ask another peer.
	ErrBadAnswer = wire.ErrBadAnswer
)

// Errors of publishing and of requests. Compare with [errors.Is].
var (
	// ErrNotJoined: the topics of that committee are not joined.
	ErrNotJoined = errors.New("committee is not joined")
	// ErrTooLarge: one value does not fit into a message. A payment with many
	// parents' QCs fits without them: receivers fetch those by sync.
	ErrTooLarge = errors.New("too large for one message")
)
