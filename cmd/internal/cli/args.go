package cli

import (
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/internal/format"
)

// noArgs returns a usage error if the command has arguments.
func noArgs(cmd *Command) error {
	if cmd.Args().Present() {
		return Usagef("%s takes no arguments, got %q", cmd.FullName(), cmd.Args().First())
	}
	return nil
}

// Args returns a command's arguments. It requires exactly one for each name.
func Args(cmd *Command, names ...string) ([]string, error) {
	if n := cmd.Args().Len(); n != len(names) {
		return nil, Usagef("%s requires %s, got %s", cmd.FullName(), strings.Join(names, " "), format.Plural(n, "argument"))
	}
	return cmd.Args().Slice(), nil
}

// OneArg returns a command's only argument.
func OneArg(cmd *Command, name string) (string, error) {
	args, err := Args(cmd, name)
	if err != nil {
		return "", err
	}
	return args[0], nil
}

// OptionalArg returns a command's argument, or "" if there is none. It refuses more than one.
func OptionalArg(cmd *Command, name string) (string, error) {
	if n := cmd.Args().Len(); n > 1 {
		return "", Usagef("%s takes at most one %s, got %d arguments", cmd.FullName(), name, n)
	}
	return cmd.Args().First(), nil
}

// Timeout returns the value of --timeout, which must be positive.
func Timeout(cmd *Command) (time.Duration, error) {
	timeout := cmd.Duration("timeout")
	if timeout <= 0 {
		return 0, Usagef("--timeout %s is not positive", timeout)
	}
	return timeout, nil
}
