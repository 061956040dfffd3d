package node

import (
	"context"
	"errors"
	"os"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
)

// moveDocument is the JSON output of validator export and import.
type moveDocument struct {
	Schema string `json:"schema"`
	Home   string `json:"home"`
	Ticket string `json:"ticket,omitempty"`
	File   string `json:"file,omitempty"`
}

const moveSchema = "allegro.move/v1"

func exportCommand() *cli.Command {
	return &cli.Command{
		Name:  "export",
		Usage: "move a stopped validator out of its home, permanently", ArgsUsage: "TICKET",
		Description: "TICKET comes from allegro validator import on the new host. The file contains the keys, the settings and the\n" +
			"record of votes, encrypted for that host. This home never signs again. The command can be repeated, but only\n" +
			"with the same ticket.",
		Flags: cli.HomeFlags(cli.NewFileFlag()),
		Action: cli.WithHome(func(_ context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
			ticket, err := cli.OneArg(cmd, "TICKET")
			if err != nil {
				return err
			}
			out, err := cli.OutFile(cmd)
			if err != nil {
				return err
			}
			if err := changeValidator(cmd, h, func() error { return h.Export(ticket, out) }); err != nil {
				return err
			}
			return cli.Result(cmd, asJSON, moveDocument{moveSchema, h.Dir(), ticket, out}, "wrote %s: import it on the new host; this home no longer signs", format.Printable(out))
		}),
	}
}

// changeValidator calls change while a validator's home is locked, so that its peer cannot run.
func changeValidator(cmd *cli.Command, h *home.Home, change func() error) error {
	if role := h.Config().Node.Role; role != p2p.RoleValidator {
		return cli.Usagef("home %s belongs to %s, not a validator", h.Dir(), cli.WithArticle(role))
	}
	lock, err := h.Lock(cmd.FullName())
	if err != nil {
		return cli.HomeError(err)
	}
	return errors.Join(cli.HomeError(change()), lock.Free())
}

func importCommand() *cli.Command {
	return &cli.Command{
		Name:  "import",
		Usage: "move a validator into a new home", ArgsUsage: "[FILE]",
		Description: "Without FILE, prepares an empty directory and prints its ticket for allegro validator export. With the file\n" +
			"that the export has written, completes the move. Only this directory can import the file, and only once. An\n" +
			"interrupted import can be repeated.",
		Flags:  cli.HomeFlags(),
		Action: cli.WithOutput(importValidator),
	}
}

func importValidator(_ context.Context, cmd *cli.Command, asJSON bool) (err error) {
	doc := moveDocument{Schema: moveSchema}
	if doc.File, err = cli.OptionalArg(cmd, "FILE"); err != nil {
		return err
	}
	if doc.Home, err = cli.HomeDir(cmd); err != nil {
		return err
	}
	if doc.File == "" {
		if doc.Ticket, err = home.PrepareImport(doc.Home); err != nil {
			return cli.HomeError(err)
		}
		cli.Note(cmd, "stop the validator on the old host, and export it to this ticket; keep this directory, which alone can import it")
		return cli.Result(cmd, asJSON, doc, "%s", doc.Ticket)
	}
	f, err := os.Open(doc.File)
	if err != nil {
		return cli.Usage(err)
	}
	defer f.Close()
	if err := home.Import(doc.Home, f, cmd.FullName()); err != nil {
		return cli.HomeError(err)
	}
	cli.Note(cmd, "adapt p2p.listen, p2p.announce and chain.rpc to this host, then start it: allegro validator run")
	return cli.Result(cmd, asJSON, doc, "imported the validator into %s", format.Printable(doc.Home))
}
