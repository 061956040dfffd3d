package wallet

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/qcfile"
	"github.com/allegro-p2p/allegro/internal/format"
)

func inspectQC(_ context.Context, cmd *cli.Command, asJSON bool) error {
	data, name, err := readQCFile(cmd)
	if err != nil {
		return err
	}
	d, err := qcfile.Inspect(data)
	if err != nil {
		return cli.Usagef("%s %w", name, err)
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, d)
	}
	return printClaims(cmd.Root().Writer, d)
}

func printClaims(w io.Writer, d *qcfile.Claims) error {
	v := &d.View
	rows := []format.Row{
		{"tx id", d.TxID}, {"chain id", v.ChainID}, {"committee", v.CommitteeID}, {"epoch", v.Epoch},
		{"payer", v.Payer}, {"payee", v.Payee}, {"asset", v.Asset}, {"amount", v.Amount + " units"},
		{"seq", v.Seq}, {"parents", strings.Join(v.Parents, " ")}, {"valid before", v.ValidBefore},
		{"restart", v.Restart}, {"note", v.Note},
		{"weight", fmt.Sprintf("%d of %d, threshold %d", v.Weight, v.Total, v.Threshold)},
	}
	if v.Fee != "" {
		rows = append(rows, format.Row{"fee", v.Fee + " units"})
	}
	rows = append(rows, format.Row{"deadline", "valid_before at the latest: the file shows neither earlier payments nor committee changes"})
	for _, s := range v.Signers {
		rows = append(rows, format.Row{fmt.Sprintf("signer %d", s.Index), fmt.Sprintf("%s, weight %d", s.Key, s.Weight)})
	}
	rows = append(rows, format.Row{"QC", fmt.Sprintf("%d bytes", d.Bytes)})
	if d.Fault != "" {
		rows = append(rows, format.Row{"fault", d.Fault})
	}
	return format.PrintRows(w, d.Warning, rows)
}
