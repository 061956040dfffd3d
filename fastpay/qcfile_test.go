package fastpay

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
)

// qcFile returns a QC and its file.
func qcFile(t testing.TB, n *network) (*QC, []byte) {
	t.Helper()
	qc := n.qc(t, n.pay(t, 0, 1, 50, citingIDs(1), noted(7)))
	data, err := json.Marshal(qc.File())
	noError(t, err)
	return qc, data
}

func TestQCFileRoundTrip(t *testing.T) {
	n := newNetwork4(t)
	qc, data := qcFile(t, n)
	indented, err := json.MarshalIndent(qc.File(), "\t", "  ")
	noError(t, err)
	spaced := bytes.ReplaceAll(indented, []byte(":"), []byte("\r\n:\t"))
	var keys any
	noError(t, json.Unmarshal(data, &keys))
	sorted, err := json.Marshal(keys)
	noError(t, err)
	for name, file := range map[string][]byte{
		"compact": data, "indented": append(indented, '\n'), "spaced": append([]byte(" \n"), spaced...), "sorted": sorted,
		"byte-order mark": append([]byte("\ufeff"), data...), "escaped": bytes.ReplaceAll(data, []byte("/v1"), []byte(`\/v1`)),
		"number with a point": bytes.ReplaceAll(data, []byte(`"index":1`), []byte(`"index":1.0`)),
	} {
		t.Run(name, func(t *testing.T) {
			again, err := n.ParseQCFile(file)
			noError(t, err)
			equal(t, "QC", string(again.Encode()), string(qc.Encode()))
		})
	}
}

func TestQCViewMatchesTheBytes(t *testing.T) {
	n := newNetwork(t, 2, 3, 1)
	parent := id(4)
	tx := n.pay(t, 0, 1, 50, noted(7), func(e *Envelope) { e.Seq, e.Restart, e.Parents = 9, 8, []ID{parent} })
	v := n.qc(t, tx).View()
	lower := func(a common.Address) string { return strings.ToLower(a.Hex()) }
	for what, pair := range map[string][2]string{
		"chain": {v.ChainID, "42431"}, "committee": {v.CommitteeID, n.c.ID().Hex()}, "epoch": {v.Epoch, "1"},
		"payer": {v.Payer, lower(account(0))}, "payee": {v.Payee, lower(account(1))}, "asset": {v.Asset, lower(usd)},
		"amount": {v.Amount, "50"}, "seq": {v.Seq, "9"}, "restart": {v.Restart, "8"}, "valid_before": {v.ValidBefore, "2000"},
		"note": {v.Note, "0x07" + strings.Repeat("00", 31)}, "parent": {v.Parents[0], parent.Hex()},
		"key": {v.Signers[1].Key, hexOf(n.c.Key(1))},
	} {
		equal(t, what, pair[0], pair[1])
	}
	equal(t, "weight", v.Weight, 5)
	equal(t, "threshold", v.Threshold, 5)
	equal(t, "total", v.Total, 6)
	equal(t, "signers", len(v.Signers), 2)
	equal(t, "signer", v.Signers[1].Index, 1)
	equal(t, "signer's weight", v.Signers[1].Weight, 3)
}

func TestQCFileRefusals(t *testing.T) {
	n := newNetwork4(t)
	_, data := qcFile(t, n)
	file := string(data)
	replaced := func(old, new string) string {
		if strings.Count(file, old) == 0 {
			t.Fatalf("the file does not hold %s", old)
		}
		return strings.Replace(file, old, new, 1)
	}
	for _, c := range []struct {
		name, file, text string
	}{
		{"empty", "", "not valid JSON"},
		{"another schema", replaced("allegro.qc/v1", "allegro.qc/v2"), "has schema"},
		{"upper-case hex", replaced(`"qc":"0x`, `"qc":"0X`), "lower-case"},
		{"no hex", replaced(`"qc":"0x`, `"qc":"zz`), "lower-case"},
		{"QC changed", replaced(`"qc":"0x`, `"qc":"0x00`), "canonical rlp"},
		{"another tx id", replaced(`"tx_id":"0x`, `"tx_id":"0X`), "does not match its encoded QC: tx_id is 0X"},
		{"another amount", replaced(`"amount":"50"`, `"amount":"500"`), "does not match its encoded QC"},
		{"amount as a number", replaced(`"amount":"50"`, `"amount":50`), `view.amount is 50, but the QC has "50"`},
		{"a signer left out", file[:strings.Index(file, `{"index":2`)-1] + file[strings.Index(file, `],"weight"`):], "view.signers has 2 entries, but the QC has 3"},
		{"a signer more", replaced(`],"weight"`, `,{}],"weight"`), "view.signers has more entries than the QC's 3"},
		{"a further member", replaced(`{"schema"`, `{"x":1,"schema"`), "x is an unknown or duplicate key"},
		{"a further member of a signer", replaced(`"index":1`, `"x":{},"index":1`), "view.signers[1].x is an unknown or duplicate key"},
		{"a member twice", replaced(`"amount":"50"`, `"amount":"50","amount":"50"`), "view.amount is an unknown or duplicate key"},
		{"a QC twice", replaced(`{"schema"`, `{"qc":"0x00","schema"`), "does not match its encoded QC: qc is 0x00"},
		{"a name in upper case", replaced(`"amount"`, `"AMOUNT"`), "view.AMOUNT is an unknown or duplicate key"},
		{"a member left out", replaced(`"index":0,`, ""), "view.signers[0].index is missing"},
		{"a signer that is none", replaced(`{"index":0`, `0,{"index":0`), "view.signers[0] is 0, not an object"},
		{"no view", replaced(`"view":{`, `"view":[],"x":{`), "view is [, not an object"},
		{"text after the file", file + "x", "not valid JSON"},
		{"no parents", replaced(`"parents":[`, `"parents":null,"p":[`), "view.parents is <nil>, not a list"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := n.ParseQCFile([]byte(c.file))
			refused(t, err, InvalidFormat, c.text)
		})
	}
	t.Run("unknown committee", func(t *testing.T) {
		_, strange := qcFile(t, newNetwork(t, equalWeights(7)...))
		_, err := n.ParseQCFile(strange)
		refused(t, err, WrongCommittee, "not in this network file")
	})
}

func TestStoredQCIsFormattedWithItsStoredCommittee(t *testing.T) {
	n := newNetwork(t, 3, 1, 2, 5)
	c, err := ParseCommittee(n.c.Encode())
	noError(t, err)
	first, second := n.pay(t, 1, 0, 50), n.pay(t, 2, 0, 50)
	unusual := func(e *Envelope) { e.Note, e.Seq, e.Restart, e.Amount[1] = NoteHash("note"), 7, 9, 1 }
	for _, tx := range []*Tx{first, n.pay(t, 0, 1, 50, citing(first, second), unusual)} {
		qc := n.qc(t, tx)
		requireSameQCFile(t, c, qc)
		_, err = n.next.AppendQCFile(nil, qc.Encode())
		refused(t, err, InvalidFormat, "no payment for committee")
	}
	_, err = c.AppendQCFile(nil, nil)
	refused(t, err, InvalidFormat, "no payment for committee")

	withFee, qc := *first, n.qc(t, first)
	withFee.env.Fee.SetUint64(3)
	withFee.id, qc.tx = c.TxID(&withFee.env), &withFee
	requireSameQCFile(t, c, qc)
}

func requireSameQCFile(t *testing.T, c *Committee, qc *QC) {
	t.Helper()
	want, err := json.Marshal(qc.File())
	noError(t, err)
	got, err := c.AppendQCFile([]byte("prefix"), qc.Encode())
	noError(t, err)
	equal(t, "file", string(got), "prefix"+string(want))
}
