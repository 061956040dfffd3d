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

// maxUnwritten limits the output that is kept after a failed write, in bytes.
const maxUnwritten = 64 << 10

// stdout wraps standard output and keeps the text that could not be written, so that it can be included in the error.
// That text may identify a payment that was signed or an account that was created, and a user who misses it would
// repeat the command.
type stdout struct {
	*os.File

	mu        sync.Mutex
	secret    bool  // set by KeepOutputOutOfErrors
	failed    error // the first write error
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

// annotate adds a failed write, and the text that was lost, to a command's error.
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

// unwrittenError reports a result that could not be written to standard output.
type unwrittenError struct {
	err    error
	result string
	secret bool // omit the result
}

func (e *unwrittenError) Error() string {
	if e.secret {
		return fmt.Sprintf("the command ran, but its result could not be written: %v; it may contain a secret and is not repeated here", e.err)
	}
	return fmt.Sprintf("the command ran, but its result could not be written: %v; the missing output is:\n%s", e.err, e.result)
}

func (e *unwrittenError) Unwrap() error { return e.err }

// KeepOutputOutOfErrors stops a command's unwritten output from being copied into its error, which may end up in logs.
// It is for output that is sensitive and can be read again, such as a configuration with a chain node's access token.
func KeepOutputOutOfErrors(cmd *Command) {
	if r, ok := cmd.Root().Writer.(*stdout); ok {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.secret = true
	}
}

// RawStdout returns the file behind the command's writer, so that a child process can detect a terminal.
func RawStdout(w io.Writer) io.Writer {
	if r, ok := w.(*stdout); ok {
		return r.File
	}
	return w
}

// Terminal returns the file descriptor of w, and whether it is a terminal.
func Terminal(w io.Writer) (fd int, ok bool) {
	file, ok := w.(interface{ Fd() uintptr })
	if !ok {
		return 0, false
	}
	return int(file.Fd()), term.IsTerminal(int(file.Fd()))
}
