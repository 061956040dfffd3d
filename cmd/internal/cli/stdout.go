package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"golang.org/x/term"
)

// maxUntold bounds what is kept of a result that cannot be written.
const maxUnwritten = 64 << 10

// results is standard output. What it does not take is kept: it may name a payment that was
// signed, or an account that was made, and whoever does not learn of that does it again.
type stdout struct {
	*os.File

	mu        sync.Mutex
	secret    bool  // what is written may hold a secret, see noSecretsInErrors
	failed    error // the first
	unwritten strings.Builder
}

// Write implements [io.Writer].
func (r *stdout) Write(p []byte) (int, error) {
	n, err := r.File.Write(p)
	if err == nil {
		return n, nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.failed == nil {
		r.failed = err
	}
	if !r.secret {
		rest := p[n:]
		r.unwritten.Write(rest[:min(len(rest), maxUnwritten-r.unwritten.Len())])
	}
	return n, err
}

// explain adds to a command's error that its result was not written, with that result.
func (r *stdout) annotate(err error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.failed == nil {
		return err
	}
	writeErr := WithCode(ExitOutcomeUnknown, &unwrittenError{r.failed, r.unwritten.String(), r.secret})
	if err == nil || errors.Is(err, r.failed) {
		return writeErr
	}
	return errors.Join(err, writeErr)
}

// untoldError is a result that standard output did not take.
type unwrittenError struct {
	err    error
	result string
	secret bool // the result is left out
}

func (e *unwrittenError) Error() string {
	if e.secret {
		return fmt.Sprintf("the command ran, but its result could not be written: %v; it may contain a secret and is not repeated here", e.err)
	}
	return fmt.Sprintf("the command ran, but its result could not be written: %v; the missing output is:\n%s", e.err, e.result)
}

func (e *unwrittenError) Unwrap() error { return e.err }

// KeepOutputOutOfErrors lets what a command writes to standard output stay out of its error, which ends
// up in logs: a config may hold the access token of a chain node. Who misses it can read it again.
func KeepOutputOutOfErrors(cmd *Command) {
	if r, ok := cmd.Root().Writer.(*stdout); ok {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.secret = true
	}
}

// RawStdout is what a program that this one runs writes to: standard output itself, which it
// may ask whether it is a terminal.
func RawStdout(w io.Writer) io.Writer {
	if r, ok := w.(*stdout); ok {
		return r.File
	}
	return w
}

// Terminal returns the terminal that something is written to.
func Terminal(w io.Writer) (fd int, ok bool) {
	file, ok := w.(interface{ Fd() uintptr })
	if !ok {
		return 0, false
	}
	return int(file.Fd()), term.IsTerminal(int(file.Fd()))
}
