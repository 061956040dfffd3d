package fastpay

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ethereum/go-ethereum/common"
)

// QCFileSchema names the format of a QC file.
const QCFileSchema = "allegro.qc/v1"

// QCFile is the JSON file format of a QC. The field QC is authoritative. View is a decoded copy for people and
// programs, and must match it.
type QCFile struct {
	Schema string `json:"schema"`
	TxID   string `json:"tx_id"`
	QC     string `json:"qc"` // canonical RLP, 0x-hex
	View   QCView `json:"view"`
}

// QCView is the decoded content of a QC. Amounts, times and positions are decimal strings.
type QCView struct {
	ChainID     string     `json:"chain_id"`
	CommitteeID string     `json:"committee_id"`
	Epoch       string     `json:"epoch"`
	Payer       string     `json:"payer"`
	Payee       string     `json:"payee"`
	Asset       string     `json:"asset"`
	Amount      string     `json:"amount"`
	Fee         string     `json:"fee,omitempty"` // left out if zero
	Seq         string     `json:"seq"`
	Parents     []string   `json:"parents"`
	ValidBefore string     `json:"valid_before"`
	Restart     string     `json:"restart"`
	Note        string     `json:"note"`
	Signers     []QCSigner `json:"signers"`
	Weight      uint64     `json:"weight"`
	Threshold   uint64     `json:"threshold"`
	Total       uint64     `json:"total"`
}

// QCSigner is a validator whose vote is in the QC.
type QCSigner struct {
	Index  int    `json:"index"`
	Key    string `json:"key"`
	Weight uint64 `json:"weight"`
}

// View returns the QC's decoded content. Addresses are lower-case hex.
func (q *QC) View() QCView {
	e, c := &q.tx.env, q.committee
	v := QCView{
		ChainID:     fmt.Sprint(e.ChainID),
		CommitteeID: c.ID().Hex(),
		Epoch:       fmt.Sprint(c.Epoch()),
		Payer:       hexOf(e.Sender[:]),
		Payee:       hexOf(e.Recipient[:]),
		Asset:       hexOf(e.Asset[:]),
		Amount:      e.Amount.Dec(),
		Seq:         fmt.Sprint(e.Seq),
		Parents:     []string{},
		ValidBefore: fmt.Sprint(e.ValidBefore),
		Restart:     fmt.Sprint(e.Restart),
		Note:        e.Note.Hex(),
		Weight:      q.weight,
		Threshold:   c.Quorum(),
		Total:       c.Total(),
	}
	if !e.Fee.IsZero() {
		v.Fee = e.Fee.Dec()
	}
	for _, p := range e.Parents {
		v.Parents = append(v.Parents, p.Hex())
	}
	for _, cert := range q.certificates {
		v.Signers = append(v.Signers, QCSigner{cert.Signer(), hexOf(c.Key(cert.Signer())), c.Weight(cert.Signer())})
	}
	return v
}

func hexOf(b []byte) string { return "0x" + hex.EncodeToString(b) }

// File returns the QC in its file format.
func (q *QC) File() QCFile {
	return QCFile{QCFileSchema, q.tx.id.Hex(), hexOf(q.Encode()), q.View()}
}

// ParseQCFile verifies the QC in a file, and checks that the rest of the file matches it. The order of keys and white
// space do not matter, so the file may pass through a database. Unknown, missing and duplicate keys are refused,
// because other parsers may read them differently. Errors wrap a [Code].
func (r *Rules) ParseQCFile(data []byte) (*QC, error) {
	data = bytes.TrimPrefix(data, []byte("\ufeff")) // some editors add a byte-order mark
	var f struct {
		Schema string `json:"schema"`
		QC     string `json:"qc"`
	}
	if err := json.Unmarshal(data, &f); err != nil {
		return nil, invalid("QC file is not valid JSON of schema %s: %v", QCFileSchema, err)
	}
	if f.Schema != QCFileSchema {
		return nil, invalid("QC file has schema %q, expected %q", f.Schema, QCFileSchema)
	}
	raw := common.FromHex(f.QC)
	if hexOf(raw) != f.QC {
		return nil, invalid("QC file: qc is not lower-case 0x-hex")
	}
	qc, err := r.ParseQC(raw)
	if err != nil {
		return nil, err
	}
	canonical, err := json.Marshal(qc.File())
	if err != nil {
		return nil, fmt.Errorf("encoding QC file: %w", err)
	}
	var want any
	if err := json.Unmarshal(canonical, &want); err != nil {
		return nil, fmt.Errorf("encoding QC file: %w", err)
	}
	if err := compareJSON(json.NewDecoder(bytes.NewReader(data)), "", want); err != nil {
		return nil, invalid("QC file does not match its encoded QC: %v", err)
	}
	return qc, nil
}

// compareJSON reads the next JSON value, whose path is at, and returns its first difference from want. It modifies
// want.
func compareJSON(d *json.Decoder, at string, want any) error {
	has, err := d.Token()
	if err != nil {
		return err
	}
	switch want := want.(type) {
	case map[string]any:
		if has != json.Delim('{') {
			return fmt.Errorf("%s is %v, not an object", at, has)
		}
		for d.More() {
			key, err := d.Token()
			if err != nil {
				return err
			}
			name := fmt.Sprint(key)
			value, wanted := want[name]
			if !wanted {
				return fmt.Errorf("%s is an unknown or duplicate key", joinPath(at, name))
			}
			delete(want, name)
			if err := compareJSON(d, joinPath(at, name), value); err != nil {
				return err
			}
		}
		if missing := slices.Sorted(maps.Keys(want)); len(missing) > 0 {
			return fmt.Errorf("%s is missing", joinPath(at, missing[0]))
		}
	case []any:
		if has != json.Delim('[') {
			return fmt.Errorf("%s is %v, not a list", at, has)
		}
		for i, value := range want {
			if !d.More() {
				return fmt.Errorf("%s has %d entries, but the QC has %d", at, i, len(want))
			}
			if err := compareJSON(d, fmt.Sprintf("%s[%d]", at, i), value); err != nil {
				return err
			}
		}
		if d.More() {
			return fmt.Errorf("%s has more entries than the QC's %d", at, len(want))
		}
	default:
		switch {
		case has == want:
			return nil
		case fmt.Sprint(has) == fmt.Sprint(want): // a number and a string with the same digits
			return fmt.Errorf("%s is %#v, but the QC has %#v", at, has, want)
		}
		return fmt.Errorf("%s is %v, but the QC has %v", at, has, want)
	}
	_, err = d.Token() // the end of the object or list
	return err
}

func joinPath(at, key string) string { return strings.TrimPrefix(at+"."+key, ".") }
