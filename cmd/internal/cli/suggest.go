package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/internal/api"
)

// rewrittenError replaces the text of an error.
type rewrittenError struct {
	error
	text string
}

func (e *rewrittenError) Error() string { return e.text }

func (e *rewrittenError) Unwrap() error { return e.error }

// AddHomeToError applies [AddCommandHome] to an error's text and hint.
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

// AddCommandHome adds the --home of cmd to the commands that text suggests. Libraries suggest commands such as "allegro
// key new" without knowing the home, and without the flag these would act on the default home.
func AddCommandHome(cmd *Command, text string) string {
	if !hasHome(cmd) {
		return text
	}
	dir, err := HomeDir(cmd)
	if err != nil {
		return text // the text is the report of this same failure
	}
	return AddHomeFlag(cmd.Root(), text, HomeArg(dir), cmd.FullName())
}

// hasHome reports whether a command has the flag --home.
func hasHome(cmd *Command) bool {
	return slices.ContainsFunc(cmd.Flags, func(f Flag) bool { return slices.Contains(f.Names(), "home") })
}

// AddHomeFlag inserts flag after each command in text that accepts --home and lacks it. It skips the command named
// except, and commands in parentheses, which describe a running process.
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

// Problems returns a running peer's failing health conditions, worst first, followed by the reasons why it is not
// ready. It adds the peer's home to the commands that they suggest.
func Problems(cmd *Command, self *api.Self) []string {
	all := slices.Concat(self.Running.Problems, self.Running.Ready.Waiting)
	for i, text := range all {
		all[i] = AddHomeFlag(cmd.Root(), text, HomeArg(self.Home), "")
	}
	return all
}
