package wallet

import (
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
)

func getQCCommand() *cli.Command {
	return &cli.Command{
		Name: "get", Usage: "fetch a payment's QC file", ArgsUsage: "TXID",
		Description: "The file is a self-contained proof: allegro qc verify checks it without contacting the network.",
		Flags: cli.HomeFlags(
			&cli.StringFlag{Name: "out", Usage: "output `FILE` (default: standard output)"},
		),
		Action: cli.WithSession(getQC),
	}
}

// qcGetDocument is the JSON output of qc get --out.
type qcGetDocument struct {
	Schema string `json:"schema"`
	TxID   string `json:"tx_id"`
	File   string `json:"file"`
}

// getQC prints the QC file itself in both output formats, unless --out is set.
func getQC(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	id, err := cli.OneArg(cmd, "TXID")
	if err != nil {
		return err
	}
	var file fastpay.QCFile
	if err := s.Get(ctx, api.RouteQC, id, nil, &file); err != nil {
		return err
	}
	out := cmd.String("out")
	if out == "" {
		return cli.WriteJSON(cmd.Root().Writer, file)
	}
	if err := cli.SaveJSON(cmd, file); err != nil {
		return err
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, qcGetDocument{"allegro.qc_get/v1", file.TxID, out})
	}
	fmt.Fprintf(cmd.Root().ErrWriter, "QC of payment %s written to %s\n", file.TxID, out)
	return nil
}
