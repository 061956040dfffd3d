package cli

import (
	"context"
	"errors"
	"fmt"
)

// Exit codes, held by tests. Scripts rely on them.
const (
	ExitOK             = 0
	ExitInternal       = 1
	ExitUsage          = 2 // bad flags, configuration or input
	ExitVerify         = 3 // a QC, signature or committee did not verify
	ExitDeadline       = 4 // no quorum in time; demo: a block came first
	ExitRejected       = 5 // validators refused
	ExitUnreachable    = 6 // no peer or API answered
	ExitConflict       = 7 // equivocation seen
	ExitOutcomeUnknown = 8 // something was signed, made or stored, and what became of it is not known, or not written
	ExitInUse          = 9 // the home in which a peer was to run has one
	ExitInterrupted    = 130
)

// exitError carries the exit code that a command's error ends in.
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

// ErrReported is an error that a command which this one ran has told of itself.
var ErrReported = errors.New("")
