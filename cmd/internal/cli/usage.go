package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	urfave "github.com/urfave/cli/v3"
)

// requireSubcommand is the action of a command that only groups others.
func requireSubcommand(_ context.Context, cmd *Command) error {
	hint := fmt.Sprintf("%s --help lists the commands", cmd.FullName())
	name := cmd.Args().First()
	if name == "" {
		return WithHint(Usagef("%s requires a command", cmd.Name), hint)
	}
	var names []string
	for _, c := range cmd.VisibleCommands() {
		names = append(names, c.Names()...)
	}
	return WithHint(Usagef("%s has no command %q", cmd.Name, name), didYouMean(strict.Nearest(name, names), hint))
}

// usageError handles invalid flags. It replaces the library's handler, which would print the whole help page.
func usageError(ctx context.Context, cmd *Command, err error, _ bool) error {
	hint := fmt.Sprintf("%s --help lists the flags", cmd.FullName())
	if given, unknown := strings.CutPrefix(err.Error(), "flag provided but not defined: -"); unknown {
		if name := cmd.Args().First(); name != "" && len(cmd.VisibleCommands()) > 0 {
			return requireSubcommand(ctx, cmd) // the flag belongs to a mistyped subcommand
		}
		hint = didYouMean(closestFlag(cmd, strings.TrimLeft(given, "-")), hint)
	}
	if strings.Contains(err.Error(), ": time: ") { // time.ParseDuration gives no example
		hint = "write a duration like 30s, 10m, 24h or 7d; " + hint
	}
	return WithHint(Usage(err), hint)
}

// closestFlag returns the flag that the user probably meant, or "" if none is similar. For --version it returns the
// command.
func closestFlag(cmd *Command, given string) string {
	if cmd.Root() == cmd && (given == "version" || given == "v") {
		return "allegro version"
	}
	var names []string
	for _, f := range cmd.VisibleFlags() {
		names = append(names, f.Names()[0])
	}
	near := strict.Nearest(given, names)
	if near == "" {
		return ""
	}
	return "--" + near
}

// didYouMean prefixes a hint with a guess, if there is one.
func didYouMean(guess, hint string) string {
	if guess == "" {
		return hint
	}
	return fmt.Sprintf("did you mean %s? %s", guess, hint)
}

// fixHelpError converts the library's error for help on an unknown command to a usage error. It is the only error that
// the library creates with an exit code.
func fixHelpError(err error) error {
	var library urfave.ExitCoder
	if !errors.As(err, &library) {
		return err
	}
	text := strings.Replace(library.Error(), "No help topic for", "allegro help: there is no command", 1)
	return WithHint(Usagef("%s", text), "allegro --help lists the commands")
}
