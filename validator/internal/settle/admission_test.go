package settle

import (
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// newAdmitting returns a fixture whose sponsor can pay for two payments of one unit each.
func newAdmitting(t *testing.T) *fixture {
	s := newSettling(t)
	s.sponsor.lastBalance.Store(uint256.NewInt(2))
	return s
}

func (s *fixture) admit(tx *fastpay.Tx) error {
	return s.admission.admit(s.committee, &fastpay.Promise{Tx: tx}, 0)
}

// Votes that get no QC hold their reservations briefly. A QC that comes later is sponsored, and counts again.
func TestReservationWithoutAQCLapses(t *testing.T) {
	s := newAdmitting(t)
	a, b, c := s.tx(0, 0, ""), s.tx(1, 0, ""), s.tx(2, 0, "")
	require.NoError(t, s.admit(a))
	require.NoError(t, s.admit(b))
	require.NoError(t, s.admit(b), "it has its reservation")
	require.ErrorIs(t, s.admit(c), fastpay.SponsorUnfunded)

	s.certify(a)
	s.follow()
	s.now = s.now.Add(lease)
	require.NoError(t, s.admit(c))
	require.ErrorIs(t, s.admit(s.tx(3, 0, "")), fastpay.SponsorUnfunded, "the certified payment keeps its reservation")

	s.certify(b)
	s.follow()
	require.EqualValues(t, 3, s.admission.status().reserved)
}

func TestReservationEndsWithItsPayment(t *testing.T) {
	s := newAdmitting(t)
	executed, forgotten := s.tx(0, 0, ""), s.tx(1, 0, "")
	s.certify(executed, forgotten)
	reserved := func(view fastpay.ChainView) int64 {
		s.cfg.Replica.Advance(view, s.now)
		s.follow()
		return s.admission.status().reserved
	}
	require.EqualValues(t, 2, reserved(fastpay.ChainView{Latest: at(2), Finalized: at(1), Outcomes: []tx76.Outcome{outcomeOf(s.committee, executed, 2)}}))
	require.EqualValues(t, 1, reserved(fastpay.ChainView{Latest: at(2), Finalized: at(2)}))
	late := at(3)
	late.Time = forgotten.Envelope().ValidBefore
	require.Zero(t, reserved(fastpay.ChainView{Latest: late, Finalized: late}), "the node never reported its outcome")
}

func TestRefusalDoesNotCountAgainstThePayer(t *testing.T) {
	s := newSettling(t)
	s.admission.payers.perHour = 2
	admit := func(seq uint64) error { return s.admit(s.tx(0, seq, "")) }
	require.ErrorIs(t, admit(0), ErrBalanceUnknown)
	s.sponsor.lastBalance.Store(new(uint256.Int))
	for range 3 {
		require.ErrorIs(t, admit(0), fastpay.SponsorUnfunded)
	}
	s.sponsor.lastBalance.Store(uint256.NewInt(100))
	require.NoError(t, admit(0))
	require.NoError(t, admit(1))
	require.ErrorIs(t, admit(2), fastpay.PayerLimit)
	require.EqualValues(t, 2, s.admission.status().reserved)
}

func TestBudgetIsNetOfFeesAndRenewed(t *testing.T) {
	b := newSettling(t).books
	b.budget = 3_600
	for _, step := range []struct {
		name                string
		time                uint64
		earned, spent, want int64
	}{
		{"gas", 0, 0, 1_000, 2_600},
		{"time", 100, 0, 0, 2_700},
		{"fees", 100, 500, 100, 3_100},
		{"a profit is not saved up", 100, 9_000, 0, 3_600},
		{"an overdraft counts for an hour at most", 100, 0, 50_000, -3_600},
		{"two hours later", 7_300, 0, 0, 3_600},
	} {
		b.book(step.time, step.earned, step.spent)
		require.Equal(t, step.want, b.remaining(), step.name)
	}
	earned, spent := b.lastHour()
	require.Zero(t, earned+spent)
}

// Payments after a gap are retried less and less often, hold no reservation, and settle once the gap is filled.
func TestStuckPaymentsBackOff(t *testing.T) {
	s := newSettling(t)
	txs := s.lane(0, 20)
	s.certify(txs[1:]...)
	s.settle(t.Context(), s.follow())
	looks := 0
	for range 100 {
		s.now = s.now.Add(time.Second)
		due := s.due()
		looks += len(due)
		s.settle(t.Context(), due)
	}
	require.LessOrEqual(t, looks, 10*len(txs))
	require.Empty(t, s.node.took())
	require.Zero(t, s.admission.status().reserved)

	s.certify(txs[0])
	s.settle(t.Context(), s.follow())
	s.pass(maxBackoff)
	require.Len(t, s.node.took(), len(txs))
	require.EqualValues(t, len(txs), s.admission.status().reserved)
}
