package fastpay

import (
	"testing"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// The ids of a gap lead to all missing predecessors, whether they are pending or were executed after the balance was read.
func TestGapShrinksFromItsEnd(t *testing.T) {
	for executed := range uint64(4) {
		p := newPayee(t)
		lane := []*Tx{p.n.pay(t, 1, 2, 1, noMaxFee)}
		for i := range 3 {
			lane = append(lane, p.n.pay(t, 1, 2, 1, noMaxFee, on(lane[i])))
		}
		tx := lane[3]
		p.receive(tx)
		p.NoteNonce(tx.Lane(), executed, p.Finalized())
		p.NoteHolding(tx.Lane(), tx76.Holding{}, p.Finalized())
		for slots := uint64(3); slots > 0; slots-- {
			equal(t, "gap", p.Lack(tx.ID()).Gaps[tx.LaneID()], Gap{lane[slots-1].ID(), slots})
			p.receive(lane[slots-1])
		}
		equal(t, "gaps", len(p.Lack(tx.ID()).Gaps), 0)
	}
}
