// Command allegro is every role of the Allegro payment network in one binary.
// Each file here is one command: it turns flags into the configuration of a
// package and calls its Run; no decision of the protocol is made here.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"reflect"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"

	"github.com/urfave/cli/v3"
)

// Exit codes, held by tests. Scripts rely on them.
const (
	exitOK          = 0
	exitInternal    = 1
	exitUsage       = 2 // bad flags, configuration or input
	exitVerify      = 3 // a QC, signature or committee did not verify
	exitDeadline    = 4 // no quorum in time; demo: a block came first
	exitRejected    = 5 // validators refused
	exitUnreachable = 6 // no peer or API answered
	exitConflict    = 7 // equivocation seen
	exitUntold      = 8 // something was signed, made or stored, and what became of it is not known, or not written
	exitInUse       = 9 // the home in which a peer was to run has one
	exitInterrupted = 130
)

// exitError carries the exit code that a command's error ends in.
type exitError struct {
	code int
	err  error
}

func (e *exitError) Error() string { return e.err.Error() }
func (e *exitError) Unwrap() error { return e.err }

// withCode returns err with the exit code that it causes.
func withCode(code int, err error) error { return &exitError{code, err} }

// fail formats an error that causes the given exit code.
func fail(code int, format string, args ...any) error {
	return withCode(code, fmt.Errorf(format, args...))
}

// usage marks err as a fault in the flags, the configuration or the input.
func usage(err error) error { return withCode(exitUsage, err) }

// usagef formats an error about the flags, the configuration or the input.
func usagef(format string, args ...any) error { return fail(exitUsage, format, args...) }

// hasCode reports whether err already carries an exit code.
func hasCode(err error) bool { return errors.As(err, new(*exitError)) }

// exitCode returns the exit code for a command's error. An error without a code is a usage error.
func exitCode(err error) int {
	exit, ok := errors.AsType[*exitError](err)
	switch {
	case err == nil:
		return exitOK
	case ok:
		return exit.code
	case errors.Is(err, context.Canceled):
		return exitInterrupted
	}
	return exitUsage
}

// collectAt is how far the heap grows, in percent of what is in use, before it is collected.
// A busy peer makes much that it needs for a moment: with Go's own 100 it would spend a tenth
// of its time on that.
const collectAt = 400

// atOnce is how much Go code runs at a time for each processor. Go looks whether a message has
// come or the disk is done once nothing else is left to do: with more than one, that is sooner
// while the peer is busy, and the system shares the processors out.
const atOnce = 2

func main() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(collectAt)
	}
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(atOnce * runtime.GOMAXPROCS(0))
	}
	ctx, cancel := interruptible()
	err := execute(ctx, newApp(), os.Args)
	cancel()
	if err != nil {
		printError(os.Stderr, err)
	}
	os.Exit(exitCode(err))
}

// interruptible returns a context that ends with the first signal to stop, of which the
// end of the terminal is one: a demo leaves no process behind. The second one finds no handler and ends the process at once.
func interruptible() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	go func() {
		<-signals
		signal.Stop(signals)
		cancel()
	}()
	return ctx, cancel
}

// execute runs one command line, whose first word is the program's name.
func execute(ctx context.Context, app *cli.Command, args []string) error {
	file, ok := app.Writer.(*os.File)
	if !ok {
		return ended(ctx, args, app.Run(ctx, args))
	}
	out := &results{File: file}
	app.Writer = out
	return ended(ctx, args, out.explain(app.Run(ctx, args)))
}

// prepare installs the handlers and settings that all commands share, and returns app.
func prepare(app *cli.Command) *cli.Command {
	app.Writer = os.Stdout
	app.EnableShellCompletion, app.ConfigureShellCompletionCommand = true, showCompletion
	app.ExitErrHandler = func(context.Context, *cli.Command, error) {} // the library must not call os.Exit
	setDefaults(app)
	return app
}

func setDefaults(cmd *cli.Command) {
	if cmd.OnUsageError == nil {
		cmd.OnUsageError = usageError
	}
	if cmd.ArgsUsage != "" {
		cmd.HideHelpCommand = true // an argument may be the word "help"
	}
	if cmd.Action == nil {
		cmd.Action = needsCommand
	} else {
		// Subcommands inherit flags only from a command that merely groups them. Flag has no setter for Local.
		for _, flag := range cmd.Flags {
			reflect.ValueOf(flag).Elem().FieldByName("Local").SetBool(true)
		}
	}
	for _, sub := range cmd.Commands {
		setDefaults(sub)
	}
}

// ended is the error of a command line as it is told: an interrupt is one, wherever it
// met the command, and JSON is JSON.
func ended(ctx context.Context, args []string, err error) error {
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = withCode(exitInterrupted, &interruptedError{err})
	}
	return asAsked(noHelpFor(err), args)
}

// interruptedError is what an interrupted command ended in.
type interruptedError struct{ err error }

// Error says so, and what went wrong beside it.
func (e *interruptedError) Error() string {
	said := []string{"interrupted"}
	for line := range strings.Lines(e.err.Error()) {
		if line = strings.TrimSpace(line); !strings.Contains(line, context.Canceled.Error()) {
			said = append(said, line)
		}
	}
	return strings.Join(said, "\n")
}

func (e *interruptedError) Unwrap() error { return e.err }

// unixOnly refuses a command and those below it on Windows.
func unixOnly(ctx context.Context, cmd *cli.Command) (context.Context, error) {
	return ctx, needsUnix(cmd.FullName())
}

// newApp builds the command tree.
func newApp() *cli.Command {
	return prepare(&cli.Command{
		Name:  "allegro",
		Usage: "pay on Tempo and be sure of it in milliseconds",
		Description: "Clients, validators and aggregators are peers of one network. Each has a home, a directory that allegro\n" +
			"init makes, and runs in it until it is stopped. A command with --home asks the peer that runs there, or\n" +
			"starts it for the moment, unless it is a validator. Every command explains itself with --help, and so does\n" +
			"allegro man.",
		Commands: []*cli.Command{
			demoCommand(),
			testnetCommand(),
			devchainCommand(),
			initCommand(),
			validatorCommand(),
			clientCommand(),
			aggregatorCommand(),
			payCommand(),
			requestCommand(),
			ordersCommand(),
			invoicesCommand(),
			balanceCommand(),
			txCommand(),
			whyCommand(),
			qcCommand(),
			vaultCommand(),
			committeeCommand(),
			idCommand(),
			peersCommand(),
			pubsubCommand(),
			topCommand(),
			metricsCommand(),
			waitCommand(),
			doctorCommand(),
			profileCommand(),
			benchCommand(),
			keyCommand(),
			accountCommand(),
			configCommand(),
			tempoCommand(),
			manCommand(),
			versionCommand(),
		},
	})
}
