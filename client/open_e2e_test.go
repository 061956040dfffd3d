//go:build e2e

package client_test

import (
	"context"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// createOnTestnet starts a network, and creates a client for it in a new directory. The caller closes the client.
func createOnTestnet(t *testing.T, ctx context.Context, cfg testnet.Config) (_ *testnet.Network, _ *client.Client, dir string) {
	t.Helper()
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
	t.Cleanup(func() { require.NoError(t, network.Close()) })
	node := httptest.NewServer(network.Chain.Handler())
	t.Cleanup(node.Close)
	data, err := network.File().Encode()
	require.NoError(t, err)
	file, dir := filepath.Join(t.TempDir(), "network.toml"), filepath.Join(t.TempDir(), "till")
	require.NoError(t, os.WriteFile(file, data, 0o600))
	till, err := client.Create(ctx, dir, file, node.URL)
	require.NoError(t, err)
	return network, till, dir
}

// A directory, a network file and a chain node are enough to run a client.
func TestOpenAndCreate(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	network, till, dir := createOnTestnet(t, ctx, testnet.DefaultConfig())
	require.NoError(t, till.WaitReady(ctx))
	_, err := client.Open(ctx, dir)
	require.ErrorContains(t, err, "is in use by pid")
	customer, err := till.NewAccount()
	require.NoError(t, err)
	require.NoError(t, till.Close())
	require.NoError(t, till.Close(), "once more")

	again, err := client.Open(ctx, dir)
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
	alone, err := client.Open(ctx, dir)
	require.NoError(t, err)
	soon, stop := context.WithTimeout(ctx, time.Second)
	defer stop()
	require.ErrorContains(t, alone.WaitReady(soon), "(dave)")
	require.NoError(t, alone.Close())
}

func TestDeliveryConcurrencyComesFromTheConfigFile(t *testing.T) {
	const concurrency = orders.DefaultConcurrency + 1
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cfg := testnet.DefaultConfig()
	cfg.MoreAccounts = concurrency
	network, till, dir := createOnTestnet(t, ctx, cfg)
	require.NoError(t, till.Close())
	h, err := home.Open(dir, os.LookupEnv)
	require.NoError(t, err)
	_, err = h.Set("delivery.concurrency", strconv.Itoa(concurrency))
	require.NoError(t, err)

	started := make(chan struct{}, concurrency)
	till, err = client.Open(ctx, dir, func(cfg *client.Config) {
		cfg.Deliverer = orders.DelivererFunc(func(ctx context.Context, _ fastpay.ID, _ orders.Message) error {
			started <- struct{}{}
			<-ctx.Done()
			return ctx.Err()
		})
	})
	require.NoError(t, err)
	defer func() { require.NoError(t, till.Close()) }()
	for _, payer := range cfg.MoreKeys("alice") {
		_, err := network.Peer("alice").Client.Pay(ctx, client.Order{
			From: crypto.PubkeyToAddress(payer.PublicKey), To: till.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(1),
		})
		require.NoError(t, err)
	}
	for running := range concurrency {
		select {
		case <-started:
		case <-ctx.Done():
			t.Fatalf("%d deliveries run at once, want %d", running, concurrency)
		}
	}
}
