package cli

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/shell"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// HomeFlag says which home a command works on; openHome and homeDir read it.
func HomeFlag() Flag {
	return &StringFlag{
		Name:        "home",
		Usage:       "home `DIR` of the peer",
		DefaultText: "allegro/default in the user's data directory",
		Sources:     EnvVars("ALLEGRO_HOME"),
	}
}

// HomeFlags returns flags followed by --home and --output.
func HomeFlags(flags ...Flag) []Flag { return append(flags, HomeFlag(), OutputFlag()) }

// HomeDir is the absolute path of the home that a command works on.
func HomeDir(cmd *Command) (string, error) {
	dir := cmd.String("home")
	if dir == "" {
		var err error
		if dir, err = home.DefaultDir(os.Getenv); err != nil {
			return "", Usage(err)
		}
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", Usagef("home: %w", err)
	}
	return dir, nil
}

// OpenHome opens the home that a command works on, with what the environment sets
// over its config. The config is not validated: a command may repair it. The error
// carries its exit code.
func OpenHome(cmd *Command) (*home.Home, error) {
	dir, err := HomeDir(cmd)
	if err != nil {
		return nil, err
	}
	h, err := home.Open(dir, os.LookupEnv)
	if errors.Is(err, home.ErrNoHome) {
		var hints []string
		if !errors.Is(err, home.ErrTaken) {
			hints = append(hints, "allegro init --role ROLE"+HomeArg(dir)+" creates one; ROLE is validator, client or aggregator")
		}
		if !cmd.IsSet("home") {
			hints = append(hints, "for a peer of a testnet, use allegro testnet exec NAME -- COMMAND")
		}
		return nil, WithHint(Usage(err), strings.Join(hints, "; "))
	}
	return h, HomeError(err)
}

// WithHome is [WithOutput] for an action that works on the home that --home names.
func WithHome(run func(ctx context.Context, cmd *Command, h *home.Home, asJSON bool) error) ActionFunc {
	return WithOutput(func(ctx context.Context, cmd *Command, asJSON bool) error {
		h, err := OpenHome(cmd)
		if err != nil {
			return err
		}
		return run(ctx, cmd, h, asJSON)
	})
}

// HomeError gives an error about a home its exit code: what the machine does is not the
// user's fault, all else can be put right by a flag or in the home. nil and an
// interrupt stay what they are.
func HomeError(err error) error {
	is := func(fault error) bool { return errors.Is(err, fault) }
	switch {
	case err == nil, HasCode(err), errors.Is(err, context.Canceled):
		return err
	case errors.Is(err, home.ErrWrongPassword):
		return WithCode(ExitVerify, err)
	case slices.ContainsFunc(machineFaults, is):
		return WithCode(ExitInternal, err)
	}
	hint := ""
	if path, owner := home.Stranger(err); path != "" {
		hint = fmt.Sprintf("%s belongs to %s: run this as that user, or change its owner", path, owner)
	}
	return WithHint(Usage(err), hint)
}

// HomeArg is the --home flag for a command that is shown to be typed; empty if the
// command finds the home by itself. ALLEGRO_HOME does not count: allegro testnet exec
// sets it for one command, and whoever types the next one does not have it.
func HomeArg(dir string) string {
	unset := func(name string) string {
		if name == "ALLEGRO_HOME" {
			return ""
		}
		return os.Getenv(name)
	}
	if found, err := home.DefaultDir(unset); err == nil && found == dir {
		return ""
	}
	return " --home " + shell.Word(dir)
}

// LastArg writes the last argument of a command that is shown to be typed: one that starts with a
// dash would be read as a flag.
func LastArg(text string) string {
	if strings.HasPrefix(text, "-") {
		return "-- " + shell.Word(text)
	}
	return shell.Word(text)
}

// Note tells people what is no part of a command's result.
func Note(cmd *Command, text string, args ...any) {
	fmt.Fprintln(cmd.Root().ErrWriter, "note:", format.Printable(AddCommandHome(cmd, fmt.Sprintf(text, args...))))
}

// SettingOf is a key of a home's config that exists.
func SettingOf(h *home.Home, key string) home.Setting {
	for _, s := range h.Settings() {
		if s.Key == key {
			return s
		}
	}
	panic("config has a key without a setting: " + key)
}

// NoteIfNotInEffect says why a key that was changed in the file is not in force yet.
func NoteIfNotInEffect(cmd *Command, h *home.Home, key string) {
	if s := SettingOf(h, key); s.Origin != home.OriginDefault && s.Origin != home.OriginFile {
		Note(cmd, "%s is set in the environment and overrides the file", s.Origin)
	}
	if holder, runs, err := h.Holder(); err == nil && runs {
		Note(cmd, "%s is running in this home: restart it to apply the change", holder)
	}
}

// VotePublicKey is the public part of a home's vote key.
func VotePublicKey(h *home.Home) (*netfile.Key, error) {
	key, err := h.VoteKey()
	if err != nil {
		return nil, HomeError(err)
	}
	public := netfile.Key(key.Public().(ed25519.PublicKey))
	return &public, nil
}

// WithArticle is a role in a sentence: "a client", "an aggregator".
func WithArticle(role p2p.Role) string {
	if role == p2p.RoleAggregator {
		return "an " + string(role)
	}
	return "a " + string(role)
}

// NotRunningError is the error about a home in which no peer answers.
func NotRunningError(h *home.Home, timeout time.Duration) error {
	return WithHint(Fail(ExitUnreachable, "no peer responded in home %s within %s", h.Dir(), timeout),
		RunHint(h))
}

// RunHint is the command that runs the peer of a home.
func RunHint(h *home.Home) string {
	return fmt.Sprintf("allegro %s run%s", h.Config().Node.Role, HomeArg(h.Dir()))
}
