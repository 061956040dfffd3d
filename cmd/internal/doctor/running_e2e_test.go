//go:build e2e

package doctor_test

import (
	"slices"
	"sync/atomic"

	"github.com/allegro-p2p/allegro/cmd/internal/doctor"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
)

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
