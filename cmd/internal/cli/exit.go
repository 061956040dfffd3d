package cli

import (
	"context"
	"errors"
	"fmt"
)

// Exit codes. Scripts depend on these values. [ExitMeanings] describes them for users.
const (
	ExitOK             = 0
	ExitInternal       = 1
	ExitUsage          = 2 // invalid flags, configuration or input
	ExitVerify         = 3 // a QC, signature or committee did not verify
	ExitDeadline       = 4 // no quorum in time; in the demo, a block arrived before the QCs
	ExitRejected       = 5 // the validators refused the payment
	ExitUnreachable    = 6 // no peer or API responded
	ExitConflict       = 7 // a conflicting transaction or signer was detected
	ExitOutcomeUnknown = 8 // the command had an effect, but its result is unknown or could not be printed
	ExitInUse          = 9 // another peer is running in the home
	ExitInterrupted    = 130
)

// exitError attaches an exit code to an error.
type exitError struct {
	code int
	err  error
}

func (e *exitError) Error() string { return e.err.Error() }

func (e *exitError) Unwrap() error { return e.err }

// WithCode returns err with the exit code that it causes.
func WithCode(code int, err error) error { return &exitError{code, err} }

// Fail formats an error that causes the given exit code.
func Fail(code int, format string, args ...any) error {
	return WithCode(code, fmt.Errorf(format, args...))
}

// Usage marks err as a fault in the flags, the configuration or the input.
func Usage(err error) error { return WithCode(ExitUsage, err) }

// Usagef formats an error about the flags, the configuration or the input.
func Usagef(format string, args ...any) error { return Fail(ExitUsage, format, args...) }

// HasCode reports whether err already carries an exit code.
func HasCode(err error) bool { return errors.As(err, new(*exitError)) }

// ExitCode returns the exit code for a command's error. An error without a code is a usage error.
func ExitCode(err error) int {
	exit, ok := errors.AsType[*exitError](err)
	switch {
	case err == nil:
		return ExitOK
	case ok:
		return exit.code
	case errors.Is(err, context.Canceled):
		return ExitInterrupted
	}
	return ExitUsage
}

// ErrReported means that a child process has already printed the error, so [PrintError] prints nothing.
var ErrReported = errors.New("")
