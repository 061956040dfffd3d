package wallet

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// AccountCommand returns the command group account.
func AccountCommand() *cli.Command {
	use := func() cli.Flag {
		return &cli.BoolFlag{Name: "use", Usage: "make it the peer's account: a client pays from it, a validator pays gas from it"}
	}
	return &cli.Command{
		Name:  "account",
		Usage: "create, list, import and export a peer's accounts",
		Description: "A home's accounts are go-ethereum keystore v3 files in keystore/, all with the same password. A client uses one\n" +
			"of them. If client.all_accounts is true in config.toml, it uses all of them, and new ones without a restart.\n" +
			"Exit code 3 means that the password is wrong.",
		Commands: []*cli.Command{
			{
				Name:  "new",
				Usage: "create an account",
				Flags: cli.HomeFlags(
					&cli.IntFlag{Name: "count", Value: 1, Usage: "`NUMBER` of accounts to create; each is printed separately"},
					use(), cli.AccountPasswordFlag(), cli.LightKDFFlag(),
				),
				Action: cli.WithOutput(newAccount),
			},
			{
				Name:   "show",
				Usage:  "list the accounts and mark those that the peer uses",
				Flags:  cli.HomeFlags(),
				Action: cli.WithHome(showAccounts),
			},
			{
				Name:      "import",
				Usage:     "import accounts from files",
				ArgsUsage: "FILE…",
				Description: "FILE contains either the private key as 64 hex digits, with or without 0x, or a keystore v3 document, which has\n" +
					"its own password. Only its owner may have read access to it.",
				Flags: cli.HomeFlags(
					&cli.StringFlag{Name: "keystore-password-file", Usage: "`FILE` with the password of the imported keystore v3 file (default: a prompt)"},
					use(), cli.AccountPasswordFlag(), cli.LightKDFFlag(),
				),
				Action: cli.WithOutput(importAccount),
			},
			{
				Name:      "export",
				Usage:     "export an account as a keystore v3 file for other wallets",
				ArgsUsage: "ADDRESS",
				Description: "The file stays encrypted with the password of the home's accounts, which is checked before the file is\n" +
					"written. The private key is never shown.",
				Flags:  cli.HomeFlags(cli.NewFileFlag(), cli.AccountPasswordFlag()),
				Action: cli.WithOutput(exportAccount),
			},
			accountResumeCommand(),
		},
	}
}

// accountsDocument is the JSON output of account show.
type accountsDocument struct {
	Schema   string            `json:"schema"`
	Accounts []netfile.Address `json:"accounts"` // ascending
	InUse    *netfile.Address  `json:"in_use"`   // null if none is configured; may be missing from Accounts
}

// exportedDocument is the JSON output of account export.
type exportedDocument struct {
	Schema  string          `json:"schema"`
	Address netfile.Address `json:"address"`
	File    string          `json:"file"`
}

func newAccount(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	count := cmd.Int("count")
	if count < 1 || count > client.MaxAccounts {
		return cli.Usagef("--count must be between 1 and %d", client.MaxAccounts)
	}
	return addAccounts(ctx, cmd, asJSON, "created", count, func(int) (*ecdsa.PrivateKey, error) { return crypto.GenerateKey() })
}

func importAccount(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	paths := cmd.Args().Slice()
	if len(paths) == 0 {
		return cli.Usagef("%s requires FILE, got 0 arguments", cmd.FullName())
	}
	return addAccounts(ctx, cmd, asJSON, "imported", len(paths), func(i int) (*ecdsa.PrivateKey, error) {
		return readAccount(ctx, cmd, paths[i])
	})
}

// addAccounts stores the accounts whose keys the callback returns. If one cannot be stored, it reports the earlier ones
// and stops.
func addAccounts(ctx context.Context, cmd *cli.Command, asJSON bool, verb string, count int, key func(int) (*ecdsa.PrivateKey, error)) error {
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return err
	}
	switch setting, _ := h.Config().AccountSetting(); {
	case cmd.Bool("use") && setting == "":
		return cli.Usagef("a peer with role %s uses no account: leave out --use", h.Config().Node.Role)
	case cmd.Bool("use") && count > 1:
		return cli.Usagef("--use requires a single account")
	}
	keys := make([]*ecdsa.PrivateKey, count)
	for i := range keys {
		if keys[i], err = key(i); err != nil {
			return cli.HomeError(err)
		}
	}
	password, err := cli.AccountPassword(ctx, cmd, h, true)
	if err != nil {
		return err
	}
	keyring := h.Keyring(password)
	var added []netfile.Address
	var stopped error
	for i := 0; i < count && stopped == nil; i++ {
		var address common.Address
		if address, stopped = keyring.Add(keys[i], cmd.Bool("light-kdf")); stopped == nil {
			added, stopped = append(added, netfile.Address(address)), ctx.Err()
		}
	}
	if len(added) == 0 {
		return cli.HomeError(stopped)
	}
	inUse, err := useAccounts(ctx, cmd, h, added)
	for i := 0; i < len(added) && err == nil; i++ {
		err = cli.Result(cmd, asJSON, api.Account{Schema: api.AccountSchema, Address: added[i], InUse: inUse}, "%s account %s", verb, added[i])
	}
	return cmp.Or(err, cli.HomeError(stopped))
}

// useAccounts makes the peer use added accounts, as far as --use and the configuration ask for that.
func useAccounts(ctx context.Context, cmd *cli.Command, h *home.Home, added []netfile.Address) (inUse bool, err error) {
	setting, _ := h.Config().AccountSetting()
	all := h.Config().UsesAllAccounts()
	if all || cmd.Bool("use") && h.Config().Node.Role == p2p.RoleClient {
		if err := activateAccounts(ctx, h, added, cmd.Bool("use")); err != nil {
			cli.Note(cmd, "restart the peer to make it use the account: %v", err)
		}
	}
	switch {
	case cmd.Bool("use"):
		if _, err := h.Set(setting, added[0].String()); err != nil {
			return false, cli.HomeError(fmt.Errorf("account %s was added, but the configuration could not be changed to use it: %w", added[0], err))
		}
		cli.NoteIfNotInEffect(cmd, h, setting)
	case all || setting == "":
	case len(added) > 1 && h.Config().Node.Role == p2p.RoleClient:
		cli.Note(cmd, "to make the peer use them, run allegro config set%s client.all_accounts true", cli.HomeArg(h.Dir()))
	default:
		cli.Note(cmd, "to make the peer use it, run allegro config set%s %s %s", cli.HomeArg(h.Dir()), setting, added[0])
	}
	return all || cmd.Bool("use"), nil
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
			cli.Note(cmd, "%s is %s, which is not in this home: import it, or configure another account", setting, used)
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
		cli.Note(cmd, "this home has no account: create one with allegro account new --use%s", cli.HomeArg(h.Dir()))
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
	cli.Note(cmd, "%s is encrypted with the password of this home's accounts: anyone who has both can spend from the account", out)
	return cli.Result(cmd, asJSON, exportedDocument{"allegro.account_export/v1", address, out}, "exported account %s to %s", address, format.Printable(out))
}
