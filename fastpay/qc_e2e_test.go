//go:build e2e

package fastpay

import (
	"crypto/ed25519"
	"slices"
	"testing"
)

// The largest QC comes from the largest committee, with equal weights and full batches. It must be parseable on its own
// and inside a promise, which a party reads when it restarts.
func TestLargestQC(t *testing.T) {
	n := newNetwork(t, equalWeights(MaxMembers)...)
	tx := n.pay(t, 0, 1, 50, func(e *Envelope) {
		e.Parents = ids(MaxParents)
		e.Amount.SetAllOne().Rsh(&e.Amount, 128)
		e.Note = id(7)
	})
	// The batches are identical, so one tree serves all.
	batch := append(ids(MaxBatch-1), tx.ID())
	root, err := BatchRoot(batch)
	noError(t, err)
	index, _ := slices.BinarySearchFunc(batch, tx.ID(), ID.Cmp)
	one := Batch{committee: n.c, ids: batch}
	votes := make([]*Certificate, MaxMembers)
	for i := range votes {
		digest := BatchDigest(n.c.ID(), n.c.Key(i), MaxBatch, root)
		one.signer, one.signature = i, [ed25519.SignatureSize]byte(ed25519.Sign(n.keys[n.c.ID()][i], digest[:]))
		votes[i] = one.Certificate(index)
		equal(t, "elements of a path", len(votes[i].body.Path), 10)
	}

	qc := NewQC(n.c, tx, votes)
	equal(t, "certificates of a quorum", len(qc.Certificates()), 683)
	if len(qc.Encode()) <= MaxMessageSize {
		t.Errorf("vacuous: a QC of %d bytes", len(qc.Encode()))
	}
	again, err := n.ParseQC(qc.Encode())
	noError(t, err)
	equal(t, "weight", again.Weight(), 683)
	promise, err := n.ParsePromise((&Promise{Tx: tx, QCs: []*QC{qc}}).Encode())
	noError(t, err)
	equal(t, "QCs of the promise", len(promise.QCs), 1)

	// A QC may also contain every validator's certificate, and a longer payer signature.
	all := qcOf(n.c, tx.Encode(), votes...)
	t.Logf("%d bytes for a quorum, %d for all members", len(qc.Encode()), len(all))
	if worst := len(all) + maxSignature; worst > MaxQCSize {
		t.Errorf("the largest QC has %d bytes, %d are possible", worst, MaxQCSize)
	}
	again, err = n.c.ParseQC(all)
	noError(t, err)
	equal(t, "weight", again.Weight(), MaxMembers)
}
