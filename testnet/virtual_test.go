package testnet_test

import (
	"context"
	"crypto/ecdsa"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/suite"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// virtual is a network in virtual time: simulated links, disks that can lose
// power, and the bubble's clock.
type virtual struct {
	*testnet.Network
	net   *p2ptest.Net
	disks map[string]*vfs.MemFS
	// closers stop the additional components that a test runs.
	closers []func() error
	// wantErr is the expected error of a peer that the test has broken, or nil.
	wantErr error

	// The peers' keys, for tests that sign with them.
	accounts map[string]*ecdsa.PrivateKey
	sponsors map[string]*ecdsa.PrivateKey
	signers  map[string]validator.Signer
	shared   map[string]string // clients that pay from another client's account
}

// startVirtual starts a network inside a synctest bubble. Round trips differ per
// seed.
func startVirtual(t *testing.T, seed uint64, change func(*testnet.Config)) *virtual {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 1))
	v := &virtual{
		net:   p2ptest.NewNet(time.Duration(1+random.IntN(40)) * time.Millisecond),
		disks: make(map[string]*vfs.MemFS),

		accounts: make(map[string]*ecdsa.PrivateKey),
		sponsors: make(map[string]*ecdsa.PrivateKey),
		signers:  make(map[string]validator.Signer),
		shared:   make(map[string]string),
	}
	cfg := testnet.DefaultConfig()
	cfg.Dir, cfg.Seed = "/net", seed
	cfg.FS = func(name string) vfs.FS {
		v.disks[name] = vfs.NewCrashableMem()
		return v.disks[name]
	}
	cfg.Place = func(name string, cfg *p2p.Config) { v.net.Host(name).Configure(cfg) }
	cfg.Addresses = func(name string) []string { return []string{v.net.Host(name).Addr()} }
	if change != nil {
		change(&cfg)
	}
	editValidator, editClient := cfg.EditValidator, cfg.EditClient
	cfg.EditValidator = func(name string, c *validator.Config) {
		v.signers[name], v.sponsors[name] = c.Signer, c.Settlement.Sponsor
		if editValidator != nil {
			editValidator(name, c)
		}
	}
	cfg.EditClient = func(name string, c *client.Config) {
		if of := v.shared[name]; of != "" {
			c.Key = v.accounts[of]
		}
		v.accounts[name] = c.Key
		if editClient != nil {
			editClient(name, c)
		}
	}
	n, err := testnet.Start(t.Context(), cfg)
	require.NoError(t, err)
	v.Network = n
	return v
}

// startReady is like startVirtual, and also waits until the network is ready.
func startReady(t *testing.T, ctx context.Context, seed uint64, change func(*testnet.Config)) *virtual {
	t.Helper()
	v := startVirtual(t, seed, change)
	if err := v.WaitReady(ctx); err != nil {
		v.close(t)
		t.Fatal(err)
	}
	return v
}

// close stops the network and waits for its goroutines, as virtual time requires.
func (v *virtual) close(t *testing.T) {
	t.Helper()
	for _, stop := range v.closers {
		assert.NoError(t, stop())
	}
	if err := v.Network.Close(); v.wantErr == nil {
		assert.NoError(t, err)
	} else {
		assert.ErrorIs(t, err, v.wantErr)
	}
	v.net.Close()
	p2ptest.Settle()
	synctest.Wait()
}

// crash cuts a peer's power, and returns its disk with only the synced data.
func (v *virtual) crash(t *testing.T, name string) *vfs.MemFS {
	t.Helper()
	left := v.disks[name].CrashClone(vfs.CrashCloneCfg{})
	v.net.Host(name).Kill()
	require.NoError(t, v.Peer(name).Stop())
	return left
}

// restart brings a crashed peer back with a disk.
func (v *virtual) restart(t *testing.T, name string, disk *vfs.MemFS) {
	t.Helper()
	v.disks[name] = disk
	_, err := v.Restart(t.Context(), name, disk)
	require.NoError(t, err)
}

// TestSceneInVirtualTime plays the whole scene with all peers.
func TestSceneInVirtualTime(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, ctx context.Context, seed uint64) {
		v := startReady(t, ctx, seed, nil)
		defer v.close(t)
		res, err := v.Play(ctx, func(testnet.Event) {})
		require.NoError(t, err)
		require.Empty(t, res.Reason)
		require.Equal(t, testnet.Pass, res.Verdict)
		for _, b := range res.Balances {
			require.Equal(t, b.Want.Dec(), b.Have.Dec(), b.Name)
		}
		for _, hop := range res.Hops {
			require.Equal(t, res.Edge, hop.HeightAtQC, hop.Name)
			require.Equal(t, res.Edge+1, hop.Included, hop.Name)
		}
	})
}

// Six payments run on a chain like Tempo's: two blocks a second, instant finality, and no order of submission. Each is
// reported correctly and counted in the metrics.
func TestSceneOnAFastChain(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, ctx context.Context, seed uint64) {
		v := startVirtual(t, seed, func(cfg *testnet.Config) {
			cfg.Clients, cfg.BlockTime = testnet.SceneAccounts(6), 550*time.Millisecond
			cfg.EditFile = func(f *netfile.File) { f.Chain.FIFO = false }
			cfg.EditChain = func(c *devchain.Config) { c.FinalityLag = 0 }
		})
		defer v.close(t)
		require.Equal(t, uint64(1), v.File().Chain.BlockTimeSeconds)
		require.NoError(t, v.WaitReady(ctx))
		res, err := v.Play(ctx, func(testnet.Event) {})
		require.NoError(t, err)
		require.NotEqual(t, testnet.Failed, res.Verdict, res.Reason)
		require.Len(t, res.Hops, 6)
		for _, b := range res.Balances {
			require.Equal(t, b.Want.Dec(), b.Have.Dec(), b.Name)
		}
		last := v.Clients()[6]
		for _, hop := range res.Hops {
			findStage(t, ctx, last, hop.ID, fastpay.StageFinalized)
		}
		for _, stage := range []fastpay.Stage{fastpay.StageIncluded, fastpay.StageFinalized} {
			require.Equal(t, 6.0, metric(t, last, "allegro_tx_stage_total", prometheus.Labels{"stage": string(stage)}), stage)
		}
	})
}

// seeds is the number of seeds for tests that vary links, jitter and the moment of a fault.
const seeds = 20

// forSeeds runs a test in one bubble per seed. Without the build tag e2e it runs the first seed only.
func forSeeds(t *testing.T, run func(t *testing.T, ctx context.Context, seed uint64)) {
	for seed := range suite.Seeds(seeds) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
				defer cancel()
				run(t, ctx, seed)
			})
		})
	}
}

// pay makes a payment of whole dollars.
func pay(t *testing.T, ctx context.Context, from, to *testnet.Peer, dollars uint64) fastpay.ID {
	t.Helper()
	return payNow(t, ctx, from, to, 100*dollars)
}

// requireStage waits until a client sees a payment reach a stage.
func requireStage(t *testing.T, ctx context.Context, p *testnet.Peer, id fastpay.ID, want fastpay.Stage) {
	t.Helper()
	stage, err := p.Client.Wait(ctx, id, want)
	require.NoError(t, err, "%s waits for %s of %s, it is %s", p.Name, want, id, stage)
	require.GreaterOrEqual(t, stage.Rank(), want.Rank(), "%s sees %s", p.Name, stage)
}
