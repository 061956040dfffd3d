package committee

import (
	"context"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// Values of --kind.
const (
	kindP2P       = "p2p"
	kindValidator = "validator"
)

// Operations on a key, as the output names them.
const (
	keyCreated  = "created"
	keyExported = "exported"
	keyImported = "imported"
)

const sharedVoteKeyWarning = "use a vote key in only one process: two processes can cast conflicting votes, and proof of that " +
	"costs the validator its seat; stop the old process before you start the new one"

const sharedTransportKeyWarning = "two peers with the same transport key receive each other's connections: run only one of them"

// keyNotes holds the note to print after each operation, by kind of key.
var keyNotes = map[string]map[string]string{
	keyCreated: {
		kindP2P:       "the peer id has changed: update this peer's address wherever it is configured",
		kindValidator: "the key cannot vote until a committee includes it: see allegro committee propose",
	},
	keyExported: {kindP2P: sharedTransportKeyWarning, kindValidator: sharedVoteKeyWarning},
	keyImported: {kindP2P: sharedTransportKeyWarning, kindValidator: sharedVoteKeyWarning},
}

// KeyCommand returns the command group key. It manages the transport key and the vote key; accounts have their own
// group.
func KeyCommand() *cli.Command {
	kind := func() cli.Flag {
		return &cli.StringFlag{Name: "kind", Usage: "`KIND` of key: p2p (the transport key, which determines the peer id) or validator (the vote key)"}
	}
	return &cli.Command{
		Name:  "key",
		Usage: "create, show, export, import and rotate a peer's transport key and vote key",
		Commands: []*cli.Command{
			{
				Name:   "show",
				Usage:  "print the peer id, the public vote key and the paths of the key files",
				Flags:  cli.HomeFlags(),
				Action: cli.WithHome(showKeys),
			},
			{
				Name:  "new",
				Usage: "generate a missing key",
				Description: "An existing key is never overwritten: move it away first. A new transport key changes the peer id, so other peers\n" +
					"need the new address. A new vote key cannot vote until a committee that includes it becomes active.",
				Flags:  cli.HomeFlags(kind()),
				Action: cli.WithOutput(newKey),
			},
			{
				Name:   "export",
				Usage:  "copy a private key to a new file that only its owner can read",
				Flags:  cli.HomeFlags(kind(), cli.NewFileFlag()),
				Action: cli.WithOutput(exportKey),
			},
			{
				Name:      "import",
				Usage:     "import a private key from a file",
				ArgsUsage: "FILE",
				Description: "FILE has the format that key export writes: Ed25519 in PEM (PKCS #8, as OpenSSL writes it) for a vote key, and\n" +
					"libp2p's format for a transport key. Only its owner may have read access to it.",
				Flags:  cli.HomeFlags(kind()),
				Action: cli.WithOutput(importKey),
			},
			rotateKeyCommand(),
		},
	}
}

// keysDocument is the JSON output of key show. It contains no secrets.
type keysDocument struct {
	Schema        string       `json:"schema"`
	PeerID        string       `json:"peer_id"`
	PeerKeyFile   string       `json:"peer_key_file"`
	ValidatorKey  *netfile.Key `json:"validator_key"`      // null unless the peer is a validator
	ValidatorFile *string      `json:"validator_key_file"` // null unless the peer is a validator
}

// keyDocument is the JSON output of key new, export and import. It contains no secrets.
type keyDocument struct {
	Schema string `json:"schema"`
	Kind   string `json:"kind"`
	Public string `json:"public"` // peer id, or public vote key
	File   string `json:"file"`   // path of the private key
}

func showKeys(_ context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
	identity, err := h.Identity()
	if err != nil {
		return cli.HomeError(err)
	}
	d := keysDocument{Schema: "allegro.keys/v1", PeerID: identity.PeerID().String(), PeerKeyFile: h.IdentityPath()}
	rows := []format.Row{{"peer id", d.PeerID}, {"file", d.PeerKeyFile}}
	if h.Config().Node.Role == p2p.RoleValidator {
		if d.ValidatorKey, err = cli.VotePublicKey(h); err != nil {
			return err
		}
		path := h.VoteKeyPath()
		d.ValidatorFile = &path
		rows = append(rows, format.Row{"vote key", d.ValidatorKey.String()}, format.Row{"file", path})
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, d)
	}
	return format.PrintRows(cmd.Root().Writer, fmt.Sprintf("keys of %s %s", h.Config().Node.Role, format.Printable(h.Config().Node.Name)), rows)
}

func newKey(_ context.Context, cmd *cli.Command, asJSON bool) error {
	return changeKey(cmd, asJSON, keyCreated, func(h *home.Home, kind string) error {
		if kind == kindValidator {
			return h.NewVoteKey()
		}
		_, err := h.NewIdentity()
		return err
	})
}

func importKey(_ context.Context, cmd *cli.Command, asJSON bool) error {
	path, err := cli.OneArg(cmd, "FILE")
	if err != nil {
		return err
	}
	return changeKey(cmd, asJSON, keyImported, func(h *home.Home, kind string) error {
		if kind == kindValidator {
			return h.ImportVoteKey(path)
		}
		_, err := h.ImportIdentity(path)
		return err
	})
}

// changeKey locks the home, so that its peer cannot be running, calls change and prints the resulting key.
func changeKey(cmd *cli.Command, asJSON bool, verb string, change func(h *home.Home, kind string) error) (err error) {
	h, kind, err := openForKey(cmd)
	if err != nil {
		return err
	}
	// Without the lock, a peer that starts now could load either key.
	lock, err := h.Lock(cmd.FullName())
	if err != nil {
		return cli.HomeError(err)
	}
	defer func() { err = errors.Join(err, lock.Free()) }()
	if err := change(h, kind); err != nil {
		return cli.HomeError(err)
	}
	d, err := newKeyDocument(h, kind)
	if err != nil {
		return err
	}
	return d.print(cmd, asJSON, verb)
}

func exportKey(_ context.Context, cmd *cli.Command, asJSON bool) error {
	out, err := cli.OutFile(cmd)
	if err != nil {
		return err
	}
	h, kind, err := openForKey(cmd)
	if err != nil {
		return err
	}
	d, err := newKeyDocument(h, kind) // also checks that the key is valid
	if err != nil {
		return err
	}
	data, err := home.ReadPrivate(d.File)
	if err != nil {
		return cli.HomeError(err)
	}
	if err := cli.WriteNew(out, data); err != nil {
		return err
	}
	d.File = out
	return d.print(cmd, asJSON, keyExported)
}

// openForKey opens the command's home and returns it with the validated value of --kind.
func openForKey(cmd *cli.Command) (*home.Home, string, error) {
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return nil, "", err
	}
	kind, role := cmd.String("kind"), h.Config().Node.Role
	if kind != kindP2P && kind != kindValidator {
		kinds := "--kind " + kindP2P
		if role == p2p.RoleValidator {
			kinds += " or --kind " + kindValidator
		}
		return nil, "", cli.Usagef("%s requires a kind of key, got %q: add %s", cmd.FullName(), kind, kinds)
	}
	if kind == kindValidator {
		return h, kind, requireVoteKey(h)
	}
	return h, kind, nil
}

// requireVoteKey returns an error unless the home is a validator's.
func requireVoteKey(h *home.Home) error {
	if role := h.Config().Node.Role; role != p2p.RoleValidator {
		return cli.Usagef("home %s belongs to %s: only a validator has a vote key", h.Dir(), cli.WithArticle(role))
	}
	return nil
}

// newKeyDocument describes the home's key of the given kind.
func newKeyDocument(h *home.Home, kind string) (*keyDocument, error) {
	d := &keyDocument{Schema: "allegro.key/v1", Kind: kind}
	if kind == kindValidator {
		public, err := cli.VotePublicKey(h)
		if err != nil {
			return nil, err
		}
		d.Public, d.File = public.String(), h.VoteKeyPath()
		return d, nil
	}
	identity, err := h.Identity()
	if err != nil {
		return nil, cli.HomeError(err)
	}
	d.Public, d.File = identity.PeerID().String(), h.IdentityPath()
	return d, nil
}

// print prints the result of an operation, and its note on standard error.
func (d *keyDocument) print(cmd *cli.Command, asJSON bool, verb string) error {
	cli.Note(cmd, "%s", keyNotes[verb][d.Kind])
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, d)
	}
	label := map[string]string{kindP2P: "peer id", kindValidator: "vote key"}[d.Kind]
	return format.PrintRows(cmd.Root().Writer, fmt.Sprintf("%s the %s key", verb, d.Kind), []format.Row{{label, d.Public}, {"file", d.File}})
}
