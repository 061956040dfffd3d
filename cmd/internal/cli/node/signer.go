package node

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/validator/signer"
)

// signerDocument is the JSON output of the signer commands.
type signerDocument struct {
	Schema  string      `json:"schema"`
	Key     netfile.Key `json:"validator_key"`
	Address string      `json:"address,omitempty"`
}

const signerSchema = "allegro.signer/v1"

// SignerCommand returns the command group signer.
func SignerCommand() *cli.Command {
	dir := func() cli.Flag {
		return &cli.StringFlag{Name: "dir", Usage: "`DIR` with the signer's key and record", Value: "signer"}
	}
	return &cli.Command{
		Name:  "signer",
		Usage: "keep a validator's vote key in another process or on another host",
		Commands: []*cli.Command{{
			Name:   "init",
			Usage:  "create a signer's directory with a vote key",
			Flags:  []cli.Flag{dir(), &cli.StringFlag{Name: "key", Usage: "take the vote key from `FILE` instead of generating one"}, cli.OutputFlag()},
			Action: cli.WithOutput(initSigner),
		}, {
			Name:  "run",
			Usage: "sign for one validator",
			Description: "Prints the signer's address, and runs until interrupted. The signer stores every vote before it signs, and\n" +
				"refuses one that conflicts with an earlier vote. Never copy or restore its directory.",
			Flags: []cli.Flag{
				dir(), cli.OutputFlag(),
				&cli.StringFlag{Name: "listen", Usage: "listen on `HOST:PORT`", Value: "127.0.0.1:7201"},
				&cli.StringFlag{Name: "validator", Usage: "`PEER_ID` of the only validator that may connect; allegro id prints it"},
			},
			Action: cli.WithOutput(runSigner),
		}, {
			Name:  "use",
			Usage: "make a stopped validator use a running signer", ArgsUsage: "MULTIADDR",
			Description: "Deletes the vote key from the validator's home, and stores the signer's address in its place. If the validator\n" +
				"has a seat, the signer must have the same key. For a new key, use allegro key rotate --signer.",
			Flags:  cli.HomeFlags(),
			Action: cli.WithHome(useSigner),
		}},
	}
}

func initSigner(_ context.Context, cmd *cli.Command, asJSON bool) error {
	key, err := home.CreateSigner(cmd.String("dir"), cmd.String("key"), signer.Init)
	if err != nil {
		return cli.HomeError(err)
	}
	return cli.Result(cmd, asJSON, signerDocument{Schema: signerSchema, Key: key.Public}, "created a signer in %s\n  vote key  %s", format.Printable(cmd.String("dir")), key.Public)
}

func runSigner(ctx context.Context, cmd *cli.Command, asJSON bool) (err error) {
	allowed, err := p2p.ParsePeerID(cmd.String("validator"))
	if err != nil {
		return cli.Usagef("--validator: %w", err)
	}
	cli.SetupLog(home.DefaultConfig(p2p.RoleValidator).Log, cmd.Root().ErrWriter)
	defer serveSignals(ctx, cmd.Root().ErrWriter)()
	dir, err := home.OpenSigner(cmd.String("dir"), cmd.FullName())
	if err != nil {
		return cli.HomeError(err)
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	guard, err := signer.NewGuard(dir.Key, dir.Store, time.Now)
	if err != nil {
		return cli.HomeError(err)
	}
	identity, err := p2p.IdentityOf(dir.Key)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", cmd.String("listen"))
	if err != nil {
		return cli.Fail(cli.ExitInternal, "--listen: %w", err)
	}
	at, family := listener.Addr().(*net.TCPAddr), "ip6"
	if at.IP.To4() != nil {
		family = "ip4"
	}
	if at.IP.IsUnspecified() {
		cli.Note(cmd, "replace /%s/%s with the address at which the validator reaches this host", family, at.IP)
	}
	doc := signerDocument{signerSchema, netfile.Key(dir.Key.Public().(ed25519.PublicKey)), fmt.Sprintf("/%s/%s/tcp/%d/p2p/%s", family, at.IP, at.Port, identity.PeerID())}
	if err := cli.Result(cmd, asJSON, doc, "%s", doc.Address); err != nil {
		return errors.Join(err, listener.Close())
	}
	if err := signer.Serve(ctx, listener, guard, allowed); err != nil {
		return cli.WithCode(cli.ExitInternal, err)
	}
	return nil
}

func useSigner(ctx context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
	address, err := cli.OneArg(cmd, "MULTIADDR")
	if err != nil {
		return err
	}
	key, err := home.SignerKey(address)
	if err != nil {
		return cli.Usage(err)
	}
	err = changeValidator(cmd, h, func() error {
		client, _, err := cli.DialSigner(ctx, h, address) // proves that the signer has the key, before this copy is deleted
		if err != nil {
			return err
		}
		client.Close()
		return h.UseSigner(key)
	})
	if err != nil {
		return err
	}
	return cli.Result(cmd, asJSON, signerDocument{signerSchema, key.Public, key.Signer}, "this validator votes through the signer\n  vote key  %s", key.Public)
}
