package outcomes

import (
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

func TestQueueHoldsEachLaneOnceUpToItsLimit(t *testing.T) {
	q := newQueue(func(_ *fastpay.Board, l lane) []uint64 { return make([]uint64, l.nonce) })
	owner := func(i int) common.Address { return common.Address{byte(i >> 8), byte(i)} }
	add := func(i int, nonce uint64) bool {
		return q.add(nil, lane{Lane: fastpay.Lane{Sender: owner(i)}, nonce: nonce})
	}
	for nonce := range uint64(3) {
		for i := range maxQueued {
			require.True(t, add(i, nonce))
		}
	}
	require.False(t, add(maxQueued, 1))
	require.True(t, add(maxQueued, 0), "it needs no search")

	taken := 0
	for len(q.filled) > 0 && q.wait(t.Context()) {
		slots := q.take(nil)
		require.Len(t, slots, maxSlots)
		require.Equal(t, owner(taken/2), slots[0].Owner)
		taken += len(slots)
	}
	require.Equal(t, 2*maxQueued, taken)
	require.Empty(t, q.lanes)
}
