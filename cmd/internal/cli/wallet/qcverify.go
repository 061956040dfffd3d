package wallet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/qcfile"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

func verifyQC(_ context.Context, cmd *cli.Command, asJSON bool) error {
	data, name, err := readQCFile(cmd)
	if err != nil {
		return err
	}
	network, err := netfile.Load(cmd.String("network"))
	if errors.Is(err, fs.ErrNotExist) {
		return cli.WithHint(cli.Usage(err), "name the network file with --network")
	}
	if err != nil {
		return cli.Usage(err)
	}
	rules, err := network.Rules()
	if err != nil {
		return cli.Usage(err)
	}
	qc, err := cli.VerifyQC(rules, data, name)
	if err != nil {
		return err
	}
	report := qcfile.Describe(qc, network, rules)
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, report)
	}
	return printReport(cmd.Root().Writer, &report)
}

func printReport(w io.Writer, d *qcfile.Report) error {
	v := &d.View
	amount := v.Amount + " units of a token that the network file does not list"
	if d.Symbol != "" {
		amount = fmt.Sprintf("%s %s (%s units)", d.Tokens, d.Symbol, v.Amount)
	}
	note := v.Note + " (SHA-256 of the payer's text)"
	if common.HexToHash(v.Note) == (common.Hash{}) {
		note = "none"
	}
	expiry := v.ValidBefore
	if d.ValidBeforeTime != "" {
		expiry += " (" + d.ValidBeforeTime + ")"
	}
	deadline := cmp.Or(d.DeadlineTime, d.Deadline)
	if !d.DeadlineComplete {
		deadline += " at the latest"
	}
	var signers []string
	for _, s := range d.Signers {
		signers = append(signers, fmt.Sprintf("%s (%d)", s.Name, s.Weight))
	}
	rows := []format.Row{
		{"payer", common.HexToAddress(v.Payer).Hex()},
		{"payee", common.HexToAddress(v.Payee).Hex()},
		{"amount", amount},
		{"asset", common.HexToAddress(v.Asset).Hex()},
		{"note", note},
		{"valid before", expiry},
		{"deadline", deadline},
		{"signers", strings.Join(signers, ", ")},
		{"weight", fmt.Sprintf("%d of %d, the threshold is %d", v.Weight, v.Total, v.Threshold)},
		{"committee", fmt.Sprintf("epoch %s of network %s, %s", v.Epoch, d.Network, v.CommitteeID)},
	}
	if v.Fee != "" {
		rows = append(rows, format.Row{"fee", v.Fee + " units, paid in addition to the amount"})
	}
	for _, parent := range v.Parents {
		rows = append(rows, format.Row{"depends on", "payment " + parent})
	}
	if err := format.PrintRows(w, "VALID: the quorum certificate of payment "+d.TxID, rows); err != nil {
		return err
	}
	_, err := fmt.Fprintln(w, strings.Join(append(slices.Clone(d.Caveats), d.Worth), "\n"))
	return err
}
