package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/shell"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// InitCommand returns allegro init.
func InitCommand() *cli.Command {
	return &cli.Command{
		Name:  "init",
		Usage: "create the home directory of a new peer: configuration, keys and account",
		Description: "DIR must be empty or missing. A validator gets a vote key and a sponsor account, which pays the gas for\n" +
			"its transactions. A client gets an account to pay with. All other settings have defaults, which are\n" +
			"documented in DIR/config.toml.",
		Flags: []cli.Flag{
			cli.HomeFlag(),
			&cli.StringFlag{Name: "role", Usage: "the peer's `ROLE`: validator, client or aggregator"},
			&cli.StringFlag{Name: "name", Usage: "display `NAME` of the peer", DefaultText: "the role"},
			&cli.StringFlag{Name: "network", Usage: "copy the network `FILE` into the home"},
			&cli.StringFlag{Name: "chain", Usage: "`URL` of the peer's chain node; do not pass a secret here, since it would show in the process list"},
			&cli.StringSliceFlag{Name: "listen", Usage: "listen on this `MULTIADDR`; can be repeated"},
			&cli.BoolFlag{Name: "browser", Usage: "accept connections from browsers on the listen ports"},
			&cli.StringSliceFlag{Name: "peer", Usage: "stay connected to this `MULTIADDR`, which ends in /p2p/ID; can be repeated"},
			&cli.StringFlag{Name: "http", Usage: "serve an aggregator's page and HTTP API on `HOST:PORT`"},
			&cli.StringFlag{Name: "metrics", Usage: "serve metrics on `HOST:PORT`", DefaultText: "a free port of 127.0.0.1"},
			cli.PasswordFileFlag("encrypt the account with the password in `FILE`, which is not copied; the default is a random password"),
			cli.LightKDFFlag(),
			cli.OutputFlag(),
		},
		Action: cli.WithOutput(initHome),
	}
}

func initHome(_ context.Context, cmd *cli.Command, asJSON bool) error {
	// Validate all input before creating anything.
	config, err := initConfig(cmd)
	if err != nil {
		return err
	}
	var network *netfile.File
	if path := cmd.String("network"); path != "" {
		if network, err = netfile.Load(path); err != nil {
			return cli.Usagef("--network: %w", err)
		}
	}
	var password string
	if path := cmd.String("password-file"); path != "" {
		if password, err = home.ReadPassword(path); err != nil {
			return cli.HomeError(err)
		}
	}
	dir, err := cli.HomeDir(cmd)
	if err != nil {
		return err
	}
	h, err := home.Create(dir, config)
	if err != nil {
		return cli.HomeError(err)
	}
	if err := h.Provision(network, password, cli.KDF(cmd)); err != nil {
		return errors.Join(cli.HomeError(err), h.Discard())
	}
	d, err := h.Describe(cli.BuildVersion())
	if err != nil {
		return errors.Join(cli.HomeError(err), h.Discard())
	}
	if asJSON {
		if d.Account != nil {
			cli.Note(cmd, "%s", passwordNote(h))
		}
		return cli.WriteJSON(cmd.Root().Writer, d)
	}
	return printNewHome(cmd.Root().Writer, h, d, network)
}

// initConfig builds the config from the flags.
func initConfig(cmd *cli.Command) (home.Config, error) {
	role := p2p.Role(cmd.String("role"))
	switch role {
	case p2p.RoleValidator, p2p.RoleClient, p2p.RoleAggregator:
	case "":
		return home.Config{}, cli.Usagef("init requires a role: add --role validator, client or aggregator")
	default:
		return home.Config{}, cli.Usagef("--role %q is unknown: use validator, client or aggregator", string(role))
	}
	c := home.DefaultConfig(role)
	if cmd.IsSet("name") {
		c.Node.Name = cmd.String("name")
	}
	if cmd.IsSet("chain") {
		c.Chain.RPC = cmd.String("chain")
	}
	if cmd.IsSet("listen") {
		c.P2P.Listen = cmd.StringSlice("listen")
	}
	c.P2P.Browser = cmd.Bool("browser")
	if cmd.IsSet("peer") {
		c.P2P.Peers = cmd.StringSlice("peer")
	}
	if cmd.IsSet("http") {
		if role != p2p.RoleAggregator {
			return home.Config{}, cli.Usagef("%s has no page: omit --http", cli.WithArticle(role))
		}
		c.Aggregator.Listen = cmd.String("http")
	}
	if cmd.IsSet("metrics") {
		c.Metrics.Listen = cmd.String("metrics")
	}
	if path := cmd.String("password-file"); path != "" {
		if role == p2p.RoleAggregator {
			return home.Config{}, cli.Usagef("an aggregator has no account, so it needs no password: omit --password-file")
		}
		absolute, err := filepath.Abs(path)
		if err != nil {
			return home.Config{}, cli.Usagef("--password-file: %w", err)
		}
		c.Keystore.PasswordFile = absolute
	}
	if err := c.Validate(); err != nil {
		return home.Config{}, cli.Usage(err)
	}
	return c, nil
}

// passwordNote explains where the account's password is stored and what depends on it.
func passwordNote(h *home.Home) string {
	if filepath.Dir(h.PasswordPath()) == filepath.Dir(h.IdentityPath()) {
		return fmt.Sprintf("the account's password is random and stored in %s: anyone who can read this home can spend from the account, "+
			"and losing that file loses the account", h.PasswordPath())
	}
	return fmt.Sprintf("the account is encrypted with the password in %s: anyone who can read that file and this home can spend from the account, "+
		"and losing the password loses the account", h.PasswordPath())
}

func printNewHome(w io.Writer, h *home.Home, d *api.Self, network *netfile.File) error {
	rows := []format.Row{{"home", d.Home}, {"peer id", d.PeerID}}
	if d.ValidatorKey != nil {
		rows = append(rows, format.Row{"vote key", d.ValidatorKey.String()})
	}
	if d.Account != nil {
		what := "account"
		if d.Role == p2p.RoleValidator {
			what = "sponsor"
		}
		rows = append(rows, format.Row{what, d.Account.String()})
	}
	if network != nil {
		rows = append(rows, format.Row{"network", network.String()})
	}
	subject := fmt.Sprintf("%s %s", d.Role, d.Name)
	if d.Name == string(d.Role) {
		subject = cli.WithArticle(d.Role)
	}
	if err := format.PrintRows(w, "created the home of "+subject, rows); err != nil {
		return err
	}
	if d.Account != nil {
		fmt.Fprintln(w, passwordNote(h))
	}
	if network == nil {
		fmt.Fprintf(w, "first  copy the network file to %s\n", shell.Word(h.NetworkPath()))
	}
	_, err := fmt.Fprintf(w, "next   allegro %s run%s\n", d.Role, cli.HomeArg(d.Home))
	return err
}
