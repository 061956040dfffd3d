package main

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/qcfile"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

func TestQCVerify(t *testing.T) {
	s := newScene(t)
	network, file := s.networkPath(t), write(t, "qc.json", s.file(t))
	want := []string{
		"VALID: the quorum certificate of payment " + s.tx.ID().Hex(),
		crypto.PubkeyToAddress(s.payer.PublicKey).Hex(), "0xd8dA6BF26964aF9D7eEd9e03E53415D37aA96045",
		"10.50 pathUSD (10500000 units)", "0x20C0000000000000000000000000000000000000", "none",
		"1893456000 (2030-01-01T00:00:00Z)", " (1), ", "3 of 4, the threshold is 3",
		"epoch 1 of network demo, " + s.qc.Committee().ID().Hex(), "conditional until the chain includes the payment",
	}
	command(t, nil, "qc", "verify", file, "--network", network).expect(t, cli.ExitOK, want...)
	command(t, bytes.NewReader(s.file(t)), "qc", "verify", "--network", network, "-").expect(t, cli.ExitOK, want...)
	t.Setenv("ALLEGRO_NETWORK", network)
	command(t, nil, "qc", "verify", file).expect(t, cli.ExitOK, want...)

	r := command(t, nil, "qc", "verify", "-o", "json", file)
	r.expect(t, cli.ExitOK)
	var d qcfile.Report
	decodeOne(t, r.stdout, &d)
	if d.Schema != "allegro.qc_verify/v1" || !d.Valid || d.Network != "demo" || d.TxID != s.tx.ID().Hex() ||
		d.View.Amount != "10500000" || d.Tokens != "10.50" || d.Symbol != "pathUSD" || d.Guarantee != "conditional" ||
		d.ValidBeforeTime != "2030-01-01T00:00:00Z" || !strings.HasPrefix(d.Worth, "This QC is conditional until the chain includes the payment") {
		t.Errorf("document is %+v", d)
	}
	if len(d.Signers) != 3 {
		t.Fatalf("%d signers", len(d.Signers))
	}
	for i, signer := range d.Signers {
		member, ok := s.network.Member(s.qc.Committee().ID(), signer.Index)
		if !ok || member.Name != signer.Name || signer.Weight != 1 || d.View.Signers[i].Key != member.Key.String() {
			t.Errorf("signer %+v is %s in the network file", signer, member.Name)
		}
	}
}

// An unlisted asset, a note, a parent and an expiry after the year 9999 are shown in raw form.
func TestQCVerifyUnlisted(t *testing.T) {
	s := newScene(t)
	e := s.tx.Envelope()
	e.Note = common.Hash{1}
	e.Parents = []fastpay.ID{{7}}
	e.ValidBefore = 1 << 62
	s.network.Committees[0].End = e.ValidBefore
	var err error
	if s.rules, err = s.network.Rules(); err != nil {
		t.Fatal(err)
	}
	e.CommitteeID = s.rules.Committees()[0].ID()
	tx, err := s.rules.SignTx(e, s.payer)
	if err != nil {
		t.Fatal(err)
	}
	file := write(t, "qc.json", encodeQCFile(t, s.certify(t, s.rules.Committees()[0], tx).File()))
	s.network.Assets[0].Address = netfile.Address{0: 0x20, 1: 0xc0, 19: 9}
	network := s.networkPath(t)
	command(t, nil, "qc", "verify", "--network", network, file).expect(t, cli.ExitOK,
		"10500000 units of a token that the network file does not list", e.Note.Hex()+" (SHA-256 of the payer's text)", "4611686018427387904\n", "payment "+e.Parents[0].Hex())
	r := command(t, nil, "qc", "verify", "-o", "json", "--network", network, file)
	var d qcfile.Report
	decodeOne(t, r.stdout, &d)
	if d.Symbol != "" || d.Tokens != "" || d.ValidBeforeTime != "" {
		t.Errorf("document is %+v", d)
	}
}

func TestQCVerifyStatesTheDeadlineAndItsUnknowns(t *testing.T) {
	s := newScene(t)
	verify := func(change func(*fastpay.Envelope), args ...string) []string {
		e := s.tx.Envelope()
		change(&e)
		tx, err := s.rules.SignTx(e, s.payer)
		if err != nil {
			t.Fatal(err)
		}
		file := write(t, "qc.json", encodeQCFile(t, s.certify(t, s.rules.Committees()[0], tx).File()))
		return append(append([]string{"qc", "verify"}, args...), "--network", s.networkPath(t), file)
	}
	var d qcfile.Report
	decodeOne(t, command(t, nil, verify(func(e *fastpay.Envelope) { e.Parents = []fastpay.ID{{7}} }, "-o", "json")...).stdout, &d)
	if d.Deadline != d.View.ValidBefore || d.DeadlineComplete || len(d.Caveats) != 2 ||
		len(d.Unknown) != 2 || d.Unknown[0] != fastpay.CaveatClosure || d.Unknown[1] != fastpay.CaveatCommitteeChange {
		t.Errorf("document is %+v", d)
	}
	late := verify(func(e *fastpay.Envelope) { e.ValidBefore = s.rules.Committees()[0].End() + 1 })
	command(t, nil, late...).expect(t, cli.ExitVerify)
}

// The largest QC of the largest committee fits within the size limit.
func TestLargestQCFileFits(t *testing.T) {
	f := fastpay.QCFile{QC: "0x" + strings.Repeat("00", fastpay.MaxQCSize)}
	for i := range fastpay.MaxMembers {
		f.View.Signers = append(f.View.Signers, fastpay.QCSigner{Index: i, Key: common.Hash{}.Hex(), Weight: fastpay.MaxWeight})
	}
	const rest = 4 << 10 // the fields that do not grow with the committee
	if n := len(encodeQCFile(t, f)) + rest; n > qcfile.MaxSize {
		t.Errorf("the largest file has %d bytes, %d are read", n, qcfile.MaxSize)
	}
}

// Every kind of fault gives exit code 3 and names the check that failed.
func TestQCVerifyFailures(t *testing.T) {
	s := newScene(t)
	network, path := s.networkPath(t), files(t)
	valid := s.file(t)
	replace := func(old, new string) []byte {
		if !bytes.Contains(valid, []byte(old)) {
			t.Fatalf("the file has no %q", old)
		}
		return bytes.Replace(valid, []byte(old), []byte(new), 1)
	}
	for _, c := range []struct {
		name string
		data []byte
		want string
	}{
		{"no JSON", []byte("hello"), "QC file is not valid JSON of schema allegro.qc/v1"},
		{"empty", nil, "QC file is not valid JSON"},
		{"cut", valid[:len(valid)/2], "QC file is not valid JSON"},
		{"two documents", append(bytes.Clone(valid), valid...), "QC file is not valid JSON"},
		{"too large", bytes.Repeat([]byte(" "), qcfile.MaxSize+1), "so it is not a QC file"},
		{"schema", replace("allegro.qc/v1", "allegro.qc/v2"), `QC file has schema "allegro.qc/v2"`},
		{"hex", replace(`"qc": "0x`, `"qc": "0xg`), "qc is not lower-case 0x-hex"},
		{"bytes", replace(`"qc": "0xf`, `"qc": "0xe`), "QC is not canonical rlp"},
		{"tx id", replace(s.tx.ID().Hex(), common.Hash{}.Hex()), "tx_id is 0x0000"},
		{"amount in the view", replace(`"10500000"`, `"90500000"`), "QC file does not match its encoded QC: view.amount is 90500000, but the QC has 10500000"},
		{"threshold in the view", replace(`"threshold": 3`, `"threshold": 2`), "QC file does not match its encoded QC"},
		{"further key", replace(`"schema":`, `"paid": true, "schema":`), "paid is an unknown or duplicate key"},
		{"no quorum", s.forge(t, func(b *qcBytes) { b.Certificates = b.Certificates[1:] }), "QC has weight 2 of 4, but the quorum is 3"},
		{"signer twice", s.forge(t, func(b *qcBytes) { b.Certificates[1] = b.Certificates[0] }), "certificates are not strictly ascending by signer"},
		{"foreign signer", s.forge(t, func(b *qcBytes) { b.Certificates[2].Signer = 9 }), "signer 9 is not in committee"},
		{"validator's signature", s.forge(t, func(b *qcBytes) { b.Certificates[1].Signature[5] ^= 1 }), "signature does not verify for payment"},
		{"payer's signature", s.forge(t, func(b *qcBytes) { b.Payment.Signature[5] ^= 1 }), "signature"},
		{"amount in the bytes", s.forge(t, func(b *qcBytes) { b.Payment.Envelope.Amount = *uint256.NewInt(11_000_000) }), "signature is from"},
		{"chain", s.forge(t, func(b *qcBytes) { b.Payment.Envelope.ChainID = 1 }), "WRONG_CHAIN"},
		{"committee", s.forge(t, func(b *qcBytes) { b.CommitteeID[0] ^= 1 }), "WRONG_COMMITTEE"},
	} {
		t.Run(c.name, func(t *testing.T) {
			file := path(c.data)
			command(t, nil, "qc", "verify", "--network", network, file).expect(t, cli.ExitVerify, file+" does not verify: ", c.want)
			r := command(t, nil, "qc", "verify", "-o", "json", "--network", network, file)
			r.expect(t, cli.ExitVerify)
			var d cli.ErrorDocument
			decodeOne(t, r.errors, &d)
			if d.Error.Code == "" || !strings.Contains(d.Error.Message, c.want) {
				t.Errorf("error is %+v", d.Error)
			}
		})
	}
}

// A QC from another network does not verify.
func TestQCVerifyOtherNetwork(t *testing.T) {
	s := newScene(t)
	file := write(t, "qc.json", s.file(t))
	s.network.Committees[0].End--
	command(t, nil, "qc", "verify", "--network", s.networkPath(t), file).
		expect(t, cli.ExitVerify, "WRONG_COMMITTEE", "hint: get the newest file of the network in which the payment was made")
}

// Faults that are found before verification give exit code 2.
func TestQCVerifyUsage(t *testing.T) {
	s := newScene(t)
	network, file := s.networkPath(t), write(t, "qc.json", s.file(t))
	for _, c := range []struct {
		name string
		args []string
		want string
	}{
		{"no file", []string{"verify", "--network", network}, "qc verify requires FILE"},
		{"two files", []string{"verify", "--network", network, file, file}, "got 2 arguments"},
		{"missing file", []string{"verify", "--network", network, file + ".old"}, "no such file"},
		{"file called help", []string{"verify", "--network", network, "help"}, "open help: no such file"},
		{"directory", []string{"verify", "--network", network, t.TempDir()}, "reading"},
		{"standard input", []string{"verify", "--network", network, "-"}, "reading standard input: broken"},
		{"missing network file", []string{"verify", "--network", network + ".old", file}, "name the network file with --network"},
		{"bad network file", []string{"verify", "--network", file, file}, "network file " + file + ": line 1"},
		{"invalid network file", []string{"verify", "--network", write(t, "n.toml", []byte("version = 2")), file}, "version is 2"},
		{"no command", nil, "allegro: qc requires a command"},
		{"unknown command", []string{"forge"}, `allegro: qc has no command "forge"`},
		{"unknown flag", []string{"verify", "--trust", file}, "flag provided but not defined"},
	} {
		broken := iotest.ErrReader(errors.New("broken"))
		t.Run(c.name, func(t *testing.T) {
			command(t, broken, append([]string{"qc"}, c.args...)...).expect(t, cli.ExitUsage, c.want)
		})
	}
}

// qc inspect prints the claims of any file, true or false, with a warning.
func TestQCInspect(t *testing.T) {
	s := newScene(t)
	file := s.qc.File()
	path := files(t)
	command(t, nil, "qc", "inspect", path(encodeQCFile(t, file))).
		expect(t, cli.ExitOK, "NOT VERIFIED: ", s.tx.ID().Hex(), file.View.Payer, "10500000 units", file.View.Signers[0].Key)

	file.View.Payee = "me\x1b[2J"
	file.QC = "0xc0"
	forged := path(encodeQCFile(t, file))
	command(t, nil, "qc", "inspect", forged).expect(t, cli.ExitOK, "NOT VERIFIED: ", `me\x1b[2J`, "the bytes of the QC cannot be decoded")
	r := command(t, nil, "qc", "inspect", "-o", "json", forged)
	r.expect(t, cli.ExitOK)
	var d qcfile.Claims
	decodeOne(t, r.stdout, &d)
	if d.Schema != "allegro.qc_inspect/v1" || d.Verified || d.Warning != qcfile.Warning || d.View.Payee != "me\x1b[2J" || d.Bytes != 1 || d.Fault == "" {
		t.Errorf("document is %+v", d)
	}

	file.QC = "zz"
	command(t, nil, "qc", "inspect", path(encodeQCFile(t, file))).expect(t, cli.ExitOK, "NOT VERIFIED: ", "cannot be decoded: hex string without 0x prefix")
	command(t, nil, "qc", "inspect", path([]byte("hello"))).expect(t, cli.ExitUsage, "cannot be decoded, it is not the JSON of a QC file")
	command(t, nil, "qc", "inspect", path([]byte(`{"schema":"other/v1"}`))).expect(t, cli.ExitUsage, `has schema "other/v1": a QC file has "allegro.qc/v1"`)
	command(t, nil, "qc", "inspect").expect(t, cli.ExitUsage, "allegro qc inspect requires FILE")
}

// qcBytes is the RLP form of a QC, so that tests can forge one.
type qcBytes struct {
	CommitteeID common.Hash
	Payment     struct {
		Envelope  fastpay.Envelope
		Signature []byte
	}
	Certificates []struct {
		Signer, Index, Count uint64
		Path                 []common.Hash
		Signature            [64]byte
	}
}

// forge returns the QC file with a modified encoded QC and the original view.
func (s *scene) forge(t *testing.T, change func(*qcBytes)) []byte {
	t.Helper()
	var b qcBytes
	if err := rlp.DecodeBytes(s.qc.Encode(), &b); err != nil {
		t.Fatal(err)
	}
	change(&b)
	raw, err := rlp.EncodeToBytes(&b)
	if err != nil {
		t.Fatal(err)
	}
	f := s.qc.File()
	f.QC = "0x" + common.Bytes2Hex(raw)
	return encodeQCFile(t, f)
}
