package settle

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// waitingPayments returns the backlog of a number of payments in ordinary accounts, with a block each second.
func waitingPayments(count int64) *backlog {
	b := newBacklog(paymentLane, time.Second)
	b.observe(1, 0, 0)
	b.gas = count * transferGas
	return &b
}

// execute applies a block that executes payments, which new ones replace. It returns the estimated wait in seconds.
func (b *backlog) execute(payments uint64) float64 {
	b.observe(b.height+1, b.gas, payments*transferGas)
	return b.load().wait.Seconds()
}

func TestEmptyBlocksAfterABurstCauseNoRefusal(t *testing.T) {
	b := waitingPayments(50_000)
	for range 4 {
		b.execute(0)
		require.True(t, b.load().admits(10*time.Minute, 5*time.Minute))
	}
}

// The backlog is as long as admission allows, and the chain is a quarter slower than estimated.
func TestLongestBacklogMakesNoPaymentUrgent(t *testing.T) {
	const life = 10 * time.Minute
	s := newSettling(t)
	s.load.gas = smallBacklog + 1
	for s.load.admits(life, s.cfg.urgency()) {
		s.load.wait += time.Second
	}
	require.Greater(t, s.load.wait, time.Minute)
	s.headSeen = s.now
	s.now = s.now.Add(s.load.wait * 5 / 4)
	require.Positive(t, s.slack(&unsettled{deadline: uint64(life.Seconds())}))
}

// The nodes pass on 1,000 payments every 20 blocks, so the true wait is 400 s. The estimate stays above half of that.
func TestRareLargeBlocksDoNotHideABacklog(t *testing.T) {
	b := waitingPayments(20_000)
	for block := 1; block <= 1_000; block++ {
		var payments uint64
		if block%20 == 0 {
			payments = 1_000
		}
		if wait := b.execute(payments); block >= 60 {
			require.Greater(t, wait, 200.0, "block %d", block)
		}
	}
}

func TestEstimateFollowsTheNodes(t *testing.T) {
	b := waitingPayments(20_000)
	run := func(blocks int, payments uint64) (wait float64) {
		for range blocks {
			wait = b.execute(payments)
		}
		return wait
	}
	require.InEpsilon(t, 200, run(20, 100), 0.1)
	require.InEpsilon(t, 4, run(10_000, 5_000), 0.1)
	require.InEpsilon(t, 200, run(1_000, 100), 0.1, "a long history is forgotten")

	b.gas = smallBacklog
	run(10, 100)
	b.gas = 20_000 * transferGas
	require.Less(t, b.load().wait, 5*time.Second, "a later burst starts with a new estimate")
}

// The nodes accept 25 payments a block. The backlog becomes small for some blocks, and then a burst needs 200 s.
func TestEstimateRecoversGradually(t *testing.T) {
	admitsBurstAfter := func(blocks int) bool {
		b := waitingPayments(5_000)
		for range 50 {
			b.execute(25)
		}
		b.gas = smallBacklog
		for range blocks {
			b.execute(25)
		}
		b.gas = 5_000 * transferGas
		return b.load().admits(2*time.Minute, 15*time.Second)
	}
	require.False(t, admitsBurstAfter(1))
	require.False(t, admitsBurstAfter(3))
	require.True(t, admitsBurstAfter(15))
}
