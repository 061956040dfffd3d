package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/internal/api"
)

// proposingError is an error whose text proposes commands for the home that it is about.
type rewrittenError struct {
	error
	text string
}

func (e *rewrittenError) Error() string { return e.text }

func (e *rewrittenError) Unwrap() error { return e.error }

// AddHomeToError completes the commands that the error of a command proposes, see [AddCommandHome].
func AddHomeToError(cmd *Command, err error) error {
	if err == nil {
		return nil
	}
	if text := AddCommandHome(cmd, err.Error()); text != err.Error() {
		err = &rewrittenError{err, text}
	}
	if h := new(hintError); errors.As(err, &h) {
		err = WithHint(err, AddCommandHome(cmd, h.hint))
	}
	return err
}

// AddCommandHome completes the commands that a text of a command proposes. Who wrote "allegro key new"
// did not know how the home is typed, and without it the command would work on another one.
func AddCommandHome(cmd *Command, text string) string {
	if !hasHome(cmd) {
		return text
	}
	dir, err := HomeDir(cmd)
	if err != nil {
		return text // which is about that
	}
	return AddHomeFlag(cmd.Root(), text, HomeArg(dir), cmd.FullName())
}

// hasHome reports whether a command works on a home.
func hasHome(cmd *Command) bool {
	return slices.ContainsFunc(cmd.Flags, func(f Flag) bool { return slices.Contains(f.Names(), "home") })
}

// AddHomeFlag puts a --home flag behind each command of a text that takes one and has none, but for
// the one that the text is about, and for those in brackets, which say what runs.
func AddHomeFlag(root *Command, text, flag, except string) string {
	const program = "allegro "
	parts := strings.Split(text, program)
	for i, part := range parts {
		if i == 0 || strings.Contains(part, "--home") || strings.HasSuffix(parts[i-1], "(") {
			continue
		}
		cmd, end := root, 0
		for at := 0; at < len(part); at = end + 1 {
			word := part[at:]
			if stop := strings.IndexFunc(word, func(c rune) bool { return c < 'a' || c > 'z' }); stop >= 0 {
				word = word[:stop]
			}
			named := cmd.Command(word)
			if named == nil {
				break
			}
			cmd, end = named, at+len(word)
		}
		if hasHome(cmd) && program+part[:end] != except {
			parts[i] = part[:end] + flag + part[end:]
		}
	}
	return strings.Join(parts, program)
}

// Problems are a running peer's conditions, the worst first, and what it still waits for. The commands that they
// propose are for its home.
func Problems(cmd *Command, self *api.Self) []string {
	all := slices.Concat(self.Running.Problems, self.Running.Ready.Waiting)
	for i, text := range all {
		all[i] = AddHomeFlag(cmd.Root(), text, HomeArg(self.Home), "")
	}
	return all
}
