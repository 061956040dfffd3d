package doctor_test

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/daemon"
	"github.com/allegro-p2p/allegro/cmd/internal/doctor"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"
)

// process is a running peer.
type process struct {
	t    *testing.T
	api  *api.Client
	stop func()
}

// run runs the peer of a home until stop is called, or the test ends.
func (w *fixture) run(h *home.Home, version string, fs vfs.FS) *process {
	w.t.Helper()
	require.NoError(w.t, h.SaveNetwork(w.file))
	d, err := daemon.New(w.t.Context(), h, daemon.Options{
		Version: version, Command: "allegro test", Now: time.Now, FS: fs,
		Password: func(common.Address) (string, error) { return "secret", nil },
	})
	require.NoError(w.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := d.Run(ctx); err != nil && !errors.Is(err, replica.ErrStoreFailed) {
			w.t.Error(err)
		}
	}()
	select {
	case <-d.Serving():
	case <-ended:
		w.t.FailNow()
	}
	path, err := h.SocketPath()
	require.NoError(w.t, err)
	p := &process{w.t, api.Dial(path), func() {
		cancel()
		<-ended
	}}
	w.t.Cleanup(func() {
		p.api.Close()
		p.stop()
	})
	return p
}

// peer returns the status that the process reports.
func (p *process) peer() *doctor.Peer {
	p.t.Helper()
	var out doctor.Peer
	require.NoError(p.t, errors.Join(
		p.api.Get(p.t.Context(), api.RouteSelf, "", nil, &out.Self),
		p.api.Get(p.t.Context(), api.RoutePeers, "", nil, &out.Peers),
		p.api.Get(p.t.Context(), api.RouteHealth, "", nil, &out.Health),
	))
	return &out
}

// dave runs the fixture's own validator.
func (w *fixture) dave() *process { return w.run(w.home, "test", vfs.Default) }

// edgar runs the other validator and replaces the listener's address with its own.
func (w *fixture) edgar(chainURL, version string) *process {
	w.t.Helper()
	w.file.Committees[0].Members = w.members()[:1]
	p := w.run(w.validator("edgar", chainURL, newKey(w.t)), version, vfs.Default)
	w.member(1).Addresses = p.peer().Self.Addresses
	return p
}

// payer creates a client's home with a funded development account.
func (w *fixture) payer(name, chainURL string) *home.Home {
	w.t.Helper()
	key, err := crypto.HexToECDSA(devKey)
	require.NoError(w.t, err)
	h, account := w.create(p2p.RoleClient, name, chainURL, key)
	h.Config().Client.Account = account
	return h
}

// devKey is the first key of the public mnemonic "test test … junk".
const devKey = "ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"

// ready waits until the process reaches the named state.
func (w *fixture) ready(p *process, what string) {
	w.t.Helper()
	require.NoError(w.t, p.api.Get(w.t.Context(), api.RouteWait, "", url.Values{"for": {what}, "timeout": {waitLimit.String()}}, new(api.Self)))
	w.opts.Running = p.peer()
}

// A healthy running validator is all green. This one starts without a neighbour and follows the finding's advice to
// dial one.
func TestRunningPeerIsExamined(t *testing.T) {
	w := newFixture(t, nil)
	w.edgar(w.home.Config().Chain.RPC, "test")
	address := w.member(1).Addresses[0]
	w.member(1).Addresses = nil
	p := w.dave()
	w.opts.Running = p.peer()
	require.True(t, slices.ContainsFunc(w.notGreen(), func(f doctor.Finding) bool {
		return f.Check == "gossip" && strings.Contains(*f.Remedy, "dial another peer that is connected to them: allegro peers connect MULTIADDR")
	}))
	require.NoError(t, p.api.Post(t.Context(), api.RoutePeers, "", api.ConnectRequest{Address: address}, new(document.Peers)))
	w.ready(p, "quorum")
	waitFor(t, func() bool { // a busy machine may delay blocks briefly
		w.opts.Running = p.peer()
		return len(w.notGreen()) == 0
	})
}
