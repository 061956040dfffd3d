package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/format"
)

// Values of --output.
const (
	OutputText = "text"
	OutputJSON = "json"
)

// OutputFlag returns the flag --output, which [WithOutput] reads.
func OutputFlag() Flag {
	return &StringFlag{
		Name:    "output",
		Aliases: []string{"o"},
		Usage:   "output `FORMAT`: text or json",
		Value:   OutputText,
	}
}

// WithOutput adapts run to the action of a command that has [OutputFlag]. run writes its result to cmd.Root().Writer:
// exactly one JSON value if asJSON is set. In that case [PrintError] prints the error as JSON too.
func WithOutput(run func(ctx context.Context, cmd *Command, asJSON bool) error) ActionFunc {
	return func(ctx context.Context, cmd *Command) error {
		switch format := cmd.String("output"); format {
		case OutputText:
			return AddHomeToError(cmd, run(ctx, cmd, false))
		case OutputJSON:
			if err := AddHomeToError(cmd, run(ctx, cmd, true)); err != nil {
				return &jsonError{err}
			}
			return nil
		default:
			return Usagef("output format %q is unknown: use text or json", format)
		}
	}
}

// jsonError marks an error to be printed as JSON.
type jsonError struct{ err error }

func (e *jsonError) Error() string { return e.err.Error() }

func (e *jsonError) Unwrap() error { return e.err }

// hintError attaches advice to an error. The advice is printed on a line of its own.
type hintError struct {
	err  error
	hint string
}

func (e *hintError) Error() string { return e.err.Error() }

func (e *hintError) Unwrap() error { return e.err }

// WithHint attaches advice to an error, unless hint is empty.
func WithHint(err error, hint string) error {
	if hint == "" {
		return err
	}
	return &hintError{err, hint}
}

// requestsJSON reports whether a command line asks for JSON output. It scans the raw arguments, because the error may
// have prevented the flags from being parsed.
func requestsJSON(args []string) bool {
	for i, arg := range args {
		switch arg {
		case "--":
			return false
		case "-o=json", "--output=json":
			return true
		case "-o", "--output":
			if i+1 < len(args) && args[i+1] == OutputJSON {
				return true
			}
		}
	}
	return false
}

// jsonIfRequested marks err to be printed as JSON if the command line asks for JSON output.
func jsonIfRequested(err error, args []string) error {
	if j := new(jsonError); err == nil || errors.As(err, &j) || !requestsJSON(args) {
		return err
	}
	return &jsonError{err}
}

// ErrorDocument is the JSON form of a command's error.
type ErrorDocument struct {
	Error ErrorBody `json:"error"`
}

// ErrorBody is the content of an [ErrorDocument].
type ErrorBody struct {
	Code    string `json:"code"` // see ErrorName
	Message string `json:"message"`
	Hint    string `json:"hint,omitempty"`
}

// PrintError prints a command's error and its hint, as text or as JSON. Continuation lines of the text are indented, so
// that they cannot be mistaken for separate messages.
func PrintError(w io.Writer, err error) {
	if errors.Is(err, ErrReported) {
		return
	}
	var hint string
	if h := new(hintError); errors.As(err, &h) {
		hint = h.hint
	}
	if j := new(jsonError); errors.As(err, &j) {
		// A failure to write to standard error cannot be reported anywhere.
		_ = WriteJSON(w, ErrorDocument{ErrorBody{ErrorName(err), err.Error(), hint}})
		return
	}
	for i, line := range strings.Split(strings.TrimSpace(err.Error()), "\n") {
		if i == 0 {
			fmt.Fprintln(w, "allegro:", format.Printable(line))
		} else {
			fmt.Fprintln(w, " ", format.Printable(strings.TrimRight(line, " \r")))
		}
	}
	if hint != "" {
		fmt.Fprintln(w, "  hint:", format.Printable(hint))
	}
}

// ErrorName returns the machine-readable name of an error: the protocol's reject code in lower case if it has one, and
// otherwise a name for its exit code.
func ErrorName(err error) string {
	var code fastpay.Code
	if errors.As(err, &code) {
		return strings.ToLower(string(code))
	}
	if errors.Is(err, context.Canceled) {
		return "interrupted"
	}
	switch ExitCode(err) {
	case ExitUsage:
		return "usage"
	case ExitVerify:
		return "verification_failed"
	case ExitDeadline:
		return "deadline"
	case ExitRejected:
		return "rejected"
	case ExitUnreachable:
		return "unreachable"
	case ExitConflict:
		return "conflict"
	case ExitOutcomeUnknown:
		return "untold"
	case ExitInUse:
		return "in_use"
	default:
		return "internal"
	}
}

// Result prints a command's result: doc if asJSON is set, and otherwise the formatted text and a newline.
func Result(cmd *Command, asJSON bool, doc any, text string, args ...any) error {
	if asJSON {
		return WriteJSON(cmd.Root().Writer, doc)
	}
	_, err := fmt.Fprintf(cmd.Root().Writer, text+"\n", args...)
	return err
}

// WriteJSON writes one indented JSON value.
func WriteJSON(w io.Writer, document any) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(document)
}
