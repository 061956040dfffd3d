package settle

import (
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// newSlowSettling returns a fixture whose node takes a block time for each request. It shares the turns with a second
// validator, and has the first turn of each payment.
func newSlowSettling(t *testing.T) *fixture {
	s := newSettling(t)
	s.node.onSend = func() { s.now = s.now.Add(s.cfg.BlockTime) }
	s.cfg.Members = func(common.Hash) []p2p.MemberInfo {
		return []p2p.MemberInfo{{Index: 0, Self: true}, {Index: 1, Subscribed: true}}
	}
	return s
}

func TestSlowNodeDoesNotKeepTheSettlerFromTheBoard(t *testing.T) {
	s := newSlowSettling(t)
	for payer := range maxGroup + 1 {
		s.certify(s.tx(payer, 0, ""))
	}
	s.settle(t.Context(), s.follow())
	require.Len(t, s.node.took(), maxGroup)
	s.settle(t.Context(), s.follow())
	require.Len(t, s.node.took(), 1)
}

func TestOnlyFirstSubmissionsExtendTurns(t *testing.T) {
	s := newSlowSettling(t)
	older, later := s.tx(0, 0, ""), s.tx(1, 0, "")
	s.certify(older, later)
	turns := func() []uint64 {
		s.advanceTurn(s.open[older.ID()])
		s.advanceTurn(s.open[later.ID()])
		return []uint64{s.open[older.ID()].turns, s.open[later.ID()].turns}
	}
	s.settle(t.Context(), s.follow())
	require.Len(t, s.node.took(), 2)
	s.pass(s.cfg.BlockTime)
	require.Equal(t, []uint64{1, 0}, turns())

	s.pass(s.turnLength())
	require.Len(t, s.node.took(), 2, "the node may have lost them")
	s.now = s.now.Add(s.turnLength())
	require.Equal(t, []uint64{3, 2}, turns())
}

func TestOldExtensionDoesNotShortenATurn(t *testing.T) {
	s := newSlowSettling(t)
	s.certify(s.tx(0, 0, ""))
	s.settle(t.Context(), s.follow())
	s.now = s.now.Add(2 * s.turnLength()) // without a block

	later := s.tx(1, 0, "")
	s.certify(later)
	s.settle(t.Context(), s.follow())
	require.Equal(t, fastpay.StageQueuedOnchain, s.stage(later))
}

func TestStuckPaymentExtendsNoTurn(t *testing.T) {
	s := newSlowSettling(t)
	stuck, later := s.lane(0, 2)[1], s.tx(1, 0, "") // the predecessor of stuck is unknown
	s.certify(stuck)
	fresh := s.follow()
	s.certify(later)
	s.settle(t.Context(), append(fresh, s.follow()...))
	require.Len(t, s.node.took(), 1)

	s.pass(s.cfg.BlockTime)
	s.advanceTurn(s.open[later.ID()])
	require.EqualValues(t, 1, s.open[later.ID()].turns)
}

// A block executes the oldest and the newest payments of a backlog, while a payment between them waits.
func TestExecutedPaymentsExtendTurns(t *testing.T) {
	const enough = minProgressGas / transferGas
	for name, c := range map[string]struct {
		sharesLimit    bool
		oldest, newest int
		extended       bool
	}{
		"older payments":                        {true, enough, 0, true},
		"older payments without a shared limit": {false, enough, 0, false},
		"too few older payments":                {true, enough - 1, 0, false},
		"as many newer payments":                {true, enough, enough, true},
		"mostly newer payments":                 {true, enough / 5, enough, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSettling(t)
			s.kind.sharesLimit = c.sharesLimit
			var waiting *unsettled
			var outcomes []tx76.Outcome
			for payer, count := 0, 3*enough; payer < count; payer++ {
				tx := s.tx(payer, 0, "")
				s.certify(tx)
				s.follow()
				if payer < c.oldest || payer >= count-c.newest {
					outcomes = append(outcomes, outcomeOf(s.committee, tx, 2))
				} else {
					waiting = s.open[tx.ID()]
				}
			}
			s.cfg.Replica.Advance(fastpay.ChainView{Latest: at(2), Finalized: at(1), Outcomes: outcomes}, s.now)
			s.follow()

			s.now = s.now.Add(s.turnLength())
			s.advanceTurn(waiting)
			require.Equal(t, c.extended, waiting.turns == 0)
		})
	}
}
