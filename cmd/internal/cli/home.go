package cli

import (
	"context"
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
	"github.com/allegro-p2p/allegro/validator/signer"
)

// HomeFlag returns the flag --home, which [OpenHome] and [HomeDir] read.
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

// HomeDir returns the absolute path of the command's home directory.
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

// OpenHome opens the command's home directory and applies overrides from the environment. It does not validate the
// configuration, because the command may be about to repair it. The error carries an exit code.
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

// HomeError attaches an exit code to an error from a home directory. A failure of the system, such as a full disk, is
// an internal error. Anything else is a usage error, because the user can fix it. nil, an interrupt, and an error that
// already has a code are returned unchanged.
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
	if path, owner := home.ForeignOwner(err); path != "" {
		hint = fmt.Sprintf("%s belongs to %s: run this as that user, or change its owner", path, owner)
	}
	return WithHint(Usage(err), hint)
}

// HomeArg returns " --home DIR" for a suggested command line, or "" if dir is the default home. It ignores
// ALLEGRO_HOME, because allegro testnet exec sets that for a single command, and the user's shell does not have it.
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

// LastArg quotes the last argument of a suggested command line. It prefixes "--" if the argument would be parsed as a
// flag.
func LastArg(text string) string {
	if strings.HasPrefix(text, "-") {
		return "-- " + shell.Word(text)
	}
	return shell.Word(text)
}

// Note prints a remark to standard error, and adds --home to the commands that it suggests.
func Note(cmd *Command, text string, args ...any) {
	fmt.Fprintln(cmd.Root().ErrWriter, "note:", format.Printable(AddCommandHome(cmd, fmt.Sprintf(text, args...))))
}

// SettingOf returns the setting for a configuration key. It panics if there is no such key.
func SettingOf(h *home.Home, key string) home.Setting {
	for _, s := range h.Settings() {
		if s.Key == key {
			return s
		}
	}
	panic("config has a key without a setting: " + key)
}

// NoteIfNotInEffect prints a note if a change to a key in config.toml has no effect yet.
func NoteIfNotInEffect(cmd *Command, h *home.Home, key string) {
	if s := SettingOf(h, key); s.Origin != home.OriginDefault && s.Origin != home.OriginFile {
		Note(cmd, "%s is set in the environment and overrides the file", s.Origin)
	}
	if holder, runs, err := h.Holder(); err == nil && runs {
		Note(cmd, "%s is running in this home: restart it to apply the change", holder)
	}
}

// VotePublicKey returns the public half of the home's vote key.
func VotePublicKey(h *home.Home) (*netfile.Key, error) {
	key, err := h.VoteKey()
	if err != nil {
		return nil, HomeError(err)
	}
	return &key.Public, nil
}

// DialSigner returns a client of a signer that has answered the home's validator, and the signer's vault key.
func DialSigner(ctx context.Context, h *home.Home, address string) (*signer.Client, *netfile.Key, error) {
	identity, err := h.Identity()
	if err != nil {
		return nil, nil, HomeError(err)
	}
	client, err := signer.NewClient(address, identity)
	if err != nil {
		return nil, nil, Usage(err)
	}
	vaultKey, err := client.VaultKey(ctx)
	if err != nil {
		return nil, nil, WithHint(WithCode(ExitUnreachable, err), "the signer must be running with --validator "+identity.PeerID().String())
	}
	return client, &vaultKey, nil
}

// WithArticle returns a role with its indefinite article: "a client", "an aggregator".
func WithArticle(role p2p.Role) string {
	if role == p2p.RoleAggregator {
		return "an " + string(role)
	}
	return "a " + string(role)
}

// NotRunningError returns the error for a home whose peer did not respond within timeout.
func NotRunningError(h *home.Home, timeout time.Duration) error {
	return WithHint(Fail(ExitUnreachable, "no peer responded in home %s within %s", h.Dir(), timeout),
		RunHint(h))
}

// RunHint returns the command line that starts the home's peer.
func RunHint(h *home.Home) string {
	return fmt.Sprintf("allegro %s run%s", h.Config().Node.Role, HomeArg(h.Dir()))
}
