package fastpay

import (
	"math/bits"
	"testing"
)

// Apart from signatures, garbage collection is most of a busy peer's work. Each bound is the current count plus one.
func TestHotPathsAllocateLittle(t *testing.T) {
	const many = 256
	n := newNetwork4(t)
	txs := make([]*Tx, many)
	ids := make([]ID, many)
	for i := range txs {
		prev := ID{1}
		if i > 0 {
			prev = ids[i-1]
		}
		txs[i] = n.pay(t, 0, 1, 5, at(uint64(i)+1, prev))
		ids[i] = txs[i].ID()
	}
	verifier := NewVerifier(n.Rules, nil)
	raw := txs[0].Encode()
	batch := n.batch(t, n.c, 0, ids...).Encode()
	board, voted := n.newBoard(nil), 0
	next := 0
	votes := make([]*Batch, 4)
	for signer := range votes {
		votes[signer] = n.batch(t, n.c, signer, ids...)
	}
	s := newScene(t, 1_000)
	tx := s.pay(0, 1, 1)
	s.accepts(tx) // fills the snapshot
	for _, tc := range []struct {
		name string
		most float64 // for each payment
		each int
		do   func()
	}{
		{"verifying a payment", 11, 1, func() { _, _ = n.ParseTx(raw) }},
		{"verifying votes", 0.1, many, func() { _, _ = verifier.ParseBatch(batch) }},
		{"adding a payment", 3, 1, func() { noError(t, board.AddTx(txs[next])); next++ }},
		{"adding votes", 0.1, many, func() { _ = board.AddBatch(votes[voted%4]); voted++ }},
		{"a decision", 4, 1, func() { _, _ = s.me.ledger.Decide(tx, s.me.snap, s.me.now) }},
		{"looking at what changed", 0, many, func() { board.Changes(0, func(i Item) { _ = i.Proved() }) }},
	} {
		if got := testing.AllocsPerRun(100, tc.do) / float64(tc.each); got > tc.most {
			t.Errorf("%s allocates %.2f times a payment, at most %.2f are expected", tc.name, got, tc.most)
		}
	}
}

// Peers walk the closure of every dependent payment under the Board's lock. A walk allocates only its result.
func TestClosureWalksReuseTheirMemory(t *testing.T) {
	n := newNetwork4(t)
	board := n.newBoard(nil)
	var chain []*Tx
	for i := range MaxDepth {
		edits := []change{citing(chain[max(i-1, 0):]...)}
		if i >= 4 {
			edits = append(edits, on(chain[i-4]))
		}
		chain = append(chain, n.pay(t, i%4, (i+1)%4, 1, edits...))
		noError(t, board.AddQC(n.qc(t, chain[i])))
	}
	var order []*Tx
	walk := testing.AllocsPerRun(10, func() { order, _ = board.PendingClosure(chain[MaxDepth-1].ID()) })
	equal(t, "payments", len(order), MaxDepth)
	if doublings := bits.Len(MaxDepth); int(walk) > doublings {
		t.Errorf("a walk allocates %v times, but its result requires only %d", walk, doublings)
	}
}

func TestSizesMatchTheEncodings(t *testing.T) {
	n := newNetwork4(t)
	var parents []*Tx
	var p Payment
	for i := range MaxParents {
		p.Tx = n.pay(t, 0, 1, 1<<i, citing(parents...))
		equal(t, "size of a payment", p.Tx.Size(), len(p.Tx.Encode()))
		equal(t, "size of an item", p.Size(), len(p.Encode()))
		equal(t, "allocations", testing.AllocsPerRun(10, func() { p.Size() }), 0)
		again, err := n.ParsePayment(p.Encode())
		noError(t, err)
		equal(t, "parents", len(again.Parents), i)
		parents, p.Parents = append(parents, p.Tx), append(p.Parents, n.qc(t, p.Tx))
	}
}
