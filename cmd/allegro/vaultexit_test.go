package main

import (
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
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
