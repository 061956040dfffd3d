package demo

import (
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
)

// Document is the result of the demo in JSON. Amounts, heights and microseconds are decimal strings. Unknown values are
// null.
type Document struct {
	Schema           string            `json:"schema"`
	Verdict          testnet.Verdict   `json:"verdict"`
	BlockTimeSeconds uint64            `json:"block_time_seconds"`
	Lane             netfile.Lane      `json:"lane"`
	Committee        committeeJSON     `json:"committee"`
	Payments         []paymentJSON     `json:"payments"`
	Balances         map[string]string `json:"balances"`
	Blocks           []blockJSON       `json:"blocks"`
	// Attempts lists the first payer's attempts to take back its money from a vault.
	Attempts []attemptJSON `json:"attempts,omitempty"`
}

type attemptJSON struct {
	How    string `json:"how"`
	Became string `json:"became"`
	Ahead  bool   `json:"ahead"` // the chain executed it before the payment
}

type committeeJSON struct {
	ID        string       `json:"id"`
	Members   []memberJSON `json:"members"`
	Threshold uint64       `json:"threshold"`
	Total     uint64       `json:"total"`
}

type memberJSON struct {
	Name   string `json:"name"`
	Key    string `json:"key"`
	Weight uint64 `json:"weight"`
}

type paymentJSON struct {
	Name                string   `json:"name"`
	TxID                *string  `json:"tx_id"`
	From                string   `json:"from"`
	To                  string   `json:"to"`
	Amount              string   `json:"amount"`
	Fee                 string   `json:"fee"`
	Parents             []string `json:"parents"`
	Stage               *string  `json:"stage"`
	SubmittedUnixMicros *string  `json:"submitted_unix_micros"`
	CertifiedUnixMicros *string  `json:"certified_unix_micros"`
	LatencyMicros       *string  `json:"latency_micros"`
	HeightAtQC          *string  `json:"height_at_qc"`
	IncludedHeight      *string  `json:"included_height"`
	LeadMicros          *string  `json:"lead_micros"`
	Signers             []string `json:"signers"`
	VerifiedBy          []string `json:"verified_by"`
	ChainTxHash         *string  `json:"chain_tx_hash"`
}

type blockJSON struct {
	Height         string `json:"height"`
	SeenUnixMicros string `json:"seen_unix_micros"`
}

func newDocument(file *netfile.File, c *fastpay.Committee, r *testnet.Result) *Document {
	doc := &Document{
		Schema: "allegro.demo/v1", Verdict: r.Verdict, BlockTimeSeconds: file.Chain.BlockTimeSeconds, Lane: file.Chain.Lane,
		Committee: committeeJSON{ID: c.ID().Hex(), Threshold: c.Quorum(), Total: c.Total()},
		Payments:  []paymentJSON{}, Balances: make(map[string]string), Blocks: []blockJSON{},
	}
	for i, m := range file.MembersOf(c.ID()) {
		doc.Committee.Members = append(doc.Committee.Members, memberJSON{m.Name, fmt.Sprintf("0x%x", m.Key[:]), c.Weight(i)})
	}
	for _, hop := range r.Hops {
		doc.Payments = append(doc.Payments, newPayment(hop))
	}
	for _, b := range r.Balances {
		doc.Balances[b.Name] = b.Have.Dec()
	}
	for _, b := range r.Blocks {
		doc.Blocks = append(doc.Blocks, blockJSON{fmt.Sprint(b.Block.Number), fmt.Sprint(b.Seen.UnixMicro())})
	}
	for _, a := range r.Attempts {
		doc.Attempts = append(doc.Attempts, attemptJSON{How: a.How, Became: a.Became, Ahead: a.Ahead})
	}
	return doc
}

func newPayment(hop *testnet.Hop) paymentJSON {
	p := paymentJSON{
		Name: hop.Name, From: hop.From, To: hop.To, Amount: hop.Amount.Dec(), Fee: hop.Fee.Dec(), Parents: []string{},
		TxID: format.OptionalHash(hop.ID), ChainTxHash: format.OptionalHash(hop.ChainTx),
		SubmittedUnixMicros: microsText(hop.Submitted), CertifiedUnixMicros: microsText(hop.Certified),
		Signers: append([]string{}, hop.Signers...), VerifiedBy: append([]string{}, hop.VerifiedBy...),
	}
	for _, id := range hop.Parents {
		p.Parents = append(p.Parents, id.Hex())
	}
	if hop.Stage != "" {
		p.Stage = new(string(hop.Stage))
	}
	if !hop.Certified.IsZero() {
		p.LatencyMicros = new(fmt.Sprint(hop.Certified.Sub(hop.Submitted).Microseconds()))
		p.HeightAtQC = new(fmt.Sprint(hop.HeightAtQC))
	}
	if hop.Included > 0 {
		p.IncludedHeight = new(fmt.Sprint(hop.Included))
	}
	if lead, known := hop.Lead(); known {
		p.LeadMicros = new(fmt.Sprint(lead.Microseconds()))
	}
	return p
}

// microsText formats a time in Unix microseconds, or returns nil for the zero time.
func microsText(t time.Time) *string {
	if t.IsZero() {
		return nil
	}
	return new(fmt.Sprint(t.UnixMicro()))
}
