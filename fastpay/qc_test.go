package fastpay

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// qcOf encodes a QC without any checks.
func qcOf(c *Committee, tx []byte, certificates ...*Certificate) []byte {
	body := qcBody{CommitteeID: c.ID(), Tx: tx}
	for _, cert := range certificates {
		body.Certificates = append(body.Certificates, cert.body)
	}
	return encode(&body)
}

func TestQCRoundTrip(t *testing.T) {
	for _, weights := range [][]uint64{{1}, {1, 1}, {1, 1, 1, 1}, {5, 1, 1, 7, 2}, equalWeights(100)} {
		t.Run(fmt.Sprintf("%d members", len(weights)), func(t *testing.T) {
			n := newNetwork(t, weights...)
			qc := n.qc(t, n.pay(t, 0, 1, 50))
			byRules, err := n.ParseQC(qc.Encode())
			noError(t, err)
			byCommittee, err := n.c.ParseQC(qc.Encode())
			noError(t, err)
			for _, again := range []*QC{byRules, byCommittee} {
				equal(t, "payment", again.Tx().ID(), qc.Tx().ID())
				equal(t, "weight", again.Weight(), qc.Weight())
				equal(t, "committee", again.Committee().ID(), n.c.ID())
				equal(t, "certificates", len(again.Certificates()), len(qc.Certificates()))
				equal(t, "re-encoded", string(again.Encode()), string(qc.Encode()))
			}
		})
	}
}

func TestQCRefusals(t *testing.T) {
	n := newNetwork4(t)
	tx, other := n.pay(t, 0, 1, 50), n.pay(t, 0, 1, 51)
	v := n.votes(t, tx, 0, 1, 2, 3)
	strange := newNetwork(t, equalWeights(7)...)
	ofNext, err := n.SignTx(n.envelope(0, 1, 50, func(e *Envelope) { e.CommitteeID = n.next.ID() }), payer(0))
	noError(t, err)
	badSignature := n.vote(t, 1, tx)
	badSignature.body.Signature[3] ^= 1
	raw := tx.Encode()
	unsigned := withSignature(n.envelope(0, 1, 50), nil)
	for _, c := range []struct {
		name string
		raw  []byte
		code Code
		text string
	}{
		{"no certificates", qcOf(n.c, raw), InvalidFormat, "has weight 0 of 4, but the quorum is 3"},
		{"below the quorum", qcOf(n.c, raw, v[0], v[3]), InvalidFormat, "has weight 2 of 4"},
		{"one signer twice", qcOf(n.c, raw, v[0], v[1], v[1]), InvalidFormat, "not strictly ascending by signer at index 2"},
		{"unsorted", qcOf(n.c, raw, v[0], v[2], v[1]), InvalidFormat, "not strictly ascending by signer at index 2"},
		{"more certificates than members", qcOf(n.c, raw, v[0], v[1], v[2], v[3], v[3]), InvalidFormat, "5 certificates, but the committee has only 4 members"},
		{"a bad one among enough good", qcOf(n.c, raw, v[0], badSignature, v[2], v[3]), InvalidFormat, "signature does not verify"},
		{"votes for another payment", qcOf(n.c, raw, n.votes(t, other, 0, 1, 2)...), InvalidFormat, "signature does not verify"},
		{"votes of another committee", qcOf(n.c, raw, n.votes(t, ofNext, 0, 1, 2)...), InvalidFormat, "signature does not verify"},
		{"payment of another committee", qcOf(n.c, ofNext.Encode(), v[0], v[1], v[2]), InvalidFormat, "holds a payment for committee"},
		{"payment without signature", qcOf(n.c, unsigned, v[0], v[1], v[2]), InvalidFormat, "signature"},
		{"unknown committee", strange.qc(t, strange.pay(t, 0, 1, 50)).Encode(), WrongCommittee, "not in this network file"},
		{"payment to oneself", qcOf(n.c, withSignature(n.envelope(0, 0, 50), tx.Signature()), v[0], v[1], v[2]), InvalidFormat, "is the sender"},
		{"no payment", qcOf(n.c, []byte{0xc0}, v[0], v[1], v[2]), InvalidFormat, "QC: payment"},
		{"trailing byte", append(slices.Clone(n.qc(t, tx).Encode()), 0), InvalidFormat, "canonical rlp"},
		{"too many bytes", make([]byte, MaxQCSize+1), InvalidFormat, "524289 bytes"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := n.ParseQC(c.raw)
			refused(t, err, c.code, c.text)
		})
	}
	t.Run("garbage to a committee", func(t *testing.T) {
		_, err := n.c.ParseQC([]byte{0xc0})
		refused(t, err, InvalidFormat, "canonical rlp")
	})
	t.Run("not of this committee", func(t *testing.T) {
		_, err := n.next.ParseQC(n.qc(t, tx).Encode())
		refused(t, err, WrongCommittee, "QC is for committee")
	})
}

// The quorum comes from the committee, and depends on the signers' weight, not their number.
func TestQCWeighsItsSigners(t *testing.T) {
	n := newNetwork(t, 10, 1, 1, 1, 1)
	equal(t, "quorum", n.c.Quorum(), 10)
	tx := n.pay(t, 0, 1, 50)
	v := n.votes(t, tx, 0, 1, 2, 3, 4)
	_, err := n.ParseQC(qcOf(n.c, tx.Encode(), v[1:]...))
	refused(t, err, InvalidFormat, "has weight 4 of 14")
	_, err = n.ParseQC(qcOf(n.c, tx.Encode(), v[0]))
	noError(t, err)
}

func TestQCWithSuperfluousCertificatesIsValid(t *testing.T) {
	n := newNetwork4(t)
	tx := n.pay(t, 0, 1, 50)
	qc, err := n.ParseQC(qcOf(n.c, tx.Encode(), n.votes(t, tx, 0, 1, 2, 3)...))
	noError(t, err)
	equal(t, "weight", qc.Weight(), 4)
}

func TestNewQCTakesJustEnough(t *testing.T) {
	n := newNetwork(t, 1, 1, 5, 1, 6) // quorum 10
	tx := n.pay(t, 0, 1, 50)
	v := n.votes(t, tx, 0, 1, 2, 3, 4)
	qc := NewQC(n.c, tx, []*Certificate{v[3], v[0], v[4], v[2], v[1], v[4]})
	if qc == nil {
		t.Fatal("no QC of all votes")
	}
	equal(t, "weight", qc.Weight(), 11)
	equal(t, "certificates", len(qc.Certificates()), 2)
	equal(t, "first signer", qc.Certificates()[0].Signer(), 2)
	equal(t, "second signer", qc.Certificates()[1].Signer(), 4)
	_, err := n.ParseQC(qc.Encode())
	noError(t, err)
}

// EncodeQC selects and encodes the same votes as a QC value, in whichever form they have arrived.
func TestEncodeQCEqualsTheEncodedQC(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 7))
	for _, weights := range [][]uint64{equalWeights(4), {1, 1, 5, 1, 6}, equalWeights(20)} {
		n := newNetwork(t, weights...)
		tx, b := n.pay(t, 0, 1, 50), NewBoard(n.Rules, DefaultBoardLimits())
		noError(t, b.AddTx(tx))
		item, _ := b.Item(tx.ID())
		for form, signer := range rng.Perm(len(weights)) {
			batch := n.batch(t, n.c, signer, append(ids(rng.IntN(MaxBatch)), tx.ID())...)
			index, _ := batch.indexOf(tx.ID())
			switch form % 3 {
			case 0:
				noError(t, b.AddBatch(batch))
			case 1:
				noError(t, b.AddExcerpt(batch.Excerpt([]int{index})))
			default:
				noError(t, b.AddCertificate(batch.Certificate(index)))
			}
			var want []byte
			if qc, proved := b.QC(tx.ID()); proved {
				want = qc.Encode()
			}
			equal(t, "encoding", string(item.EncodeQC()), string(want))
		}
		_, err := n.ParseQC(item.EncodeQC())
		noError(t, err)
	}
}

func TestNewQCIgnoresForeignVotesAndNeedsAQuorum(t *testing.T) {
	n := newNetwork4(t)
	tx, other := n.pay(t, 0, 1, 50), n.pay(t, 0, 1, 51)
	v := n.votes(t, tx, 0, 1, 2)
	ofNext, err := n.SignTx(n.envelope(0, 1, 50, func(e *Envelope) { e.CommitteeID = n.next.ID() }), payer(0))
	noError(t, err)
	for name, certificates := range map[string][]*Certificate{
		"none":                nil,
		"two":                 v[:2],
		"one of them twice":   {v[0], v[1], v[1]},
		"another payment's":   {v[0], v[1], n.vote(t, 2, other)},
		"another committee's": {v[0], v[1], n.vote(t, 2, ofNext)},
	} {
		if NewQC(n.c, tx, certificates) != nil {
			t.Errorf("%s: a QC was made", name)
		}
	}
	if NewQC(n.next, tx, v) != nil {
		t.Error("a QC of another committee was made")
	}
	if qc := NewQC(n.c, tx, append([]*Certificate{n.vote(t, 3, other)}, v...)); qc == nil || qc.Weight() != 3 {
		t.Error("a foreign vote spoils the QC of the others")
	}
}

// I6: a list of certificates is accepted if and only if it is ascending, verifies, and has a quorum's weight.
func TestQCIsAcceptedOnlyFromADistinctQuorumOfItsCommittee(t *testing.T) {
	rng := rand.New(rand.NewPCG(6, 6))
	for _, weights := range [][]uint64{equalWeights(4), {3, 1, 1, 1, 2}, equalWeights(7)} {
		n := newNetwork(t, weights...)
		tx, other := n.pay(t, 0, 1, 50), n.pay(t, 0, 1, 51)
		var good, bad []*Certificate
		for i := range weights {
			good = append(good, n.vote(t, i, tx))
			bad = append(bad, n.vote(t, i, other))
		}
		accepted, refusals := 0, 0
		for range 300 {
			var list []*Certificate
			ascends, genuine, weight := true, true, uint64(0)
			for i := 0; i < len(weights); i++ {
				switch rng.IntN(12) {
				case 0: // leave one out
					continue
				case 1: // an earlier or the same signer
					i = max(0, i-rng.IntN(2))
					ascends = ascends && (len(list) == 0 || list[len(list)-1].Signer() < i)
				}
				cert := good[i]
				if rng.IntN(24) == 0 {
					cert, genuine = bad[i], false
				}
				list = append(list, cert)
				weight += weights[i]
			}
			want := ascends && genuine && weight >= n.c.Quorum()
			_, err := n.ParseQC(qcOf(n.c, tx.Encode(), list...))
			if (err == nil) != want {
				t.Fatalf("ascends %v, genuine %v, weight %d of %d: error %v", ascends, genuine, weight, n.c.Quorum(), err)
			}
			if want {
				accepted++
			} else {
				refusals++
			}
		}
		if accepted == 0 || refusals == 0 {
			t.Errorf("vacuous: %d accepted, %d refused", accepted, refusals)
		}
	}
}

// Changing any byte of a QC makes it invalid.
func TestEveryByteOfAQCCounts(t *testing.T) {
	n := newNetwork(t, 1)
	qc := n.qc(t, n.pay(t, 0, 1, 50))
	for i := range qc.Encode() {
		changed := bytes.Clone(qc.Encode())
		changed[i] ^= 1 << (i % 8)
		if _, err := n.ParseQC(changed); err == nil {
			t.Errorf("byte %d changed: accepted", i)
		}
	}
}
