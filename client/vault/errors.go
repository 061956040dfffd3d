package vault

import (
	"errors"
	"fmt"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Errors that are returned before anything is sent. Test for them with [errors.Is]. Failures of a transaction wrap the
// errors of [tempo.Chain.Transact].
var (
	// ErrInvalid means that the arguments do not fit the network or the account.
	ErrInvalid = errors.New("invalid argument")
	// ErrWouldFail means that the operation would revert or lose money.
	ErrWouldFail = errors.New("the operation would fail")
	// ErrNotOwner means that an account tried to exit for another account that is not a contract.
	ErrNotOwner = errors.New("only the owner can exit")
	// ErrNoExit means that no exit is pending, for example because it was already completed.
	ErrNoExit = errors.New("no exit is pending")
	// ErrBadRequest means that a [Request] does not verify.
	ErrBadRequest = errors.New("the request does not verify")
	// ErrRequestStale means that a [Request] was already used or allows too little gas. Its owner can prepare a new one.
	ErrRequestStale = errors.New("the request can no longer be executed")
	// ErrRequestExpired means that a [Request] has expired. Its owner can prepare a new one.
	ErrRequestExpired = errors.New("the request has expired")
)

// kindError has its own message and matches one of the package's errors.
type kindError struct{ kind, err error }

func (e *kindError) Error() string   { return e.err.Error() }
func (e *kindError) Unwrap() []error { return []error{e.kind, e.err} }

func errorf(kind error, format string, args ...any) error {
	return &kindError{kind, fmt.Errorf(format, args...)}
}

// FeeError means that the account's balance outside the vault does not cover a transaction's maximum fee.
type FeeError struct {
	Account, Token common.Address
	Balance, Fee   uint256.Int
}

// Error implements error.
func (e *FeeError) Error() string {
	return fmt.Sprintf("account %s has %s outside the vault, but the fee can be up to %s", e.Account, formatFee(&e.Balance), formatFee(&e.Fee))
}

// BudgetError means that a transaction's maximum fee exceeds the remaining [Budget].
type BudgetError struct{ Fee, Remaining uint256.Int }

// Error implements error.
func (e *BudgetError) Error() string {
	return fmt.Sprintf("the fee can be up to %s, but only %s is left under the fee cap", formatFee(&e.Fee), formatFee(&e.Remaining))
}

// WrongChainError means that the node serves another chain than the network's.
type WrongChainError struct{ Node, Network uint64 }

// Error implements error.
func (e *WrongChainError) Error() string {
	return fmt.Sprintf("the node is on chain %d, but the network is on chain %d", e.Node, e.Network)
}

// TooEarlyError means that an exit is pending and its delay has not passed.
type TooEarlyError struct {
	ExitTime uint64 // chain time from which the exit can be completed
}

// Error implements error.
func (e *TooEarlyError) Error() string {
	return "the exit can be completed from " + formatTime(e.ExitTime)
}

// UnreadError means that a transaction was executed, but reading its effect or waiting for its finality failed.
type UnreadError struct {
	TxHash common.Hash
	Err    error
}

// Error implements error.
func (e *UnreadError) Error() string {
	return fmt.Sprintf("transaction %s was executed, but its result could not be read: %v", e.TxHash, e.Err)
}

// Unwrap returns the node's error.
func (e *UnreadError) Unwrap() error { return e.Err }

func formatTime(seconds uint64) string {
	return time.Unix(int64(seconds), 0).UTC().Format(time.RFC3339)
}
