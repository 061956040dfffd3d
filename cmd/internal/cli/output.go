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

// Forms of a command's result.
const (
	OutputText = "text"
	OutputJSON = "json"
)

// OutputFlag is the -o flag of a command whose action is made by withOutput.
func OutputFlag() Flag {
	return &StringFlag{
		Name:    "output",
		Aliases: []string{"o"},
		Usage:   "output `FORMAT`: text or json",
		Value:   OutputText,
	}
}

// WithOutput makes the action of a command that has outputFlag. run writes its
// result to cmd.Root().Writer, exactly one document if asJSON is set. Its error
// then becomes JSON too (see printError).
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

// jsonError is an error of a command that was asked for JSON.
type jsonError struct{ err error }

func (e *jsonError) Error() string { return e.err.Error() }

func (e *jsonError) Unwrap() error { return e.err }

// hintError is an error with advice that is no part of the sentence about what
// went wrong.
type hintError struct {
	err  error
	hint string
}

func (e *hintError) Error() string { return e.err.Error() }

func (e *hintError) Unwrap() error { return e.err }

// WithHint adds advice to an error. An empty hint adds none.
func WithHint(err error, hint string) error {
	if hint == "" {
		return err
	}
	return &hintError{err, hint}
}

// wantsJSON reports whether a command line asks for JSON. It is for errors about the
// line itself, of which no command has read the flags.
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

// asAsked makes an error JSON if the command line asked for that.
func jsonIfRequested(err error, args []string) error {
	if j := new(jsonError); err == nil || errors.As(err, &j) || !requestsJSON(args) {
		return err
	}
	return &jsonError{err}
}

// ErrorDocument is what a failed command prints to standard error if it was
// asked for JSON.
type ErrorDocument struct {
	Error ErrorBody `json:"error"`
}

type ErrorBody struct {
	Code    string `json:"code"` // see codeOf
	Message string `json:"message"`
	Hint    string `json:"hint,omitempty"`
}

// PrintError writes the error that a command ended in: its text and a line of
// advice, or one JSON document if the command was asked for that. Lines of the text
// after the first are indented, so that none of them poses as another message.
func PrintError(w io.Writer, err error) {
	if errors.Is(err, ErrReported) {
		return
	}
	var hint string
	if h := new(hintError); errors.As(err, &h) {
		hint = h.hint
	}
	if j := new(jsonError); errors.As(err, &j) {
		// Nothing is left to do about a standard error that is closed.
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

// ErrorName names an error for programs: the protocol's reject code in lower case,
// else the meaning of the exit code.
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

// WriteJSON writes one indented JSON document.
func WriteJSON(w io.Writer, document any) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(document)
}
