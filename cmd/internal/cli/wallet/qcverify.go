package wallet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/format"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// QCWorth is what the holder of a valid QC may rely on, in one sentence.
const QCWorth = "This QC is conditional until the chain includes the payment: validators of more than two thirds of " +
	"the committee's weight stand for it, but it lapses at its deadline. Until then another transaction of the " +
	"payer can still void it, as can the issuer's freeze of its payer or of the payer of a payment that it depends on."

// qcWorthInVault is the same where the money is in a vault.
const qcWorthInVault = "The payer cannot take this money back: it is in a vault, and validators of more than two thirds of the " +
	"committee's weight have certified the payment. It lapses if no block has it by its deadline: allegro vault settle " +
	"FILE puts it there without anybody's help. The issuer can void it by freezing its payer or the payer of a payment that it depends on."

// verifyQC is the action of qc verify.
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
	document := describeQC(qc, network, rules)
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, document)
	}
	return document.print(cmd.Root().Writer)
}

// QCVerifyDocument is a QC that verified. The fields beside the QC file's own
// give it the names of the network file.
type QCVerifyDocument struct {
	Schema           string           `json:"schema"`
	Valid            bool             `json:"valid"`
	Network          string           `json:"network"`
	TxID             string           `json:"tx_id"`
	View             fastpay.QCView   `json:"view"`
	Symbol           string           `json:"symbol,omitempty"` // absent if the network file does not list the asset
	Tokens           string           `json:"tokens,omitempty"` // the amount in tokens, such as "10.50"; absent with the symbol
	ValidBeforeTime  string           `json:"valid_before_time,omitempty"`
	Deadline         string           `json:"deadline"` // chain seconds; an upper bound unless DeadlineComplete is set
	DeadlineTime     string           `json:"deadline_time,omitempty"`
	DeadlineComplete bool             `json:"deadline_complete"`
	Unknown          []fastpay.Caveat `json:"unknown"` // what the two files cannot tell
	Caveats          []string         `json:"caveats"` // a sentence for each of Unknown
	Signers          []signerName     `json:"signers"`
	Guarantee        string           `json:"guarantee"`
	Worth            string           `json:"worth"`
}

// signerName is a member that voted, by its name in the network file.
type signerName struct {
	Index  int    `json:"index"`
	Name   string `json:"name"`
	Weight uint64 `json:"weight"`
}

// describeQC puts a verified QC into the words of the network file.
func describeQC(qc *fastpay.QC, network *netfile.File, rules *fastpay.Rules) QCVerifyDocument {
	e := qc.Tx().Envelope()
	d := QCVerifyDocument{
		Schema:          "allegro.qc_verify/v1",
		Valid:           true,
		Network:         network.Name,
		TxID:            qc.Tx().ID().Hex(),
		View:            qc.View(),
		ValidBeforeTime: format.RFC3339(e.ValidBefore),
		Worth:           QCWorth,
	}
	deadline, unknown := rules.QCDeadline(qc)
	d.Deadline, d.DeadlineTime = strconv.FormatUint(deadline, 10), format.RFC3339(deadline)
	d.DeadlineComplete = !slices.Contains(unknown, fastpay.CaveatClosure)
	d.Unknown, d.Caveats = []fastpay.Caveat{}, []string{}
	for _, caveat := range unknown {
		d.Unknown, d.Caveats = append(d.Unknown, caveat), append(d.Caveats, caveat.Text())
	}
	d.Guarantee, _ = qc.Committee().GuaranteeOf(fastpay.StageCertified)
	if qc.Committee().LaneKind() == fastpay.VaultLane {
		d.Worth = qcWorthInVault
	}
	if asset, ok := network.AssetByAddress(e.Asset); ok {
		d.Symbol = asset.Symbol
		d.Tokens = netfile.FormatAmount(e.Amount, asset.Decimals)
	}
	members := network.MembersOf(qc.Committee().ID())
	for _, s := range d.View.Signers {
		d.Signers = append(d.Signers, signerName{s.Index, members[s.Index].Name, s.Weight})
	}
	return d
}

// print writes the document for people.
func (d *QCVerifyDocument) print(w io.Writer) error {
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
	rows := [][2]string{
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
		rows = append(rows, [2]string{"fee", v.Fee + " units, paid in addition to the amount"})
	}
	for _, parent := range v.Parents {
		rows = append(rows, [2]string{"relies on", "payment " + parent})
	}
	fmt.Fprintf(w, "VALID: the quorum certificate of payment %s\n", d.TxID)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		fmt.Fprintf(t, "  %s\t%s\n", row[0], row[1])
	}
	if err := t.Flush(); err != nil {
		return err
	}
	_, err := fmt.Fprintln(w, strings.Join(append(slices.Clone(d.Caveats), d.Worth), "\n"))
	return err
}
