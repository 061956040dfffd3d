//go:build e2e

package client_test

import (
	"context"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// A directory, a network file and a chain node are enough to run a client.
func TestOpenAndCreate(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cfg := testnet.DefaultConfig()
	cfg.Aggregators, cfg.BlockTime, cfg.Dir = 0, time.Second, "net"
	disks := make(map[string]vfs.FS)
	cfg.FS = func(name string) vfs.FS {
		if disks[name] == nil {
			disks[name] = vfs.NewMem()
		}
		return disks[name]
	}
	network, err := testnet.Start(ctx, cfg)
	require.NoError(t, err)
	defer func() { require.NoError(t, network.Close()) }()
	node := httptest.NewServer(network.Chain.Handler())
	defer node.Close()
	data, err := network.File().Encode()
	require.NoError(t, err)
	dir := t.TempDir()
	file, home := filepath.Join(dir, "network.toml"), filepath.Join(dir, "till")
	require.NoError(t, os.WriteFile(file, data, 0o600))

	till, err := client.Create(ctx, home, file, node.URL)
	require.NoError(t, err)
	require.NoError(t, till.WaitReady(ctx))
	_, err = client.Open(ctx, home)
	require.ErrorContains(t, err, "is in use by pid")
	customer, err := till.NewAccount()
	require.NoError(t, err)
	require.NoError(t, till.Close())
	require.NoError(t, till.Close(), "once more")

	again, err := client.Open(ctx, home)
	require.NoError(t, err)
	require.Equal(t, []common.Address{till.Address(), customer}, again.Accounts())
	require.Equal(t, network.File().Digest(), again.Network().Digest())
	id, err := network.Peer("alice").Client.Pay(ctx, client.Order{
		To: customer, Asset: testnet.Asset, Amount: *uint256.NewInt(testnet.Dollar), Parents: client.Parents{Auto: true},
	})
	require.NoError(t, err)
	stage, err := again.Wait(ctx, id, fastpay.StageCertified)
	require.NoError(t, err)
	require.GreaterOrEqual(t, stage.Rank(), fastpay.StageCertified.Rank())
	ended, end := context.WithCancel(ctx)
	end()
	require.NoError(t, again.Run(ended))

	for _, name := range []string{"dave", "edgar"} {
		require.NoError(t, network.Peer(name).Stop())
	}
	alone, err := client.Open(ctx, home)
	require.NoError(t, err)
	soon, stop := context.WithTimeout(ctx, time.Second)
	defer stop()
	require.ErrorContains(t, alone.WaitReady(soon), "(dave)")
	require.NoError(t, alone.Close())
}
