package settle

import (
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/stretchr/testify/require"
)

// Two blocks arrive between two reads of the settler, and the Board has no room for finished payments.
func TestPaymentIsNotEvictedBeforeItIsClosed(t *testing.T) {
	s := newFixture(t, fastpay.PaymentLane)
	limits := fastpay.DefaultBoardLimits()
	limits.Settled = 0
	r, err := replica.New(replica.Config{Rules: s.cfg.Rules, Limits: limits, Now: s.cfg.Now})
	require.NoError(t, err)
	s.cfg.Replica = r
	advance := func(height uint64, outcomes ...tx76.Outcome) {
		r.Advance(fastpay.ChainView{Latest: at(height), Finalized: at(height), Outcomes: outcomes}, s.now)
	}
	advance(1)
	tx := s.tx(0, 0, "")
	s.certify(tx)
	s.node.refuse, s.node.reason = 1, tempo.ErrOutbid
	s.settle(t.Context(), s.follow())
	require.Equal(t, health.Degraded, s.judgePrice(health.OK).Severity)

	advance(2, outcomeOf(s.committee, tx, 2))
	advance(3)
	s.follow()
	require.Empty(t, s.open)
	require.Equal(t, health.OK, s.judgePrice(health.Degraded).Severity)
	advance(4)
	require.Equal(t, fastpay.StageUnknown, s.stage(tx))
}
