package main

import (
	"errors"
	"slices"
	"strings"

	"github.com/urfave/cli/v3"
)

// proposingError is an error whose text proposes commands for the home that it is about.
type proposingError struct {
	error
	text string
}

func (e *proposingError) Error() string { return e.text }
func (e *proposingError) Unwrap() error { return e.error }

// proposing completes the commands that the error of a command proposes, see [inItsHome].
func proposing(cmd *cli.Command, err error) error {
	if err == nil {
		return nil
	}
	if text := inItsHome(cmd, err.Error()); text != err.Error() {
		err = &proposingError{err, text}
	}
	if h := new(hintError); errors.As(err, &h) {
		err = withHint(err, inItsHome(cmd, h.hint))
	}
	return err
}

// inItsHome completes the commands that a text of a command proposes. Who wrote "allegro key new"
// did not know how the home is typed, and without it the command would work on another one.
func inItsHome(cmd *cli.Command, text string) string {
	if !hasHome(cmd) {
		return text
	}
	dir, err := homeDir(cmd)
	if err != nil {
		return text // which is about that
	}
	return withHome(cmd.Root(), text, inHome(dir), cmd.FullName())
}

// hasHome reports whether a command works on a home.
func hasHome(cmd *cli.Command) bool {
	return slices.ContainsFunc(cmd.Flags, func(f cli.Flag) bool { return slices.Contains(f.Names(), "home") })
}

// withHome puts a --home flag behind each command of a text that takes one and has none, but for
// the one that the text is about, and for those in brackets, which say what runs.
func withHome(root *cli.Command, text, flag, about string) string {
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
		if hasHome(cmd) && program+part[:end] != about {
			parts[i] = part[:end] + flag + part[end:]
		}
	}
	return strings.Join(parts, program)
}
