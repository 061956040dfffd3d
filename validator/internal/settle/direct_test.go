package settle

import (
	"fmt"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/stretchr/testify/require"
)

// The signatures are computed concurrently, but the fees are reserved and the payments sent in the order of their lane.
func TestSponsorSignsTheAffordablePaymentsInOrder(t *testing.T) {
	const affordable = 20
	s := newSettling(t)
	txs := s.lane(0, affordable+2)
	s.certify(txs...)
	require.NoError(t, s.cfg.Replica.Update(func(b *fastpay.Board) {
		for _, tx := range txs {
			b.Pin(tx) // the payer's balance is then not checked
		}
	}))
	first := txs[0].Transaction(s.committee)
	s.node.fees = affordable * tempo.Fee(first.Gas, &first.MaxFeePerGas).Uint64()
	require.True(t, s.settle(t.Context(), s.follow()))
	require.Len(t, s.node.accepted, affordable)
	for i, sent := range s.node.accepted {
		require.EqualValues(t, i, sent.Nonce)
		require.Equal(t, &s.cfg.FeeToken, sent.FeeToken)
		sponsor, err := sent.SponsorOf(txs[i].Sender())
		require.NoError(t, err)
		require.Equal(t, s.sponsor.address, sponsor)
	}
	done, _ := s.Submission(txs[affordable].ID())
	require.Equal(t, Submission{Attempts: 1, Last: s.now, Result: "next_block", Err: errAwaitBlock}, done)
	_, tried := s.Submission(txs[affordable+1].ID())
	require.False(t, tried, "its predecessor was not signed")
}

// A node that gains room during a request accepts payments without their predecessor. It may drop them because of the
// gap, so they do not count as sent.
func TestDependentsAreResentWithARefusedPayment(t *testing.T) {
	s := newSettling(t)
	txs := s.lane(0, 3)
	s.certify(txs...)
	s.node.refuse = 1
	require.False(t, s.settle(t.Context(), s.follow()))
	require.Equal(t, []uint64{1, 2}, s.node.took())
	for _, tx := range txs {
		require.Equal(t, fastpay.StageCertified, s.stage(tx))
		done, tried := s.Submission(tx.ID())
		require.True(t, tried)
		require.Equal(t, "error", done.Result)
		require.ErrorIs(t, done.Err, tempo.ErrRefused)
	}

	s.pass(settleInterval)
	require.Equal(t, []uint64{0, 1, 2}, s.node.took())
	for _, tx := range txs {
		require.Equal(t, fastpay.StageQueuedOnchain, s.stage(tx))
	}
	s.pass(s.turnLength() - time.Second)
	require.Empty(t, s.node.took(), "they are given time")
	s.pass(time.Second)
	require.Equal(t, []uint64{0, 1, 2}, s.node.took(), "the node may have lost them")
}

// A parent that is certified while its child is being submitted is sent with it, and is sent again if the node loses
// only the parent.
func TestParentIsFollowedToo(t *testing.T) {
	s := newSettling(t)
	env := s.tx(0, 0, "").Envelope()
	env.Recipient = s.tx(1, 0, "").Sender()
	parent, err := s.cfg.Rules.SignTx(env, s.key("payer", 0))
	require.NoError(t, err)
	child := s.tx(1, 0, "", parent.ID())
	s.certify(child)
	fresh := s.follow()
	s.certify(parent)
	require.True(t, s.settle(t.Context(), fresh))
	require.Len(t, s.node.took(), 2)

	s.cfg.Replica.Advance(fastpay.ChainView{Latest: at(2), Outcomes: []tx76.Outcome{outcomeOf(s.committee, child, 2)}}, s.now)
	require.Empty(t, s.follow(), "the parent is known")
	s.pass(s.turnLength())
	require.Len(t, s.node.took(), 1)
}

// The fixture's clock stands still, so no timer causes these submissions.
func TestPaymentIsSentWhenItsCreditIsExecuted(t *testing.T) {
	s := newSettling(t)
	s.cfg.InOrder = false
	other, credit := s.tx(2, 0, ""), s.credit(0, 1)
	child := s.tx(1, 0, "", credit.ID())
	successor := s.next(1, child)
	s.certify(other, credit, child, successor)
	require.NoError(t, s.cfg.Replica.Update(func(b *fastpay.Board) {
		b.Pin(successor) // the payer's balance is then not checked
		for _, tx := range []*fastpay.Tx{other, credit, child} {
			b.NoteNonce(tx.Lane(), 0, at(1))
		}
	}))
	s.settle(t.Context(), s.follow())
	require.Equal(t, []uint64{0, 0}, s.node.took())

	execute := func(tx *fastpay.Tx, height uint64) {
		s.cfg.Replica.Advance(fastpay.ChainView{Latest: at(height), Finalized: at(1), Outcomes: []tx76.Outcome{outcomeOf(s.committee, tx, height)}}, s.now)
		s.settle(t.Context(), s.follow())
	}
	execute(other, 2)
	require.Empty(t, s.node.took())
	execute(credit, 3)
	require.Equal(t, []uint64{0, 1}, s.node.took())
	require.Empty(t, s.uncredited)
}

// A payment that the node refuses for its price is resubmitted until the node accepts it, and the health condition
// reports that.
func TestOutbidPaymentsGoAgain(t *testing.T) {
	s := newSettling(t)
	txs := s.lane(0, 2)
	s.certify(txs...)
	s.node.refuse, s.node.reason = 3, fmt.Errorf("%w: node says \"transaction underpriced\"", tempo.ErrOutbid)
	s.settle(t.Context(), s.follow())
	s.pass(settleInterval)
	require.Empty(t, s.node.took())
	finding := s.judgePrice(health.OK)
	require.Equal(t, health.Degraded, finding.Severity)
	require.Contains(t, finding.Text, "refused 2 certified payments")
	for i, want := range []Submission{
		{Attempts: 2, Last: s.now, Result: outbid, Err: s.node.reason},
		{Attempts: 1, Last: s.now.Add(-settleInterval), Result: outbid, Err: s.node.reason}, // it was not part of the probe
	} {
		require.Equal(t, fastpay.StageCertified, s.stage(txs[i]))
		done, _ := s.Submission(txs[i].ID())
		require.Equal(t, want, done)
	}

	s.pass(settleInterval)
	require.Equal(t, []uint64{0, 1}, s.node.took())
	require.Equal(t, health.OK, s.judgePrice(health.Degraded).Severity)

	s.node.refuse = 2
	s.pass(s.turnLength())
	require.Equal(t, health.Degraded, s.judgePrice(health.OK).Severity, "others have pushed them out of the pool")
	s.submissions.end(txs[0].ID(), fastpay.StageIncluded)
	s.submissions.end(txs[1].ID(), fastpay.StageExpired)
	require.Equal(t, health.OK, s.judgePrice(health.Degraded).Severity, "another validator has settled one, and the other has expired")
}

// While the node refuses everything, the signatures and requests must not grow with the number of payments that wait in a lane.
func TestProbeSendsOnlyTheFirstPaymentOfALane(t *testing.T) {
	const lanes, slots, refusals = 3, 20, 1_000
	s := newSettling(t)
	for payer := range lanes {
		s.certify(s.lane(payer, slots)...)
	}
	s.node.refuse, s.node.reason = refusals, tempo.ErrOutbid
	require.False(t, s.settle(t.Context(), s.follow()))
	require.Equal(t, refusals-lanes*slots, s.node.refuse)

	for range 2 * slots {
		s.node.refuse = refusals
		s.pass(settleInterval)
		require.Equal(t, lanes, refusals-s.node.refuse)
	}

	s.node.refuse = 0
	s.pass(settleInterval)
	require.Len(t, s.node.took(), lanes*slots, "all follow as soon as the node accepts a probe")
}
