package share

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
)

type slowQuorum struct {
	Replica
	took time.Duration
}

func (r slowQuorum) QuorumTime(fastpay.ID) time.Duration { return r.took }

func TestWaitForVotesFollowsTheQuorumTime(t *testing.T) {
	for took, want := range map[time.Duration]time.Duration{0: minVoteDelay, 200 * time.Millisecond: 200 * time.Millisecond, time.Hour: maxVoteDelay} {
		synctest.Test(t, func(t *testing.T) {
			s, start := New(slowQuorum{took: took}, nil), time.Now()
			for overdue := 0; overdue == 0; overdue = len(s.overdue()) {
				s.Share(fastpay.ID{1}) // a repeated request does not restart the wait
				<-s.due
			}
			require.Equal(t, want, time.Since(start))
			require.Empty(t, s.requested)
		})
	}
}
