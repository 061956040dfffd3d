package node

import (
	"context"
	"fmt"
	"os"
	"text/tabwriter"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/daemon"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
)

// ConfigCommand returns allegro config.
func ConfigCommand() *cli.Command {
	return &cli.Command{
		Name:  "config",
		Usage: "show and change the configuration of a peer",
		Description: "Flags override environment variables (such as ALLEGRO_P2P_LISTEN for p2p.listen), which override\n" +
			"config.toml, which overrides the defaults. Lists are comma-separated.",
		Commands: []*cli.Command{
			{
				Name:  "show",
				Usage: "print every key of the peer's role with its value",
				Flags: cli.HomeFlags(
					&cli.BoolFlag{Name: "origin", Usage: "also print the source of each value"},
				),
				Action: cli.WithOutput(showConfig),
			},
			{
				Name:      "get",
				Usage:     "print the value of a key",
				ArgsUsage: "KEY",
				Flags:     cli.HomeFlags(),
				Action:    cli.WithOutput(getConfig),
			},
			{
				Name:      "set",
				Usage:     "change a key in config.toml",
				ArgsUsage: "KEY VALUE",
				Description: "Rejects a VALUE that would make the file invalid, and leaves the rest of the file unchanged. Restart a\n" +
					"running peer to apply the change. Put -- before a VALUE that starts with a dash.\n\n" +
					"Setting delivery.webhook also creates and prints the secret that signs its requests, unless one exists.",
				Flags:  cli.HomeFlags(),
				Action: cli.WithOutput(setConfig),
			},
			{
				Name:  "validate",
				Usage: "check whether the peer can run with this home",
				Description: "Runs the checks that a peer makes at startup: config.toml with overrides from the environment, the keys\n" +
					"and files that it refers to, and network.toml if that exists.",
				Flags:  cli.HomeFlags(),
				Action: cli.WithHome(validateConfig),
			},
		},
	}
}

// configDocument is the JSON output of config show, get and set.
type configDocument struct {
	Schema   string            `json:"schema"`
	File     string            `json:"file"`
	Settings []settingDocument `json:"settings"`
	// WebhookSecret is present only if config set has just created it.
	WebhookSecret string `json:"webhook_secret,omitempty"`
}

type settingDocument struct {
	Key    string `json:"key"`
	Value  string `json:"value"`  // lists are comma-separated; the zero address is empty
	Origin string `json:"origin"` // "default", "config.toml" or the variable that set it
}

// configCheckDocument is the JSON output of config validate. An invalid configuration produces an error instead.
type configCheckDocument struct {
	Schema  string  `json:"schema"`
	File    string  `json:"file"`
	Valid   bool    `json:"valid"`   // always true
	Network *string `json:"network"` // name of the network; null without network.toml
}

func newConfigDocument(h *home.Home, settings ...home.Setting) configDocument {
	d := configDocument{Schema: "allegro.config/v1", File: h.ConfigPath()}
	for _, s := range settings {
		d.Settings = append(d.Settings, settingDocument(s))
	}
	return d
}

func showConfig(_ context.Context, cmd *cli.Command, asJSON bool) error {
	cli.KeepOutputOutOfErrors(cmd)
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return err
	}
	settings := h.Settings()
	for i, s := range settings {
		settings[i] = s.Redacted()
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, newConfigDocument(h, settings...))
	}
	t := tabwriter.NewWriter(cmd.Root().Writer, 0, 0, 2, ' ', 0)
	for _, s := range settings {
		origin := ""
		if cmd.Bool("origin") {
			origin = s.Origin + "\t"
		}
		fmt.Fprintf(t, "%s%s\t%s\n", origin, s.Key, format.Printable(s.Value))
	}
	return t.Flush()
}

func getConfig(_ context.Context, cmd *cli.Command, asJSON bool) error {
	cli.KeepOutputOutOfErrors(cmd)
	args, err := cli.Args(cmd, "KEY")
	if err != nil {
		return err
	}
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return err
	}
	if err := h.Config().CheckUse(args[0]); err != nil {
		return cli.Usage(err)
	}
	s := cli.SettingOf(h, args[0])
	return cli.Result(cmd, asJSON, newConfigDocument(h, s), "%s", format.Printable(s.Value))
}

func setConfig(_ context.Context, cmd *cli.Command, asJSON bool) error {
	cli.KeepOutputOutOfErrors(cmd)
	args, err := cli.Args(cmd, "KEY", "VALUE")
	if err != nil {
		return err
	}
	key, value := args[0], args[1]
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return err
	}
	s, err := h.Set(key, value)
	if err != nil {
		return cli.HomeError(err)
	}
	cli.NoteIfNotInEffect(cmd, h, key)
	doc := newConfigDocument(h, s)
	if key == "delivery.webhook" && s.Value != "" {
		doc.WebhookSecret = makeSecret(cmd, h)
	}
	if key == "api.listen" && s.Value != "" {
		makeTokens(cmd, h)
	}
	if changed, err := home.Open(h.Dir(), os.LookupEnv); err == nil {
		if err := changed.Validate(); err != nil {
			cli.Note(cmd, "the peer cannot run with this configuration yet: %v", err)
		}
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, doc)
	}
	_, err = fmt.Fprintf(cmd.Root().Writer, "%s = %s\n", s.Key, format.Printable(s.Value))
	if err == nil && doc.WebhookSecret != "" {
		_, err = fmt.Fprintf(cmd.Root().Writer, "give the receiver this new secret, which is stored in %s:\n%s\n", h.SecretPath(), doc.WebhookSecret)
	}
	return err
}

// makeSecret creates the webhook secret and returns it, or returns "" if none was created. A write error is only a
// note, because the operator may provide the file before the peer starts.
func makeSecret(cmd *cli.Command, h *home.Home) string {
	secret, err := h.MakeSecret()
	switch {
	case err != nil:
		cli.Note(cmd, "the peer cannot run without a secret, and creating one failed: %v", err)
	case secret == "":
		cli.Note(cmd, "the receiver needs the existing secret in %s", h.SecretPath())
	}
	return secret
}

func validateConfig(_ context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
	network, err := daemon.Check(h)
	if err != nil {
		return cli.HomeError(err)
	}
	d := configCheckDocument{Schema: "allegro.config_check/v1", File: h.ConfigPath(), Valid: true}
	if network != nil {
		d.Network = &network.Name
	} else {
		cli.Note(cmd, "%s is missing, and the peer cannot run without it: copy the network file there", h.NetworkPath())
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, d)
	}
	fmt.Fprintf(cmd.Root().Writer, "%s is valid\n", d.File)
	if d.Network != nil {
		fmt.Fprintf(cmd.Root().Writer, "%s is valid: network %s\n", h.NetworkPath(), format.Printable(*d.Network))
	}
	return nil
}
