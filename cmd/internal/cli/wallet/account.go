package wallet

import (
	"context"
	"crypto/ecdsa"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// AccountCommand works on the accounts of a home.
func AccountCommand() *cli.Command {
	use := func() cli.Flag {
		return &cli.BoolFlag{Name: "use", Usage: "let the peer use it: a client pays with it, a validator sponsors with it"}
	}
	return &cli.Command{
		Name:  "account",
		Usage: "make, show and move the accounts of a peer",
		Description: "The accounts of a home are files of go-ethereum's keystore v3 in keystore/ and have one password. A client uses\n" +
			"one of them, or all if client.all_accounts is true in config.toml: then it uses a new one at once.\n" +
			"Exit code 3 means that the password does not open a file.",
		Commands: []*cli.Command{
			{
				Name:   "new",
				Usage:  "make an account",
				Flags:  cli.HomeFlags(use(), cli.AccountPasswordFlag(), cli.LightKDFFlag()),
				Action: cli.WithOutput(newAccount),
			},
			{
				Name:   "show",
				Usage:  "list the accounts and which one the peer uses",
				Flags:  cli.HomeFlags(),
				Action: cli.WithHome(showAccounts),
			},
			{
				Name:      "import",
				Usage:     "take the account in a file",
				ArgsUsage: "FILE",
				Description: "FILE has the private key as 64 hex digits, with or without 0x, or is a keystore v3 file, which opens with a\n" +
					"password of its own. Nobody else may be able to read it.",
				Flags: cli.HomeFlags(
					&cli.StringFlag{Name: "keystore-password-file", Usage: "another `FILE` with the password of a keystore v3 file; without: the terminal"},
					use(), cli.AccountPasswordFlag(), cli.LightKDFFlag(),
				),
				Action: cli.WithOutput(importAccount),
			},
			{
				Name:      "export",
				Usage:     "copy an account to a keystore v3 file that other wallets open",
				ArgsUsage: "ADDRESS",
				Description: "The file stays encrypted and opens with the password of this home's accounts, which is checked\n" +
					"before it is written. The private key is never shown.",
				Flags:  cli.HomeFlags(cli.NewFileFlag(), cli.AccountPasswordFlag()),
				Action: cli.WithOutput(exportAccount),
			},
			accountResumeCommand(),
		},
	}
}

// accountDocument describes one account.
type accountDocument struct {
	Schema  string          `json:"schema"`
	Address netfile.Address `json:"address"`
	InUse   bool            `json:"in_use"` // by the peer, once it is started again
}

// accountsDocument lists the accounts of a home.
type accountsDocument struct {
	Schema   string            `json:"schema"`
	Accounts []netfile.Address `json:"accounts"` // ascending
	InUse    *netfile.Address  `json:"in_use"`   // null if none is; it may be missing in the list
}

// exportedDocument says where an account was copied to.
type exportedDocument struct {
	Schema  string          `json:"schema"`
	Address netfile.Address `json:"address"`
	File    string          `json:"file"`
}

// newAccount is the action of account new.
func newAccount(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	return addAccount(ctx, cmd, asJSON, "made", crypto.GenerateKey)
}

// importAccount is the action of account import.
func importAccount(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	path, err := cli.OneArg(cmd, "FILE")
	if err != nil {
		return err
	}
	return addAccount(ctx, cmd, asJSON, "imported", func() (*ecdsa.PrivateKey, error) {
		return readAccount(ctx, cmd, path)
	})
}

// addAccount puts an account into a home and lets the peer use it if --use says so.
func addAccount(ctx context.Context, cmd *cli.Command, asJSON bool, done string, key func() (*ecdsa.PrivateKey, error)) error {
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return err
	}
	setting, _ := h.Config().AccountSetting()
	use := cmd.Bool("use")
	if use && setting == "" {
		return cli.Usagef("a peer with role %s uses no account: leave out --use", h.Config().Node.Role)
	}
	private, err := key()
	if err != nil {
		return cli.HomeError(err)
	}
	password, err := cli.AccountPassword(ctx, cmd, h, true)
	if err != nil {
		return err
	}
	address, err := h.AddAccount(private, password, cmd.Bool("light-kdf"))
	if err != nil {
		return cli.HomeError(err)
	}
	if use {
		if _, err := h.Set(setting, address.Hex()); err != nil {
			return cli.HomeError(fmt.Errorf("account %s is in the home, but the config does not use it: %w", address, err))
		}
		cli.NoteIfNotInEffect(cmd, h, setting)
	} else if h.Config().UsesAllAccounts() {
		use = true
		useNow(ctx, cmd, h, address)
	} else if setting != "" {
		cli.Note(cmd, "the peer does not use it: allegro config set%s %s %s", cli.HomeArg(h.Dir()), setting, address)
	}
	return cli.Result(cmd, asJSON, accountDocument{"allegro.account/v1", netfile.Address(address), use}, "%s account %s", done, address)
}

// readAccount reads the key to import, and asks for the password of a keystore file.
func readAccount(ctx context.Context, cmd *cli.Command, path string) (*ecdsa.PrivateKey, error) {
	const flag = "keystore-password-file"
	encrypted := false
	key, err := home.ReadAccountFile(path, func() (string, error) {
		encrypted = true
		if file := cmd.String(flag); file != "" {
			return home.ReadPassword(file)
		}
		return cli.AskPassword(ctx, cmd, "password of "+path, "--"+flag)
	})
	if err == nil && !encrypted && cmd.IsSet(flag) {
		return nil, cli.Usagef("account file %s is not encrypted: leave out --%s", path, flag)
	}
	return key, err
}

// showAccounts is the action of account show.
func showAccounts(_ context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
	accounts, err := h.Accounts()
	if err != nil {
		return cli.HomeError(err)
	}
	d := accountsDocument{Schema: "allegro.accounts/v1", Accounts: make([]netfile.Address, len(accounts))}
	for i, a := range accounts {
		d.Accounts[i] = netfile.Address(a)
	}
	setting, used := h.Config().AccountSetting()
	if used != nil && *used != (netfile.Address{}) {
		d.InUse = used
		if !slices.Contains(d.Accounts, *used) {
			cli.Note(cmd, "%s is %s, which is not in this home: import it, or let the config name another", setting, used)
		}
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, d)
	}
	switch {
	case len(d.Accounts) > 0:
	case setting == "":
		cli.Note(cmd, "this home has no account, and %s needs none", cli.WithArticle(h.Config().Node.Role))
	default:
		cli.Note(cmd, "this home has no account: allegro account new --use%s makes one", cli.HomeArg(h.Dir()))
	}
	for _, a := range d.Accounts {
		mark := ""
		if d.InUse != nil && *d.InUse == a {
			mark = "  in use (" + setting + ")"
		} else if h.Config().UsesAllAccounts() {
			mark = "  in use (client.all_accounts)"
		}
		if _, err := fmt.Fprintf(cmd.Root().Writer, "%s%s\n", a, mark); err != nil {
			return err
		}
	}
	return nil
}

// exportAccount is the action of account export.
func exportAccount(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	arg, err := cli.OneArg(cmd, "ADDRESS")
	if err != nil {
		return err
	}
	var address netfile.Address
	if err := address.UnmarshalText([]byte(arg)); err != nil {
		return cli.Usage(err)
	}
	out, err := cli.OutFile(cmd)
	if err != nil {
		return err
	}
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return err
	}
	data, err := h.AccountFile(common.Address(address))
	if err != nil {
		return cli.HomeError(err)
	}
	password, err := cli.AccountPassword(ctx, cmd, h, false)
	if err != nil {
		return err
	}
	if _, err := h.AccountKey(common.Address(address), password); err != nil {
		return cli.HomeError(err)
	}
	if err := cli.WriteNew(out, data); err != nil {
		return err
	}
	cli.Note(cmd, "%s opens with the password of this home's accounts: whoever has both can spend from the account", out)
	return cli.Result(cmd, asJSON, exportedDocument{"allegro.account_export/v1", address, out}, "exported account %s to %s", address, format.Printable(out))
}
