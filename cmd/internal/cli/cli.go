// Package cli holds what the commands of allegro share: flags, output, exit codes and the connection to a home's peer.
// The commands themselves are in its subpackages, and package main assembles them into one tree.
package cli

import (
	"context"
	"errors"
	"os"
	"reflect"
	"strings"

	urfave "github.com/urfave/cli/v3"
)

// Aliases for the command-line library, whose package has the same name as this one.
type (
	Command         = urfave.Command
	ActionFunc      = urfave.ActionFunc
	Flag            = urfave.Flag
	BoolFlag        = urfave.BoolFlag
	IntFlag         = urfave.IntFlag
	StringFlag      = urfave.StringFlag
	StringSliceFlag = urfave.StringSliceFlag
	Uint64Flag      = urfave.Uint64Flag
)

// EnvVars makes a flag read its default from environment variables.
var EnvVars = urfave.EnvVars

// Execute runs one command line, whose first word is the program's name.
func Execute(ctx context.Context, app *Command, args []string) error {
	file, ok := app.Writer.(*os.File)
	if !ok {
		return FinalError(ctx, args, app.Run(ctx, args))
	}
	out := &stdout{File: file}
	app.Writer = out
	return FinalError(ctx, args, out.annotate(app.Run(ctx, args)))
}

// Prepare installs the handlers and settings that all commands share, and returns app.
func Prepare(app *Command) *Command {
	app.Writer = os.Stdout
	app.EnableShellCompletion, app.ConfigureShellCompletionCommand = true, showCompletion
	app.ExitErrHandler = func(context.Context, *Command, error) {} // the library must not call os.Exit
	setDefaults(app)
	return app
}

func setDefaults(cmd *Command) {
	if cmd.OnUsageError == nil {
		cmd.OnUsageError = usageError
	}
	for _, sub := range cmd.Commands {
		setDefaults(sub)
	}
	action := cmd.Action
	if action == nil {
		cmd.Action = requireSubcommand
		return
	}
	// Subcommands inherit flags only from a command that merely groups them. Flag has no setter for Local.
	for _, flag := range cmd.Flags {
		reflect.ValueOf(flag).Elem().FieldByName("Local").SetBool(true)
	}
	if cmd.ArgsUsage != "" {
		cmd.HideHelpCommand = true // an argument may be the word "help"
		return
	}
	cmd.Action = func(ctx context.Context, cmd *Command) error {
		if err := noArgs(cmd); err != nil {
			return err
		}
		return action(ctx, cmd)
	}
}

// FinalError converts a command's error to the form in which it is reported. An interrupt gets [ExitInterrupted]
// wherever it happened, and the error is marked as JSON if args request JSON output.
func FinalError(ctx context.Context, args []string, err error) error {
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = WithCode(ExitInterrupted, &interruptedError{err})
	}
	return jsonIfRequested(fixHelpError(err), args)
}

// interruptedError is the error of an interrupted command.
type interruptedError struct{ err error }

// Error returns "interrupted", followed by the lines of the cause that are not about the cancellation.
func (e *interruptedError) Error() string {
	lines := []string{"interrupted"}
	for line := range strings.Lines(e.err.Error()) {
		if line = strings.TrimSpace(line); !strings.Contains(line, context.Canceled.Error()) {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n")
}

func (e *interruptedError) Unwrap() error { return e.err }

// UnixOnly is a Before hook that refuses a command and its subcommands on Windows.
func UnixOnly(ctx context.Context, cmd *Command) (context.Context, error) {
	return ctx, NeedsUnix(cmd.FullName())
}
