package fastpay

import (
	"slices"
	"testing"

	"github.com/ethereum/go-ethereum/common"
)

type txStore map[ID]*Tx

func (s txStore) Tx(id ID) (*Tx, bool) { tx, ok := s[id]; return tx, ok }

// A stored payment is not verified again, and no other payment is mistaken for it.
func TestVerifierVerifiesOnce(t *testing.T) {
	n := newNetwork4(t)
	tx := n.pay(t, 0, 1, 5)
	v := NewVerifier(n.Rules, txStore{tx.ID(): tx})
	same, err := v.ParseTx(tx.Encode())
	noError(t, err)
	equal(t, "the payment that is held", same, tx)
	forged := slices.Clone(tx.Encode())
	forged[len(forged)-2] ^= 1 // changes the signature, not the id
	_, err = v.ParseTx(forged)
	refused(t, err, InvalidFormat, "signature")
	other, err := v.ParseTx(n.pay(t, 0, 1, 6).Encode())
	noError(t, err)
	equal(t, "amount", other.env.Amount.Uint64(), 6)

	qc, err := v.ParseQC(n.qc(t, tx).Encode())
	noError(t, err)
	equal(t, "its payment", qc.Tx(), tx)
	p, err := v.ParsePayment(Payment{tx, []*QC{qc}}.Encode())
	noError(t, err)
	equal(t, "parents", len(p.Parents), 1)
}

// A batch's signature is verified once for all its excerpts and certificates, and a modified signature is not mistaken
// for it.
func TestRootsAreVerifiedOnce(t *testing.T) {
	n := newNetwork4(t)
	r := newSigCache()
	batch := n.batch(t, n.c, 1, ids(5)...)
	root := accountTraits.merkle.tree(batch.ids).root()
	equal(t, "verifies", r.verify(n.c, 1, 5, root, &batch.signature), true)
	equal(t, "remembered", len(r.young), 1)
	equal(t, "verifies again", r.verify(n.c, 1, 5, root, &batch.signature), true)
	wrong := batch.signature
	wrong[9] ^= 1
	equal(t, "another signature", r.verify(n.c, 1, 5, root, &wrong), false)
	equal(t, "another member", r.verify(n.c, 2, 5, root, &batch.signature), false)
	equal(t, "another count", r.verify(n.c, 1, 6, root, &batch.signature), false)
	equal(t, "another root", r.verify(n.c, 1, 5, common.Hash{1}, &batch.signature), false)
	for i := range 3 * maxCachedSigs {
		r.add(signedRoot{root: id(i)})
	}
	if have := len(r.young) + len(r.old); have > maxCachedSigs {
		t.Errorf("%d roots are remembered, %d may be", have, maxCachedSigs)
	}
}

func TestSignHashIsThatOfTheChainTransaction(t *testing.T) {
	n := newNetwork4(t)
	sub := subBlockCommittee(t, 3)
	for _, e := range []Envelope{
		n.envelope(0, 1, 5), n.envelope(0, 1, 1, at(1<<40, common.Hash{7}), until(1)),
		n.envelope(3, 4, 300, func(e *Envelope) { e.MaxFee.SetUint64(0); e.Amount.Lsh(&e.Amount, 100); e.ChainID = 1 }),
	} {
		for _, c := range []*Committee{n.c, sub, withGas(t, n.c, 1, 1_000_000), withGas(t, n.c, 0, 1_500_000), withGas(t, n.c, 1<<40, maxGas)} {
			equal(t, "sign hash", e.transactionHash(e.ID(), c), e.Transaction(c).SignHash())
		}
	}
}
