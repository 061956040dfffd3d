package committee

import (
	"context"
	"strconv"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/draft"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
)

func exportCommand() *cli.Command {
	return &cli.Command{
		Name:  "export",
		Usage: "write a network file that includes every committee chosen so far",
		Description: "Running peers receive new committees automatically. Use this file to verify QCs without a peer, or to set up\n" +
			"a peer long after the network started. It contains the signatures that link each committee to the next.",
		Flags:  cli.HomeFlags(cli.NewFileFlag()),
		Action: cli.WithHome(exportNetwork),
	}
}

// exportDocument is the JSON output of committee export.
type exportDocument struct {
	Schema string `json:"schema"`
	File   string `json:"file"`
	Digest string `json:"digest"` // the network's digest, which does not change with the committee
	Epoch  string `json:"epoch"`  // of the newest committee
}

func exportNetwork(_ context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
	network, err := h.Network()
	if err != nil {
		return cli.Usage(err)
	}
	data, err := network.Encode()
	if err != nil {
		return cli.Usage(err)
	}
	out, err := cli.OutFile(cmd)
	if err != nil {
		return err
	}
	if err := cli.WriteNew(out, data); err != nil {
		return err
	}
	doc := exportDocument{"allegro.committee_export/v1", out, network.Digest().Hex(), strconv.FormatUint(draft.Newest(network).Epoch, 10)}
	return cli.Result(cmd, asJSON, doc, "wrote %s, with committees up to epoch %s", format.Printable(out), doc.Epoch)
}
