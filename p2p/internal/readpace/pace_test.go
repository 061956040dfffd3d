package readpace

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// laneQuestions returns questions about n lanes, which differ from those of other groups.
func laneQuestions(group byte, n int, urgent bool) (questions []fastpay.LaneQuestion) {
	for i := range n {
		questions = append(questions, fastpay.LaneQuestion{Lane: fastpay.Lane{Sender: common.Address{group, byte(i)}}, Urgent: urgent})
	}
	return questions
}

func TestLanesWithoutVotesArePaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, free, paid := New(), laneQuestions(0, 100, false), laneQuestions(1, 100, true)
		require.Equal(t, free[:pacedLanes], p.Take(free))
		require.Nil(t, p.Due(), "the others wait for the block")

		began := time.Now()
		require.Equal(t, paid, p.Take(slices.Concat(paid, free)))
		require.Equal(t, began.Add(paceInterval), <-p.Due())
		require.Equal(t, free[pacedLanes:2*pacedLanes], p.Take(free))
		require.Negative(t, p.Pause())

		require.Empty(t, p.Take(laneQuestions(2, MaxListed, false)))
		require.Equal(t, paceInterval, p.Pause(), "a flood is not listed again at once")
	})
}

func TestUnansweredQuestionsAreRepeatedOncePerCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, open := New(), laneQuestions(0, pacedLanes+1, true)
		require.Equal(t, open, p.TakeAll(open))
		require.Empty(t, p.Take(open))

		p.Renew()
		require.Equal(t, open[:pacedLanes], p.Take(open))
		open[0].Balance = true
		require.Equal(t, open[:1], p.Take(open), "a changed question is new")
		<-p.Due()
		require.Equal(t, open[pacedLanes:], p.Take(open))
		require.Nil(t, p.Due())
	})
}

func TestBackOffDelaysTheNextRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New()
		require.Negative(t, p.Pause())
		p.BackOff()
		p.Renew()
		require.Equal(t, paceInterval, p.Pause(), "further requests do not end the pause")
	})
}
