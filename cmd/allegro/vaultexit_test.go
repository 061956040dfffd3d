package main

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/tempo/anvil/anviltest"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/urfave/cli/v3"
)

// newcomer is an account that has never made a transaction, with some units outside, and what its commands print.
func (l *vaultLab) newcomer(units uint64) (*safe, *strings.Builder) {
	key, err := crypto.GenerateKey()
	require.NoError(l.t, err)
	s, told := *l.safe, new(strings.Builder)
	s.payer.Key, s.owner, s.cmd = key, crypto.PubkeyToAddress(key.PublicKey), &cli.Command{Writer: told}
	_, err = l.transact(l.t.Context(), depositGas, tx76.Call{To: &tempo.PathUSD, Input: tempo.EncodeTransferWithMemo(s.owner, uint256.NewInt(units), common.Hash{})})
	require.NoError(l.t, err)
	return &s, told
}

// exitWith has an account with some units outside ask for an exit, and returns what comes of its second call.
func (l *vaultLab) exitWith(units uint64, pass func(time.Duration)) error {
	s, told := l.newcomer(units)
	l.send(l.pay(1, l.payer.Key, s.owner, 100))
	exit := vaultExit{caller: s.owner, owner: s.owner, asset: l.deposit().asset}
	require.NoError(l.t, s.carryOut(l.t.Context(), exit, false))
	pass(11 * time.Minute)
	err := s.carryOut(l.t.Context(), exit, false)
	if err == nil {
		require.Regexp(l.t, `(?m)^100 +have left the vault`, told.String())
	}
	return err
}

// depositAll has an account with a dollar deposit all at its own cost, and returns what stays outside and what it is told.
func (l *vaultLab) depositAll() (stays uint64, text string) {
	s, told := l.newcomer(testnet.Dollar)
	asset := l.deposit().asset
	asset.Decimals = tempo.Decimals
	require.NoError(l.t, s.depositAmount(l.t.Context(), asset, "all", false))
	outside, err := s.outside(l.t.Context(), tempo.PathUSD, s.owner)
	require.NoError(l.t, err)
	return outside.Uint64(), told.String()
}

const keepACent = "keep 0.01 outside for the fees of an exit\n"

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

// The embedded chain begins at the highest base fee, and a cent does from its fourth block on.
func TestVaultCentPaysForAnExit(t *testing.T) {
	inVaultLab(t, func(l *vaultLab) {
		time.Sleep(devchain.DefaultConfig().BlockTime)
		stays, told := l.depositAll()
		require.Contains(l.t, told, keepACent)
		require.GreaterOrEqual(l.t, stays, uint64(cent))
		require.NoError(l.t, l.exitWith(cent, time.Sleep))
	})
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
