package fastpay

import (
	"fmt"
	"testing"
)

func TestStagesRiseAndEnd(t *testing.T) {
	good := []Stage{StageUnknown, StageAccepted, StageCertified, StageQueuedOnchain, StageIncluded, StageFinalized}
	for i, s := range good {
		equal(t, "rank of "+string(s), s.Rank(), i)
		equal(t, "terminal: "+string(s), s.Terminal(), s == StageFinalized)
	}
	bad := []Stage{StageRejected, StageExpired, StageConflicted, StageFailed}
	equal(t, "all stages", fmt.Sprint(Stages()), fmt.Sprint(append(good[1:], bad...)))
	for _, s := range bad {
		equal(t, "rank of "+string(s), s.Rank(), 0)
		equal(t, "terminal: "+string(s), s.Terminal(), true)
	}
}

// Each stage is in the table once, has a guarantee with an explanation, and has consistent properties.
func TestTheTableOfStagesIsWhole(t *testing.T) {
	seen := make(map[Stage]bool)
	for i, row := range stages {
		s := row.stage
		equal(t, "a second row of "+string(s), seen[s], false)
		seen[s] = true
		equal(t, "row of "+string(s), s.row(), &stages[i])
		word, why := s.Guarantee()
		want := "none"
		if s.Rank() >= StageCertified.Rank() {
			want = "conditional"
		}
		if s.Terminal() && !s.BadEnd() {
			want = "final"
		}
		equal(t, "guarantee of "+string(s), word, want)
		equal(t, "has an explanation: "+string(s), why != "", true)
		equal(t, "awaits a quorum: "+string(s), s.AwaitsQuorum(), s == StageUnknown || s == StageAccepted)
		equal(t, "bad end: "+string(s), s.BadEnd(), s.Terminal() && s != StageFinalized)
		if s.Rank() > 0 {
			equal(t, "executed: "+string(s), s.Executed(), s.Rank() >= StageIncluded.Rank())
		}
	}
	equal(t, "a word that is no stage", Stage("TOMORROW").row(), StageUnknown.row())
}
