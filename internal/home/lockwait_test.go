package home

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// On a busy machine, the wait can end before the first attempt.
func TestFreeLockIsTakenAfterTheWaitHasEnded(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	l, _, err := lock(t.Context(), 0, path, Holder{PID: 7})
	require.NoError(t, err)
	_, holder, err := lock(t.Context(), 0, path, Holder{PID: 8})
	require.ErrorIs(t, err, ErrInUse)
	require.Equal(t, 7, holder.PID)
	require.NoError(t, l.Free())
}
