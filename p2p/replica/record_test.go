package replica_test

import (
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/stretchr/testify/require"
)

// If CameToNothing is true a request may be paid again, so no money may have moved or be able to.
func TestCameToNothingMeansNoMoneyCanMove(t *testing.T) {
	for _, stage := range []fastpay.Stage{
		fastpay.StageUnknown, fastpay.StageAccepted, fastpay.StageCertified, fastpay.StageIncluded, fastpay.StageFinalized, fastpay.StageRejected,
	} {
		require.False(t, (&replica.Record{Stage: stage, Final: true}).CameToNothing(), stage)
	}
	require.True(t, (&replica.Record{Stage: fastpay.StageExpired}).CameToNothing())
	for _, stage := range []fastpay.Stage{fastpay.StageFailed, fastpay.StageConflicted} {
		of := func(final bool, cause fastpay.Cause) bool {
			return (&replica.Record{Stage: stage, Final: final, Evidence: &fastpay.StageEvidence{Cause: cause}}).CameToNothing()
		}
		require.True(t, of(true, fastpay.CauseSlotTaken), stage)
		require.False(t, of(false, fastpay.CauseSlotTaken), "%s: its block may be reverted", stage)
		require.False(t, of(true, fastpay.CauseRedirected), "%s: the money went elsewhere", stage)
	}
}
