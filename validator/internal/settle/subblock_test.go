package settle

import (
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/stretchr/testify/require"
)

// A validator learns its sub-block's capacity. One payment more than a block took may wait, none is sent before the
// first new block, and an overdue payment resets the estimate.
func TestSubBlockIsNeverOverfilled(t *testing.T) {
	s := newFixture(t, fastpay.SubBlockLane)
	var txs []*fastpay.Tx
	for i := range 6 {
		tx := s.tx(i, 0, "")
		txs = append(txs, tx)
		require.NoError(t, s.cfg.Replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddTx(tx)) }))
	}
	q := s.strategy.(*subBlock)
	// advance reports a block that has executed some of the payments.
	advance := func(height uint64, executed ...*fastpay.Tx) {
		view := fastpay.ChainView{Latest: at(height)}
		for _, tx := range executed {
			view.Outcomes = append(view.Outcomes, outcomeOf(s.committee, tx, height))
		}
		s.cfg.Replica.Advance(view, s.cfg.Now())
		s.cfg.Replica.Read(q.follow)
	}
	recent := true // whether sent payments are still in flight
	inFlight := func(fastpay.ID) bool { return recent }
	hand := func(order ...*fastpay.Tx) int {
		next := q.next(order, inFlight)
		for _, tx := range next {
			q.waiting[tx.ID()] = true
		}
		return len(next)
	}
	require.Zero(t, hand(txs[0]), "before any block")
	advance(7)
	require.Zero(t, hand(txs[0]), "before the next block, which empties the lane")
	advance(8)
	require.Equal(t, 1, hand(txs[0]))
	require.Equal(t, 2, hand(txs[0], txs[1], txs[2]), "no more than is known to fit, plus one")
	require.Zero(t, hand(txs[0], txs[1], txs[2]), "nothing is new")
	require.Zero(t, hand(txs[2]))
	advance(9, txs[0], txs[1])
	require.Equal(t, 3, hand(txs[2], txs[3], txs[4], txs[5]))
	advance(10, txs[2])
	require.Equal(t, 3, hand(txs[3], txs[4], txs[5]), "two wait, three may, and all are sent in order")
	recent = false
	require.Equal(t, 2, hand(txs[3], txs[4]), "they are late")
	require.Equal(t, minShare, q.share, "the estimate is reset")
	advance(11, txs[3], txs[4], txs[5])
	require.Equal(t, 4, q.share)
	require.Empty(t, q.waiting)
}

func TestSubBlockTakesNothingAboveARefusedPayment(t *testing.T) {
	s := newFixture(t, fastpay.SubBlockLane)
	for height := range uint64(2) {
		s.cfg.Replica.Advance(fastpay.ChainView{Latest: at(height + 1), Finalized: at(height + 1)}, s.now)
		s.follow()
	}
	s.certify(s.lane(0, 2)...)
	s.node.refuse = 2 // the first payment alone, and in the closure of the second
	s.settle(t.Context(), s.follow())
	require.Zero(t, s.node.refuse)
	require.Empty(t, s.node.took())
}
