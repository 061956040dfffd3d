package replica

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
		p, free, paid := newQuestionPace(), laneQuestions(0, 100, false), laneQuestions(1, 100, true)
		require.Equal(t, free[:pacedLanes], p.take(free))
		require.Nil(t, p.due, "the others wait for the block")

		began := time.Now()
		require.Equal(t, paid, p.take(slices.Concat(paid, free)))
		require.Equal(t, began.Add(paceInterval), <-p.due)
		require.Equal(t, free[pacedLanes:2*pacedLanes], p.take(free))
		require.Zero(t, p.resume)

		require.Empty(t, p.take(laneQuestions(2, maxQuestions, false)))
		require.Equal(t, paceInterval, time.Until(p.resume), "a flood is not listed again at once")
	})
}

func TestUnansweredQuestionsAreRepeatedOncePerCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, open := newQuestionPace(), laneQuestions(0, pacedLanes+1, true)
		require.Equal(t, open, p.takeAll(open))
		require.Empty(t, p.take(open))

		clear(p.asked) // as after AskNode
		require.Equal(t, open[:pacedLanes], p.take(open))
		open[0].Balance = true
		require.Equal(t, open[:1], p.take(open), "a changed question is new")
		<-p.due
		require.Equal(t, open[pacedLanes:], p.take(open))
		require.Nil(t, p.due)
	})
}
