package share

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
)

func TestWaitForVotesFollowsTheQuorumTime(t *testing.T) {
	for took, want := range map[time.Duration]time.Duration{0: minVoteDelay, 200 * time.Millisecond: 200 * time.Millisecond, time.Hour: maxVoteDelay} {
		synctest.Test(t, func(t *testing.T) {
			w, start := newVoteWait(func(fastpay.ID) time.Duration { return took }), time.Now()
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
		w, start := newVoteWait(func(fastpay.ID) time.Duration { return time.Hour }), time.Now()
		w.setSkip(true)
		for _, want := range []time.Duration{0, minVoteDelay, 2 * minVoteDelay} {
			w.add(fastpay.ID{1})
			<-w.due
			require.Len(t, w.overdue(), 1)
			require.Equal(t, want, time.Since(start))
		}
	})
}
