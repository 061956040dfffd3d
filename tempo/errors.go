package tempo

import (
	"errors"
	"fmt"
)

// Sentinel errors, one for each way in which a caller should react. Every error of [Chain] wraps exactly one of them
// (ErrOutbid also wraps ErrRefused), wraps the error of the caller's context, or reports an invalid argument that no
// retry can fix.
var (
	// ErrUnreachable means that the node did not respond: it is down, too slow, or rate limiting. The result of the
	// request is unknown, so a submitted transaction may have been accepted. Retry later.
	ErrUnreachable = errors.New("the node did not respond: check that it is running, is not overloaded, and that its URL is correct")

	// ErrBadAnswer means that the node's response violates JSON-RPC or the chain's rules. Treat it as an outage and
	// check the node.
	ErrBadAnswer = errors.New("the node's response is invalid: check that the URL points to a Tempo node")

	// ErrUnavailable means that the node works but does not have the requested block or state: not yet, no longer, or
	// because of a reorganisation. Retry with a newer block.
	ErrUnavailable = errors.New("the node does not have the requested block or state: retry with a newer block")

	// ErrPruned means that the node has pruned the required receipts. A newer block does not help; a node that keeps
	// receipts does.
	ErrPruned = errors.New("the node has pruned the required receipts: use a node that runs without --full and --minimal")

	// ErrSearchRequired means that a lane's last transaction is neither cached nor stored. Only
	// [Chain.AccountsWithoutSearch] returns it.
	ErrSearchRequired = errors.New("the account's last transaction must be searched for in the chain's logs")

	// ErrCheckNonce means that a submitted transaction is already known, has a used nonce, or is priced below a pending
	// transaction with the same nonce. Only the lane's nonce and its outcome show whether it took effect.
	ErrCheckNonce = errors.New("the node already has this transaction or another one with the same nonce: check the lane's nonce")

	// ErrRefused means that the node rejected a submitted transaction for the reason in the error's text. It may accept
	// the same bytes later, for example when the sponsor has funds again.
	ErrRefused = errors.New("the node refused the transaction")

	// ErrOutbid means that the node rejected a submitted transaction because its gas price is below the base fee, or
	// below the prices in the node's full pool. The transaction is not in the pool. Submit the same bytes again later.
	ErrOutbid = fmt.Errorf("%w because its gas price is too low", ErrRefused)

	// ErrPolicy means that a transfer between two accounts is forbidden, whatever the amount. If the token would revert
	// it, the error also wraps a [RevertError]. If the payee refuses it, the error also matches
	// [tx76.ErrReceivePolicy]. In a vault it can also match [tx76.ErrUnbacked] or [tx76.ErrVaultPayee].
	ErrPolicy = errors.New("the token forbids this transfer")

	// ErrFinalityViolated means that the node returned a different hash for a block that it had reported as final.
	// Nothing read from the node can be trusted: a validator stops signing, and an operator must investigate.
	ErrFinalityViolated = errors.New("a finalized block was replaced: stop and check the node")
)

var errUnsupported = errors.New("the node does not support this method")
