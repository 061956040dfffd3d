//go:build e2e

package main

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/tempo/anvil/anviltest"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestVaultReservePaysForAnExit(t *testing.T) {
	t.Parallel()
	for baseFee, want := range map[uint64]struct {
		reserve uint64
		told    string
	}{
		devchain.MinBaseFee: {cent, keepACent},
		8_250_000_000:       {cent, keepACent},
		devchain.MaxBaseFee: {14_500, "keep 0.0145 outside for the fees of an exit: gas is so dear now that a cent would not do"},
	} {
		t.Run(fmt.Sprint(baseFee), func(t *testing.T) {
			l, pass := vaultLabOnAnvil(t, baseFee)
			stays, told := l.depositAll()
			require.Contains(t, told, want.told)
			require.GreaterOrEqual(t, stays, want.reserve)
			require.Less(t, stays-want.reserve, tippedFee(depositGas, baseFee).Uint64(), "what the deposit did not use of its own fee")
			require.NoError(t, l.exitWith(want.reserve, pass))
		})
	}
}

func TestVaultExitSaysWhatACentLacks(t *testing.T) {
	l, pass := vaultLabOnAnvil(t, devchain.MaxBaseFee)
	require.ErrorContains(t, l.exitWith(cent, pass), "the fee can be 0.0143")
}

// vaultLabOnAnvil opens a vault on an anvil whose blocks all have one base fee. pass moves its clock on.
func vaultLabOnAnvil(t *testing.T, baseFee uint64) (l *vaultLab, pass func(time.Duration)) {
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
	return newVaultLab(t, func(opts tempo.Options) *tempo.Chain {
		chain, err := tempo.Dial(t.Context(), process.URL(), opts)
		require.NoError(t, err)
		return chain
	}), pass
}
