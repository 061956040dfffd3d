package relay

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// Of those who wait for a slot that somebody keeps without signing, each has it for its time.
func TestWhoWaitsForASlotHasItAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := reservations{now: time.Now, byLane: make(map[common.Hash]*reservation)}
		lane, start := common.Hash{1}, time.Now()
		_, err := p.acquire(t.Context(), lane) // whose window is closed then
		require.NoError(t, err)
		got := make(chan *reservation)
		for range 2 {
			go func() {
				mine, err := p.acquire(t.Context(), lane)
				if err != nil {
					mine = nil
				}
				got <- mine
			}()
		}
		first := <-got
		require.NotNil(t, first)
		require.Equal(t, reserveTime, time.Since(start))
		time.Sleep(reserveTime / 2) // it signs
		select {
		case <-got:
			t.Fatal("two callers hold the slot")
		default:
		}
		p.release(lane, first)
		require.NotNil(t, <-got)
		require.Equal(t, reserveTime+reserveTime/2, time.Since(start))
	})
}
