//go:build e2e

package daemon

import (
	"context"
	"crypto/ecdsa"
	"flag"
	"fmt"
	"net"
	"net/http/httptest"
	"net/url"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// world is a development chain and one network file for peers in this process.
type world struct {
	t           *testing.T
	file        *netfile.File
	url         string
	sponsors    []*ecdsa.PrivateKey // funded accounts for the next validators
	clockOffset atomic.Int64        // how far the chain's clock is ahead, in nanoseconds
}

// TestMain runs more tests in parallel than there are processors, because they mostly wait for blocks. -parallel
// overrides it.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "8"); err != nil {
		panic(err)
	}
	m.Run()
}

// newWorld starts a chain with one block per second.
func newWorld(t *testing.T) *world {
	t.Helper()
	return newWorldOn(t, devchain.DefaultConfig().ChainID)
}

// newWorldOn is newWorld on a chain with that id.
func newWorldOn(t *testing.T, chainID uint64) *world {
	t.Helper()
	w := &world{t: t, file: testnet.NewFile(netfile.PaymentLane, time.Second)}
	testnet.ForChain(w.file, chainID, netfile.Finalized)
	cfg := devchain.DefaultConfig()
	cfg.ChainID = chainID
	cfg.BlockTime, cfg.Now = time.Second, func() time.Time { return time.Now().Add(time.Duration(w.clockOffset.Load())) }
	funds := make(map[common.Address]*uint256.Int)
	for range 8 {
		key, err := crypto.GenerateKey()
		require.NoError(t, err)
		w.sponsors, funds[crypto.PubkeyToAddress(key.PublicKey)] = append(w.sponsors, key), uint256.NewInt(testnet.SponsorBalance)
	}
	cfg.Alloc = map[common.Address]map[common.Address]*uint256.Int{testnet.FeeToken: funds}
	chain, err := devchain.New(cfg)
	require.NoError(t, err)
	server := httptest.NewServer(chain.Handler())
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- chain.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		require.NoError(t, <-done)
		require.NoError(t, chain.Close())
		server.Close()
	})
	w.url = server.URL
	return w
}

// home creates the home of a peer. A validator is added to the committee in the network file.
func (w *world) home(role p2p.Role, name string) *home.Home {
	w.t.Helper()
	cfg := home.DefaultConfig(role)
	cfg.Node.Name, cfg.Chain.RPC, cfg.Metrics.Listen, cfg.Aggregator.Listen = name, w.url, "", ""
	h, err := home.Create(w.t.TempDir()+"/"+name, cfg)
	require.NoError(w.t, err)
	accountKey, err := crypto.GenerateKey()
	require.NoError(w.t, err)
	if role == p2p.RoleValidator {
		accountKey, w.sponsors = w.sponsors[0], w.sponsors[1:]
	}
	account, err := h.ImportAccount(accountKey, "secret", home.RandomKDF)
	require.NoError(w.t, err)
	if role == p2p.RoleClient {
		h.Config().Client.Account = netfile.Address(account)
		return h
	}
	if role != p2p.RoleValidator {
		return h
	}
	h.Config().Validator.Sponsor = netfile.Address(account)
	key, err := h.VoteKey()
	require.NoError(w.t, err)
	member := netfile.Member{Name: name, Weight: 1, Sponsor: netfile.Address(account)}
	copy(member.Key[:], key.Public[:])
	if len(w.file.Committees) == 0 {
		w.file.Committees = []netfile.Committee{{Epoch: 1, End: uint64(time.Now().Add(24 * time.Hour).Unix())}}
	}
	w.file.Committees[0].Members = append(w.file.Committees[0].Members, member)
	return h
}

// run runs the peer of a home until the test ends and returns a client of its API.
func (w *world) run(h *home.Home, now func() time.Time) *api.Client {
	w.t.Helper()
	client, stop := w.start(h, now)
	w.t.Cleanup(stop)
	return client
}

// start runs the peer of a home until stop is called.
func (w *world) start(h *home.Home, now func() time.Time) (client *api.Client, stop func()) {
	w.t.Helper()
	return w.serve(w.build(h, now))
}

// build creates the peer of a home without running it.
func (w *world) build(h *home.Home, now func() time.Time) *Daemon {
	w.t.Helper()
	require.NoError(w.t, h.SaveNetwork(w.file))
	d, err := New(w.t.Context(), h, w.options(now))
	require.NoError(w.t, err)
	return d
}

// serve runs a peer until stop is called, and returns a client of its control socket.
func (w *world) serve(d *Daemon) (client *api.Client, stop func()) {
	w.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- d.Run(ctx) }()
	select {
	case <-d.Serving():
	case err := <-done:
		w.t.Fatalf("the peer stopped: %v", err)
	}
	path, err := d.Home.SocketPath()
	require.NoError(w.t, err)
	client = api.Dial(path)
	return client, func() {
		client.Close()
		cancel()
		require.NoError(w.t, <-done)
	}
}

// roomyDisk reports ample free space, so that a peer's health does not depend on the machine that runs the tests.
type roomyDisk struct{ vfs.FS }

func (roomyDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: 1 << 40, TotalBytes: 1 << 40}, nil
}

func (w *world) options(now func() time.Time) Options {
	return Options{
		Version: "test", Command: "allegro test", Now: now, FS: roomyDisk{vfs.Default},
		Password: func(common.Address) (string, error) { return "secret", nil },
	}
}

// wait waits until a peer has reached a state of [api.RouteWait].
func (w *world) wait(c *api.Client, what string) api.Self {
	w.t.Helper()
	var self api.Self
	err := c.Get(w.t.Context(), api.RouteWait, "", url.Values{"for": {what}, "timeout": {"30s"}}, &self)
	require.NoError(w.t, err)
	return self
}

// A running peer reports that a change of its config.toml has no effect yet.
func TestEditedConfigIsReported(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	h := w.home(p2p.RoleValidator, "dave")
	c := w.run(h, time.Now)
	require.Empty(t, w.wait(c, "quorum").Running.Problems)
	file, err := os.ReadFile(h.ConfigPath())
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(h.ConfigPath(), append(file, "\n# a comment\n"...), 0o600))
	require.Empty(t, w.wait(c, "api").Running.Problems)
	edited, err := home.Open(h.Dir(), func(string) (string, bool) { return "", false })
	require.NoError(t, err)
	edited.Config().Node.Name = "david"
	require.NoError(t, edited.SaveConfig())
	problems := w.wait(c, "api").Running.Problems
	require.Len(t, problems, 1)
	require.Contains(t, problems[0], "config.toml was changed since this peer was started")
}

// A second process for a home or a vote key is rejected, and the error names the first.
func TestSecondProcessIsRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	h := w.home(p2p.RoleValidator, "dave")
	w.run(h, time.Now)
	again, err := home.Open(h.Dir(), func(string) (string, bool) { return "", false })
	require.NoError(t, err)
	_, err = New(t.Context(), again, w.options(time.Now))
	require.ErrorIs(t, err, home.ErrInUse)
	require.ErrorContains(t, err, "allegro test")

	copied := w.home(p2p.RoleAggregator, "copy")
	copied.Config().Node.Role = p2p.RoleValidator
	copied.Config().Validator = h.Config().Validator
	require.NoError(t, copied.ImportVoteKey(h.VoteKeyPath()))
	require.NoError(t, copied.SaveNetwork(w.file))
	_, err = New(t.Context(), copied, w.options(time.Now))
	require.ErrorIs(t, err, home.ErrInUse)
	require.ErrorContains(t, err, "only one process may vote with a key")
}

// The error for a port that is in use names the port and the remedy.
func TestPortInUse(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	port := taken.Addr().(*net.TCPAddr).Port
	t.Parallel()
	w := newWorld(t)
	for key, value := range map[string]string{
		"p2p.listen": fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", port), "metrics.listen": taken.Addr().String(), "aggregator.listen": taken.Addr().String(),
	} {
		h := w.home(p2p.RoleAggregator, "olivia-"+key[:3])
		w.home(p2p.RoleValidator, "dave-"+key[:3])
		require.NoError(t, h.SaveNetwork(w.file))
		require.NoError(t, h.Config().Set(key, value))
		d, err := New(t.Context(), h, w.options(time.Now))
		require.NoError(t, err)
		err = d.Run(t.Context())
		require.ErrorContains(t, err, fmt.Sprint(port))
		require.ErrorContains(t, err, "choose another")
	}
}

// A validator of a network with sub-block lanes refuses to run on a chain at hard fork T4.
func TestSubBlockLanesOnAChainWithout(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	h := w.home(p2p.RoleValidator, "dave")
	w.file.Chain.Lane = netfile.SubBlockLane
	w.file.Committees[0].Members[0].NodeKey = netfile.Key{1}
	err := w.runUntilFailure(h)
	require.ErrorIs(t, err, validator.ErrNoSubBlocks)
	require.ErrorContains(t, err, "the node is at T4")
}

// runUntilFailure runs a peer that is expected to fail, and returns its error.
func (w *world) runUntilFailure(h *home.Home) error {
	w.t.Helper()
	return w.build(h, time.Now).Run(w.t.Context())
}
