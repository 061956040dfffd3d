//go:build e2e

package relay

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// When a holder never signs, the waiting callers get the slot one at a time.
func TestWaiterGetsASlotExclusively(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := reservations{now: time.Now, byLane: make(map[common.Hash]*reservation)}
		lane, start := common.Hash{1}, time.Now()
		_, err := p.acquire(t.Context(), lane) // this caller never releases the slot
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
		time.Sleep(reserveTime / 2) // signing takes a while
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
