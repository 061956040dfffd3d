// Package qcfile verifies and describes QC files offline, for allegro qc verify and allegro qc inspect.
package qcfile

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/rlp"
)

// MaxSize is the size limit of a QC file, in bytes. The largest QC takes 1 MiB in hex, and the readable list of 1,024
// signers less than a fifth of that.
const MaxSize = 2 << 20

// Verify parses a QC file in any supported text encoding and verifies it.
func Verify(rules *fastpay.Rules, data []byte) (*fastpay.QC, error) {
	if len(data) > MaxSize {
		return nil, fmt.Errorf("it is larger than %d bytes, so it is not a QC file", MaxSize)
	}
	data, err := strict.Text(data)
	if err != nil {
		return nil, fmt.Errorf("it %w", err)
	}
	return rules.ParseQCFile(data)
}

// worth explains each guarantee that a QC can give; see [fastpay.Committee.GuaranteeOf].
var worth = map[string]string{
	"conditional": "This QC is conditional until the chain includes the payment: validators with more than two thirds of the " +
		"committee's weight have voted for it, but it expires at its deadline. Until then, another transaction by the payer can " +
		"still void it. So can the issuer, by freezing the payer or the payer of a payment that this one depends on.",
	"secured": "The payer cannot take this money back: it is in a vault, and validators with more than two thirds of the " +
		"committee's weight have certified the payment. The payment expires unless a block includes it by its deadline; allegro vault settle " +
		"FILE submits it without the validators. The issuer can void it by freezing the payer or the payer of a payment that this one depends on.",
}

// Report describes a verified QC, with names taken from the network file.
type Report struct {
	Schema           string           `json:"schema"`
	Valid            bool             `json:"valid"`
	Network          string           `json:"network"`
	TxID             string           `json:"tx_id"`
	View             fastpay.QCView   `json:"view"`
	Symbol           string           `json:"symbol,omitempty"` // absent if the network file does not list the asset
	Tokens           string           `json:"tokens,omitempty"` // the amount in tokens, such as "10.50"; absent if Symbol is
	ValidBeforeTime  string           `json:"valid_before_time,omitempty"`
	Deadline         string           `json:"deadline"` // chain seconds; an upper bound unless DeadlineComplete is set
	DeadlineTime     string           `json:"deadline_time,omitempty"`
	DeadlineComplete bool             `json:"deadline_complete"`
	Unknown          []fastpay.Caveat `json:"unknown"` // risks that cannot be ruled out from the QC and network files
	Caveats          []string         `json:"caveats"` // a sentence for each entry of Unknown
	Signers          []Signer         `json:"signers"`
	Guarantee        string           `json:"guarantee"`
	Worth            string           `json:"worth"` // explains Guarantee
}

// Signer is a validator whose vote is in a QC.
type Signer struct {
	Index  int    `json:"index"`
	Name   string `json:"name"`
	Weight uint64 `json:"weight"`
}

// Describe returns the report for a QC that was verified with the network's rules.
func Describe(qc *fastpay.QC, network *netfile.File, rules *fastpay.Rules) Report {
	e := qc.Tx().Envelope()
	deadline, unknown := rules.QCDeadline(qc)
	r := Report{
		Schema: "allegro.qc_verify/v1", Valid: true, Network: network.Name, TxID: qc.Tx().ID().Hex(), View: qc.View(),
		ValidBeforeTime: format.RFC3339(e.ValidBefore),
		Deadline:        strconv.FormatUint(deadline, 10), DeadlineTime: format.RFC3339(deadline),
		DeadlineComplete: !slices.Contains(unknown, fastpay.CaveatClosure),
		Unknown:          append([]fastpay.Caveat{}, unknown...), Caveats: []string{},
	}
	for _, caveat := range unknown {
		r.Caveats = append(r.Caveats, caveat.Text())
	}
	r.Guarantee, _ = qc.Committee().GuaranteeOf(fastpay.StageCertified)
	r.Worth = worth[r.Guarantee]
	if asset, ok := network.AssetByAddress(e.Asset); ok {
		r.Symbol, r.Tokens = asset.Symbol, netfile.FormatAmount(e.Amount, asset.Decimals)
	}
	members := network.MembersOf(qc.Committee().ID())
	for _, s := range r.View.Signers {
		r.Signers = append(r.Signers, Signer{s.Index, members[s.Index].Name, s.Weight})
	}
	return r
}

// Warning accompanies all [Claims].
const Warning = "NOT VERIFIED: these are only the file's claims, and anyone can write such a file; check it with allegro qc verify"

// Claims is the unverified content of a QC file.
type Claims struct {
	Schema   string         `json:"schema"`
	Verified bool           `json:"verified"` // always false
	Warning  string         `json:"warning"`
	TxID     string         `json:"tx_id"`
	View     fastpay.QCView `json:"view"`
	// Deadline is the claimed valid_before. It is an upper bound, so DeadlineComplete is always false.
	Deadline         string `json:"deadline"`
	DeadlineComplete bool   `json:"deadline_complete"`
	Bytes            int    `json:"bytes"`           // length of the encoded QC
	Fault            string `json:"fault,omitempty"` // set if the encoded QC is malformed
}

// Inspect decodes a QC file without verifying it. The text of an error continues a sentence that starts with the file's name.
func Inspect(data []byte) (*Claims, error) {
	data, err := strict.Text(data)
	if err != nil {
		return nil, fmt.Errorf("cannot be decoded: it %w", err)
	}
	var f fastpay.QCFile
	if err := json.Unmarshal(data, &f); err != nil {
		return nil, fmt.Errorf("cannot be decoded, it is not the JSON of a QC file: %w", err)
	}
	if f.Schema != fastpay.QCFileSchema {
		return nil, fmt.Errorf("has schema %q: a QC file has %q", f.Schema, fastpay.QCFileSchema)
	}
	c := &Claims{Schema: "allegro.qc_inspect/v1", Warning: Warning, TxID: f.TxID, View: f.View, Deadline: f.View.ValidBefore}
	var outline struct {
		CommitteeID  [32]byte
		Payment      rlp.RawValue
		Certificates []rlp.RawValue
	}
	raw, err := hexutil.Decode(f.QC)
	if err == nil {
		c.Bytes, err = len(raw), rlp.DecodeBytes(raw, &outline)
	}
	if err != nil {
		c.Fault = fmt.Sprintf("the bytes of the QC cannot be decoded: %v", err)
	}
	return c, nil
}
