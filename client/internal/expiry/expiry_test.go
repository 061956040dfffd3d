package expiry_test

import (
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client/internal/expiry"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

func TestQueueReturnsTheEarliestExpiry(t *testing.T) {
	var q expiry.Queue
	expiries := []uint64{30, 0, 10, 20, 10, 31}
	for i, at := range expiries {
		q.Add(common.Hash{byte(i)}, at)
	}
	q.Remove(common.Hash{3}, expiries[3])
	var passed []byte
	for note, ok := q.FirstPassed(time.Unix(30, 0)); ok; note, ok = q.FirstPassed(time.Unix(30, 0)) {
		passed = append(passed, note[0])
		q.Remove(note, expiries[note[0]])
	}
	require.Equal(t, []byte{2, 4, 0}, passed)
}
