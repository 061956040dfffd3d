package committee

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/draft"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// fileDocument is the JSON output of committee new.
type fileDocument struct {
	Schema   string         `json:"schema"`
	Network  string         `json:"network"`
	File     string         `json:"file"`
	Digest   string         `json:"digest"` // of the updated network file
	Epoch    epochDocument  `json:"epoch"`
	Previous *epochDocument `json:"previous"` // null in a new network
}

// epochDocument describes the committee of one epoch.
type epochDocument struct {
	Epoch       string           `json:"epoch"`
	CommitteeID string           `json:"committee_id"`
	Start       string           `json:"start"` // Unix seconds
	StartTime   string           `json:"start_time"`
	End         string           `json:"end"`
	EndTime     string           `json:"end_time"`
	Threshold   uint64           `json:"threshold"` // weight that a QC needs
	Total       uint64           `json:"total"`
	MayMiss     int              `json:"may_miss"`      // number of validators, even the heaviest, that can fail without stopping payments
	Members     []memberDocument `json:"members"`       // by signer index
	Fee         string           `json:"fee,omitempty"` // in units; left out with Surcharge if both are zero
	Surcharge   string           `json:"surcharge,omitempty"`
}

type memberDocument struct {
	Name      string          `json:"name"`
	Key       netfile.Key     `json:"key"`
	Weight    uint64          `json:"weight"`
	Sponsor   netfile.Address `json:"sponsor"`
	Addresses []string        `json:"addresses"`
}

// describeFile describes the last two committees of a network file.
func describeFile(network *netfile.File, path string) (*fileDocument, error) {
	rules, err := network.Rules()
	if err != nil {
		return nil, err
	}
	all := rules.Committees()
	d := &fileDocument{Schema: "allegro.committee_new/v1", Network: network.Name, File: path, Digest: network.Digest().Hex()}
	d.Epoch = describeEpoch(network, all[len(all)-1])
	if len(all) > 1 {
		d.Previous = new(describeEpoch(network, all[len(all)-2]))
	}
	return d, nil
}

func describeEpoch(network *netfile.File, c *fastpay.Committee) epochDocument {
	e := epochDocument{
		Epoch: strconv.FormatUint(c.Epoch(), 10), CommitteeID: c.ID().Hex(),
		Start: strconv.FormatUint(c.Start(), 10), StartTime: format.RFC3339(c.Start()),
		End: strconv.FormatUint(c.End(), 10), EndTime: format.RFC3339(c.End()),
	}
	if fees := c.Fees(); !fees.IsZero() {
		e.Fee, e.Surcharge = fees.Base.Dec(), fees.Surcharge.Dec()
	}
	var weights []uint64
	for _, m := range network.MembersOf(c.ID()) {
		e.Members = append(e.Members, memberDocument{m.Name, m.Key, m.Weight, m.Sponsor, append([]string{}, m.Addresses...)})
		weights = append(weights, m.Weight)
	}
	e.Total, e.Threshold, e.MayMiss = draft.Quorum(weights)
	return e
}

func (d *fileDocument) print(w io.Writer) error {
	err := format.PrintRows(w, fmt.Sprintf("epoch %s of network %s in %s", d.Epoch.Epoch, format.Printable(d.Network), format.Printable(d.File)), d.Epoch.rows())
	if err != nil || d.Previous == nil {
		return err
	}
	return format.PrintRows(w, "follows epoch "+d.Previous.Epoch, d.Previous.rows())
}

func (e *epochDocument) rows() []format.Row {
	var members []string
	for _, m := range e.Members {
		members = append(members, fmt.Sprintf("%s (%d)", m.Name, m.Weight))
	}
	rows := []format.Row{
		{"from", e.StartTime},
		{"until", e.EndTime},
		{"members", strings.Join(members, ", ")},
		{"threshold", quorumText(e.Total, e.Threshold, e.MayMiss)},
		{"committee", e.CommitteeID},
	}
	if e.Fee != "" {
		rows = append(rows, format.Row{"fee", draft.FeeText(e.Fee, e.Surcharge)})
	}
	return rows
}

// quorumText formats the results of [draft.Quorum].
func quorumText(total, quorum uint64, mayMiss int) string {
	if mayMiss == 0 {
		return fmt.Sprintf("%d of %d: all validators are needed", quorum, total)
	}
	return fmt.Sprintf("%d of %d: any %s may be missing", quorum, total, format.Plural(mayMiss, "validator"))
}

// printProposal prints a proposal that [draft.Review] has completed.
func printProposal(w io.Writer, p *api.Proposal) {
	lines := []string{"chosen"}
	if !p.Chosen {
		lines[0] = fmt.Sprintf("approved by %s: weight %d of the %d needed", cmp.Or(strings.Join(p.ApprovedBy, ", "), "no validator yet"), p.Weight, p.Threshold)
	}
	for _, m := range p.Missing {
		lines = append(lines, fmt.Sprintf("missing in the %s committee: approvals with weight %d from %s", m.Committee, m.Weight, strings.Join(m.Validators, ", ")))
	}
	printReview(w, p, lines...)
}

// printReview prints the content of a proposal, after some lines about its approvals.
func printReview(w io.Writer, p *api.Proposal, lines ...string) {
	lines = append(append(lines, "the epoch ends at "+format.Date(p.End)), p.Changes...)
	lines = append(lines, "a payment will need "+quorumText(draft.Quorum(draft.Weights(p))))
	for _, text := range p.Warnings {
		lines = append(lines, "WARNING: "+text)
	}
	fmt.Fprintf(w, "proposal %s\n  by %s: epoch %s, starts at %s\n", p.Hash, format.Printable(p.Proposer), p.Epoch, format.Date(p.Start))
	for _, line := range lines {
		fmt.Fprintf(w, "  %s\n", format.Printable(line))
	}
}
