//go:build e2e

package vault

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/tempo/anvil/anviltest"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	contract "github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestVaultReservePaysForAnExit(t *testing.T) {
	t.Parallel()
	for baseFee, want := range map[uint64]uint64{devchain.MinBaseFee: MinExitReserve, 8_250_000_000: MinExitReserve, devchain.MaxBaseFee: 14_500} {
		t.Run(fmt.Sprint(baseFee), func(t *testing.T) {
			l, pass := labOnAnvil(t, baseFee)
			stays, reserve := l.depositAll()
			require.Equal(t, want, reserve)
			require.GreaterOrEqual(t, stays, reserve)
			require.Less(t, stays-reserve, tippedFee(depositGas, baseFee).Uint64(), "the unused part of the deposit's own fee")
			require.NoError(t, l.exitWith(reserve, pass))
		})
	}
}

func TestVaultExitReportsTheFeeShortfall(t *testing.T) {
	l, pass := labOnAnvil(t, devchain.MaxBaseFee)
	require.ErrorContains(t, l.exitWith(MinExitReserve, pass), "the fee can be up to 0.0143")
}

// labOnAnvil opens a vault on an anvil with a constant base fee. pass advances its clock.
func labOnAnvil(t *testing.T, baseFee uint64) (l *lab, pass func(time.Duration)) {
	t.Parallel()
	process := anviltest.Start(t, anvil.Options{Hardfork: "t4", OwnFees: true})
	node, err := rpc.DialContext(t.Context(), process.URL())
	require.NoError(t, err)
	t.Cleanup(node.Close)
	var mining sync.Mutex
	pass = func(d time.Duration) {
		mining.Lock()
		defer mining.Unlock()
		assert.NoError(t, node.Call(nil, "evm_increaseTime", int(d/time.Second)))
		assert.NoError(t, node.Call(nil, "anvil_setNextBlockBaseFeePerGas", hexutil.Uint64(baseFee)))
		assert.NoError(t, node.Call(nil, "evm_mine"))
	}
	var miner sync.WaitGroup
	t.Cleanup(miner.Wait)
	miner.Go(func() {
		for blocks := time.Tick(150 * time.Millisecond); t.Context().Err() == nil; <-blocks {
			pass(0)
		}
	})
	l = newLab(t, contract.V2, func(opts tempo.Options) *tempo.Chain {
		chain, err := tempo.Dial(t.Context(), process.URL(), opts)
		require.NoError(t, err)
		return chain
	})
	l.open()
	return l, pass
}
