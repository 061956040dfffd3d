package tempo

import (
	"errors"
	"fmt"
)

// Sentinel errors, one for each decision a caller takes. Every error of
// [Chain] wraps exactly one of them (ErrOutbid is an ErrRefused), or the error
// of the caller's context, or it is a mistake in the arguments that no retry mends.
var (
	// ErrUnreachable means that the node gave no answer: it is down, too slow,
	// or refuses more requests for now. Nothing is known about what was asked,
	// a transaction may have been taken all the same. Try again later.
	ErrUnreachable = errors.New("the node did not respond: check that it is running, is not overloaded, and that its URL is correct")

	// ErrBadAnswer means that the node answered something that JSON-RPC or the
	// chain's rules do not allow. Treat it as an outage and look at the node.
	ErrBadAnswer = errors.New("the node's response is invalid: check that the URL points to a Tempo node")

	// ErrUnavailable means that the node works but cannot say: it does not
	// have the block or its state (yet, any more, or since a reorganisation).
	// Take a newer block and ask again.
	ErrUnavailable = errors.New("the node does not have the requested block or state: retry with a newer block")

	// ErrPruned means that the node has thrown away the receipts that would tell. No newer block helps, but a
	// node that keeps them does.
	ErrPruned = errors.New("the node has pruned the required receipts: use a node that runs without --full and --minimal")

	// ErrCheckNonce means that a submitted transaction is already known, was
	// overtaken or is priced below one in its place. Whether it took effect is
	// told only by the lane's nonce and its outcome.
	ErrCheckNonce = errors.New("the node already has this transaction or another one with the same nonce: check the lane's nonce")

	// ErrRefused means that the node refuses a submitted transaction for a
	// reason of its own, which the error names. The same bytes may be taken
	// later, for example when the sponsor has funds again.
	ErrRefused = errors.New("the node refused the transaction")

	// ErrOutbid means that the node refuses a submitted transaction because it
	// offers too little for now: less than the base fee, or than those that fill
	// the node's pool. It is not in the pool. Submit the same bytes again later.
	ErrOutbid = fmt.Errorf("%w because its gas price is too low", ErrRefused)

	// ErrPolicy means that the token would revert a transfer between the two
	// accounts, whatever the amount, and the error holds a [RevertError]; or that
	// the payee refuses it, and the error is [tx76.ErrReceivePolicy] too. In a vault it
	// can also be [tx76.ErrUnbacked] or [tx76.ErrVaultPayee].
	ErrPolicy = errors.New("the token forbids this transfer")

	// ErrFinalityViolated means that the node showed another hash for a block
	// that it had called final. Nothing that was read from it can be relied
	// on: a validator stops signing, and a person has to look.
	ErrFinalityViolated = errors.New("a finalized block was replaced: stop and check the node")
)

// errUnsupported marks a method that the node does not have.
var errUnsupported = errors.New("the node does not support this method")
