package settle

import (
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// The balance is read once per block, and fees are reserved from it. The sponsor counts as empty only if a block shows too
// low a balance.
func TestSponsorReservesOnlyAffordableFees(t *testing.T) {
	w := newFixture(t, fastpay.PaymentLane)
	s, cfg := w.sponsor, &w.cfg
	reserve := func(number uint64) error { return s.reserve(t.Context(), uint256.NewInt(40_000), at(number)) }
	w.node.fees = 80_000
	require.NoError(t, reserve(1))
	require.NoError(t, reserve(1))
	require.ErrorIs(t, reserve(1), errAwaitBlock)
	require.Equal(t, 1, w.node.balanceReads)
	require.Nil(t, s.needs)
	require.NoError(t, reserve(2))

	w.node.fees = 39_999
	err := reserve(3)
	require.ErrorIs(t, err, errSponsorEmpty)
	for _, part := range []string{
		s.address.Hex(), cfg.FeeToken.Hex(), "holds 39999 units", "at block 3", "needs 40000",
	} {
		require.ErrorContains(t, err, part)
	}
	require.ErrorIs(t, reserve(3), errSponsorEmpty, "again, without a read")
	require.Equal(t, 3, w.node.balanceReads)
	require.Equal(t, 1.0, w.metric("allegro_settle_sponsor_dry"))
	require.Equal(t, 39_999.0, w.metric("allegro_settle_sponsor_balance_units"))

	w.node.fees = 40_000
	require.NoError(t, s.refresh(t.Context(), at(4)))
	require.Nil(t, s.needs)
	require.Zero(t, w.metric("allegro_settle_sponsor_dry"))

	w.node.err = tempo.ErrUnreachable
	require.ErrorIs(t, reserve(5), tempo.ErrUnreachable)
	require.Nil(t, s.needs, "nothing is known")
	w.node.err = nil
	require.NoError(t, reserve(5))
}

// A refill is noticed at the next block, even without payments.
func TestAnEmptySponsorIsFilledUp(t *testing.T) {
	s := newFixture(t, fastpay.PaymentLane)
	judged := func(number, holds uint64) health.Severity {
		b := at(number)
		b.Time = 1_900_000_000 + number
		s.cfg.Replica.Advance(fastpay.ChainView{Latest: b, Finalized: b}, s.cfg.Now())
		s.node.fees = holds
		s.watchSponsor(t.Context())
		return s.judgeSponsor(health.OK).Severity
	}
	require.Equal(t, health.Down, judged(1, 0))
	require.Equal(t, health.OK, judged(2, 1<<60))
	require.Equal(t, health.OK, judged(3, 0), "a sufficient balance is read only occasionally")

	s.sponsor.stale.Store(true)
	require.Equal(t, health.Down, judged(4, 0))
	require.True(t, s.conserving)
	require.Equal(t, health.OK, judged(5, 1<<60))
	require.False(t, s.conserving, "the validator takes its next turn")
}

// Attempts are remembered for the most recent expired or conflicted payments, but not for executed ones.
func TestSubmissionsOfFailedPayments(t *testing.T) {
	s := newSettling(t)
	id := func(i int) fastpay.ID { return fastpay.ID{byte(i >> 8), byte(i), 1} }
	ended := func(i int, stage fastpay.Stage) bool {
		s.submissions.record(id(i), time.Unix(int64(i), 0), "sponsor_dry", errSponsorEmpty)
		s.submissions.end(id(i), stage)
		done, held := s.Submission(id(i))
		if held {
			require.Equal(t, Submission{Attempts: 1, Last: time.Unix(int64(i), 0), Result: "sponsor_dry", Err: errSponsorEmpty}, done)
		}
		return held
	}
	for i, stage := range fastpay.Stages() {
		require.Equal(t, stage == fastpay.StageExpired || stage == fastpay.StageConflicted, ended(-i, stage), stage)
	}
	s.submissions.end(id(0), fastpay.StageExpired)
	_, held := s.Submission(id(0))
	require.False(t, held, "nothing was tried for it since it was forgotten")

	for i := range maxFailed + 1 {
		require.True(t, ended(1+i, fastpay.StageExpired))
	}
	_, held = s.Submission(id(1))
	require.False(t, held, "the oldest is evicted")
	_, held = s.Submission(id(2))
	require.True(t, held)
	s.submissions.end(id(2), fastpay.StageExpired)
	_, held = s.Submission(id(2))
	require.True(t, held, "its end is seen twice")
	s.submissions.record(id(2), time.Unix(3, 0), "", nil) // the block in which it expired was replaced
	done, _ := s.Submission(id(2))
	require.EqualValues(t, 2, done.Attempts)
	s.submissions.end(id(2), fastpay.StageFinalized) // the blocks were replaced
	_, held = s.Submission(id(2))
	require.False(t, held)
	require.Empty(t, s.submissions.open)
}

// A failure is counted at each attempt, but logged only once until a submission succeeds.
func TestProblemIsLoggedOnce(t *testing.T) {
	s := newSettling(t)
	s.admission.payers.perHour = 2
	u := &unsettled{tx: s.tx(0, 0, "")}
	send := func(u *unsettled) bool {
		return s.strategy.(*direct).sendWaves(t.Context(), []*attempt{{payment: u}}, at(1))
	}

	s.node.fees = 0
	for range 3 {
		require.False(t, send(u))
	}
	require.Equal(t, map[string]bool{"sponsor_dry": true}, s.loggedFailures)
	require.Equal(t, 3.0, s.metric("allegro_settle_submissions_total"))
	done, tried := s.Submission(u.tx.ID())
	require.True(t, tried)
	require.Equal(t, uint64(3), done.Attempts)
	require.Equal(t, "sponsor_dry", done.Result)
	require.ErrorIs(t, done.Err, errSponsorEmpty)

	s.node.err = tempo.ErrUnreachable
	s.sponsor.at = at(7) // so that it is read again
	require.False(t, send(u))
	require.Equal(t, map[string]bool{"sponsor_dry": true, "error": true}, s.loggedFailures)

	s.node.err, s.node.fees = nil, 1_000_000
	require.True(t, send(u))
	require.Empty(t, s.loggedFailures)
	require.Len(t, s.node.took(), 1)
	done, _ = s.Submission(u.tx.ID())
	require.Equal(t, uint64(5), done.Attempts)
	require.Equal(t, "ok", done.Result)
	require.NoError(t, done.Err)
	require.False(t, done.Last.IsZero())

	for i := range 3 { // the payer's limit of two applies to votes only
		require.True(t, send(&unsettled{tx: s.tx(0, uint64(i), "more")}))
	}
	require.Empty(t, s.loggedFailures)
}

// A missing fee token is reported, because nothing would settle and the failed balance read does not explain why.
func TestAMissingFeeTokenIsNamed(t *testing.T) {
	s := newSettling(t)
	s.node.err = tempo.ErrUnreachable
	require.Error(t, s.sponsor.refresh(t.Context(), at(1)))
	require.Equal(t, health.OK, s.judgeSponsor(health.OK).Severity, "the cause is unknown")
	s.node.err = tempo.ErrBadAnswer
	require.Error(t, s.sponsor.refresh(t.Context(), at(1)))
	finding := s.judgeSponsor(health.OK)
	require.Equal(t, health.Down, finding.Severity)
	require.Contains(t, finding.Text, "has no token "+s.cfg.FeeToken.Hex())
	s.node.err, s.node.fees = nil, 1<<60
	require.NoError(t, s.sponsor.refresh(t.Context(), at(1)))
	require.Equal(t, health.OK, s.judgeSponsor(health.OK).Severity)
}
