package fastpay

import (
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Two Boards see the same random history of a lane. One of them forgets its walks before each summary.
func TestContinuedWalkEqualsANewOne(t *testing.T) {
	continued := 0
	for seed := range uint64(40) {
		random, n, kind := rand.New(rand.NewPCG(seed, 0)), newVaultNetwork(t), noMaxFee
		if seed%2 == 0 {
			n, kind = newNetwork4(t), func(*Envelope) {}
		}
		caching, plain := payee{Board: n.newBoard(nil), t: t, n: n}, payee{Board: n.newBoard(nil), t: t, n: n}
		both := func(f func(payee)) { f(caching); f(plain) }
		both(func(p payee) { p.block(1_100) })
		certify := func(p payee, tx *Tx) {
			_ = p.AddTx(tx) // it may be known
			for _, votes := range n.ballots(t, tx.ID()) {
				_ = p.AddBatch(votes)
			}
		}
		credit := n.pay(t, 0, 1, 8, kind)
		var lane []*Tx
		executed := 0
		for step := range 24 {
			edits := []change{kind, until(1_130 + random.Uint64N(n.MaxLife()+n.MaxLife()/8))}
			if step > 0 {
				edits = append(edits, on(lane[step-1]))
			}
			event, balance := random.IntN(20), 5+random.Uint64N(30)
			switch event {
			case 0:
				edits = append(edits, citing(credit))
			case 1:
				both(func(p payee) { certify(p, credit) })
			case 2, 3:
				upTo := executed + random.IntN(step-executed+1)
				both(func(p payee) { p.block(20, lane[executed:upTo]...) })
				executed = upTo
			}
			tx := n.pay(t, 1, 2, 1+random.Uint64N(3), edits...)
			lane = append(lane, tx)
			if event != 4 {
				both(func(p payee) { certify(p, tx) })
			}
			if event > 15 || step == 1 {
				both(func(p payee) {
					p.NoteNonce(tx.Lane(), uint64(executed), p.Finalized())
					p.NoteHolding(tx.Lane(), tx76.Holding{Nonce: uint64(executed), Balance: *uint256.NewInt(balance)}, p.Finalized())
				})
			}
			if caching.walks.chain == caching.revision().chain {
				continued += len(caching.walks.byLane)
			}
			plain.walks, tx = laneWalks{}, lane[max(step-random.IntN(3), 0)]
			if got, want := caching.SummarizeClosure(tx.ID(), 12), plain.SummarizeClosure(tx.ID(), 12); !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d, payment %d: got %+v, want %+v", seed, step, got, want)
			}
		}
	}
	if continued < 100 {
		t.Errorf("only %d walks could be continued", continued)
	}
}
