//go:build e2e

package doctor_test

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/daemon"
	"github.com/allegro-p2p/allegro/cmd/internal/doctor"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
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
	p := w.run(w.validator("edgar", chainURL, w.otherSponsor), version, vfs.Default)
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

// until polls the peer's status until it satisfies so, and keeps it for the examination.
func (w *fixture) until(p *process, so func(*doctor.Peer) bool) {
	w.t.Helper()
	waitFor(w.t, func() bool {
		w.opts.Running = p.peer()
		return so(w.opts.Running)
	})
}

// runningCauses returns the faults that doctor detects in a running peer.
func runningCauses() []cause {
	const red, yellow = doctor.Red, doctor.Yellow
	return []cause{
		{"version", yellow, "this peer has test, edgar has v2", nil, func(w *fixture) {
			w.edgar(w.home.Config().Chain.RPC, "v2")
			w.ready(w.dave(), "quorum")
		}},
		{"version", yellow, "the running peer has version test, but this program has v2", nil, func(w *fixture) {
			w.opts.Running, w.opts.Version = w.dave().peer(), "v2"
		}},
		{"listen", yellow, "from p2p.announce cannot be reached", nil, func(w *fixture) {
			w.home.Config().P2P.Announce = []string{"/ip4/127.0.0.1/tcp/1"}
			w.opts.Running = w.dave().peer()
		}},
		{"listen", yellow, "the only validator cannot be reached", nil, func(w *fixture) {
			w.file.Committees[0].Members = w.members()[:1]
			w.opts.Running = w.dave().peer()
		}},
		{"listen", red, "cannot be reached from this machine", nil, func(w *fixture) {
			p := w.dave()
			w.opts.Running = p.peer()
			p.stop() // after it reported its addresses
		}},
	}
}

// conditionCauses returns the faults that a running peer reports as health conditions.
func conditionCauses() []cause {
	const red, yellow = doctor.Red, doctor.Yellow
	finding := func(p *doctor.Peer, name string, level doctor.Level) bool {
		return slices.ContainsFunc(doctor.Conditions(&p.Health), func(f doctor.Finding) bool { return f.Check == name && f.Level == level })
	}
	return []cause{
		{"signing", yellow, "this validator does not sign yet", nil, func(w *fixture) { w.ready(w.dave(), "block") }},
		{"store", red, "store failed", nil, func(w *fixture) {
			var broken atomic.Bool
			w.file.Committees[0].Members = w.members()[:1]
			dave := w.run(w.home, "test", errorfs.Wrap(vfs.Default, errorfs.InjectorFunc(func(op errorfs.Op) error {
				if op.Kind == errorfs.OpFileSyncData && broken.Load() {
					return errorfs.ErrInjected
				}
				return nil
			})))
			w.member(0).Addresses = dave.peer().Self.Addresses
			alice := w.run(w.payer("alice", w.home.Config().Chain.RPC), "test", vfs.Default)
			w.ready(alice, "quorum")
			broken.Store(true)
			pay := api.PayRequest{To: w.members()[0].Sponsor.String(), Amount: "1", Auto: true}
			require.NoError(w.t, alice.api.Post(w.t.Context(), api.RoutePayments, "", pay, new(document.Payment)))
			w.until(dave, func(p *doctor.Peer) bool { return finding(p, "store", red) })
		}},
		{"chain", red, "has not reported a block yet", nil, func(w *fixture) {
			w.home.Config().Chain.RPC = deadURL
			w.opts.Running = w.dave().peer()
		}},
		{"sponsor", red, "cannot pay for a payment", func(c *devchain.Config) { c.Alloc = nil }, func(w *fixture) {
			w.until(w.dave(), func(p *doctor.Peer) bool { return finding(p, "sponsor", red) })
		}},
		{"sponsor", yellow, "enough for 100 payments", nil, func(w *fixture) {
			expensiveGas(w)
			w.until(w.dave(), func(p *doctor.Peer) bool { return finding(p, "sponsor", yellow) })
		}},
		{"block-time", yellow, "network.toml specifies 5s", fastBlocks, func(w *fixture) {
			slowFile(w)
			w.until(w.dave(), func(p *doctor.Peer) bool { return finding(p, "block-time", yellow) })
		}},
		{"backup", yellow, "using the backup at", nil, func(w *fixture) {
			c := &w.home.Config().Chain
			c.RPC, c.Backups = deadURL, []string{c.RPC}
			w.until(w.dave(), func(p *doctor.Peer) bool { return finding(p, "backup", yellow) })
		}},
		{"fork", red, "edgar has 0x", nil, func(w *fixture) {
			url, _ := serveChain(w.t, nil, func(c *devchain.Config) { c.BaseFee = 1 })
			w.edgar(url, "test")
			w.until(w.dave(), func(p *doctor.Peer) bool { return finding(p, "fork", red) })
		}},
		{"gossip", yellow, "no peer forwards tx, cert, head, evidence to this peer", nil, func(w *fixture) {
			w.opts.Running = w.dave().peer()
		}},
	}
}

func TestSoleValidatorWithoutTCPIsNotReportedAsUnreachable(t *testing.T) {
	w := newFixture(t, nil)
	w.file.Committees[0].Members = w.members()[:1]
	w.member(0).Addresses = []string{"/ip4/127.0.0.1/udp/1/quic-v1/p2p/" + w.peerID(w.home)}
	w.opts.Running = w.dave().peer()
	for _, f := range w.examine() {
		require.NotContains(t, f.Measured, "the only validator")
	}
}
