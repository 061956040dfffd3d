package share

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
)

func allVoted(fastpay.ID) time.Duration { return 0 }

func TestWaitForVotesFollowsTheQuorumTime(t *testing.T) {
	for took, want := range map[time.Duration]time.Duration{0: minVoteDelay, 200 * time.Millisecond: 200 * time.Millisecond, time.Hour: maxVoteDelay} {
		synctest.Test(t, func(t *testing.T) {
			w, start := newVoteWait(func(fastpay.ID) time.Duration { return took }, allVoted), time.Now()
			for overdue := 0; overdue == 0; overdue = len(w.overdue()) {
				w.add(fastpay.ID{1}) // a repeated request does not restart the wait
				<-w.due
			}
			require.Equal(t, want, time.Since(start))
			require.Empty(t, w.requested)
		})
	}
}

func TestSkippedWaitStillGathersPayments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, start := newVoteWait(func(fastpay.ID) time.Duration { return time.Hour }, allVoted), time.Now()
		w.setSkip(true)
		for _, want := range []time.Duration{0, minVoteDelay, 2 * minVoteDelay} {
			w.add(fastpay.ID{1})
			<-w.due
			require.Len(t, w.overdue(), 1)
			require.Equal(t, want, time.Since(start))
		}
	})
}

// A busy validator misses the wait for many payments in a row. Skipping the wait would add to its load.
func TestBurstOfLateVotesKeepsTheWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newVoteWait(func(fastpay.ID) time.Duration { return 0 }, func(fastpay.ID) time.Duration { return time.Hour })
		for start := time.Now(); time.Since(start) <= time.Second; {
			require.False(t, w.useless())
			w.add(fastpay.ID{1})
			<-w.due
			require.Len(t, w.overdue(), 1)
		}
		require.True(t, w.useless())
		w.lag.Observe(time.Now().Add(-time.Second))
		require.False(t, w.useless(), "the payee itself is late")
	})
}
