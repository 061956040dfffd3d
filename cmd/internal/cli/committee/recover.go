package committee

import (
	"context"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/draft"
	"github.com/allegro-p2p/allegro/internal/home"
)

func recoverCommand() *cli.Command {
	return &cli.Command{
		Name:  "recover",
		Usage: "replace a committee that has permanently lost its quorum",
		Description: "Writes this home's network file with one more committee: a copy of the newest, changed by the flags. It starts\n" +
			"after the network's max_life, when all earlier payments have settled or expired. Every peer must install the\n" +
			"file, and keeps its data. A peer refuses the file if it reaches a quorum of the old committee.\n\n" +
			"A vault cannot be recovered: its accounts leave with allegro vault exit.",
		Flags: slices.Concat(memberFlags(), cli.HomeFlags(approverFlag(), cli.NewFileFlag(),
			&cli.DurationFlag{Name: "length", Usage: "`DURATION` of the new epoch", Value: 365 * 24 * time.Hour})),
		DisableSliceFlagSeparator: true, // a file name may contain a comma
		Action:                    cli.WithHome(recoverCommittee),
	}
}

func recoverCommittee(_ context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
	out, err := cli.OutFile(cmd)
	if err != nil {
		return err
	}
	network, err := h.Network()
	if err != nil {
		return cli.Usage(err)
	}
	next, err := draft.ForProposal(network, nil)
	if err != nil {
		return err
	}
	if err := applyFlags(cmd, next); err != nil {
		return err
	}
	if network, err = network.Recover(next.Committee, cmd.Duration("length"), time.Now()); err != nil {
		return cli.Usage(err)
	}
	data, err := network.Encode()
	if err != nil {
		return err
	}
	doc, err := describeFile(network, out)
	if err != nil {
		return err
	}
	if err := cli.WriteNew(out, data); err != nil {
		return err
	}
	cli.Note(cmd, "restart all peers with this file as their network.toml, and confirm its digest to their owners: %s", doc.Digest)
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, doc)
	}
	return doc.print(cmd.Root().Writer)
}
