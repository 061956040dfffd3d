package validator

import (
	"context"
	"testing"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// floodedScan returns a scan of a chain in which each block has the given number of transfers. A page has one block.
func floodedScan(transfers int, amount uint64) *approvalScan {
	return &approvalScan{next: 1, pager: func(_ context.Context, _, _ common.Address, from, _ uint64) ([]tempo.Memo, uint64, error) {
		memos := make([]tempo.Memo, transfers)
		for i := range memos {
			memos[i].Block.Number = from
			memos[i].Amount.SetUint64(amount)
		}
		return memos, from, nil
	}}
}

func TestApprovalScanPausesAtItsLimit(t *testing.T) {
	const perBlock, final = maxUnapplied / 4, 6
	s := floodedScan(perBlock, 1)
	var applied []uint64
	apply := func(b approvalBlock) error {
		require.Len(t, b.approvals, perBlock)
		applied = append(applied, b.number)
		return nil
	}
	for range 3 { // the proposal is missing
		require.NoError(t, s.fill(t.Context(), final))
		require.ErrorIs(t, s.drain(func(approvalBlock) error { return errNoProposal }), errNoProposal)
		require.Equal(t, maxUnapplied, s.count)
	}
	require.NoError(t, s.drain(apply))
	require.NoError(t, s.fill(t.Context(), final))
	require.NoError(t, s.drain(apply))
	require.Equal(t, []uint64{1, 2, 3, 4, 5, 6}, applied)
	require.Zero(t, s.count)
}

func TestApprovalScanKeepsNoTransferOfZero(t *testing.T) {
	s := floodedScan(maxUnapplied, 0)
	require.NoError(t, s.fill(t.Context(), 2))
	require.EqualValues(t, 3, s.next)
	require.Empty(t, s.unapplied)
}
