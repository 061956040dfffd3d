package p2p_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/ethereum/go-ethereum/common"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// roundTrip is the round-trip time between simulated hosts.
const roundTrip = 40 * time.Millisecond

// simulation is a simulated network with validators v0, v1, … and other nodes.
type simulation struct {
	*testing.T
	world *p2p.World
	net   *p2ptest.Net
	nodes []*testNode
}

// testNode is a running node with its recorder.
type testNode struct {
	*p2p.Node
	rec     *p2ptest.Recorder
	wallet  *p2ptest.Wallet // set for a wallet; rec is then part of it
	host    *p2ptest.Host
	metrics *prometheus.Registry
	stop    func() error
}

// simulate runs f in virtual time, on a network whose committee has n validators.
func simulate(t *testing.T, n int, f func(s *simulation)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &simulation{T: t, world: p2p.NewWorld(t, n), net: p2ptest.NewNet(roundTrip)}
		defer p2ptest.Settle()
		defer s.net.Close()
		defer func() {
			for _, a := range s.nodes {
				if err := a.stop(); err != nil {
					t.Errorf("stopping %s: %v", a.host.Name(), err)
				}
			}
		}()
		f(s)
	})
}

func validator(i int) string { return fmt.Sprintf("v%d", i) }

// start runs validator i of the committee, or a client if i is negative. change modifies its config.
func (s *simulation) start(name string, i int, change ...func(*p2p.Config)) *testNode {
	s.Helper()
	return s.startWith(name, i, func(*p2p.Node) {}, change...)
}

// startWallet runs a wallet that subscribes to accounts.
func (s *simulation) startWallet(name string, accounts ...common.Address) *testNode {
	s.Helper()
	w := &p2ptest.Wallet{}
	a := s.startWith(name, -1, func(n *p2p.Node) { n.Follow(accounts...) }, func(c *p2p.Config) { c.Sink, c.Held = w, w })
	a.rec, a.wallet = &w.Recorder, w
	return a
}

// startWith is like start, and calls before just before the node runs.
func (s *simulation) startWith(name string, i int, before func(*p2p.Node), change ...func(*p2p.Config)) *testNode {
	s.Helper()
	cfg := s.world.Config(i)
	a := &testNode{rec: &p2ptest.Recorder{}, host: s.net.Host(name), metrics: prometheus.NewRegistry()}
	cfg.Sink, cfg.Responder, cfg.Registerer = a.rec, a.rec, a.metrics
	a.host.Configure(&cfg)
	for j := range s.world.Now.Len() {
		cfg.Members = append(cfg.Members, p2p.Member{
			Key: s.world.Now.Key(j), Name: validator(j), Addrs: []string{s.net.Host(validator(j)).Addr()},
		})
	}
	for _, f := range change {
		f(&cfg)
	}
	node, err := p2p.New(cfg)
	require.NoError(s, err)
	a.Node = node
	before(node)
	a.stop = p2ptest.Run(node)
	s.nodes = append(s.nodes, a)
	return a
}

// startAll runs the validators and returns when they are ready.
func (s *simulation) startAll() []*testNode {
	s.Helper()
	var all []*testNode
	for i := range s.world.Now.Len() {
		all = append(all, s.start(validator(i), i))
	}
	s.ready(all...)
	return all
}

// ready waits until nodes are ready and reach the whole committee.
func (s *simulation) ready(nodes ...*testNode) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), time.Minute)
	defer cancel()
	for _, a := range nodes {
		all := func(r p2p.Readiness) bool { return r.Ready && len(r.Missing) == 0 }
		if _, err := a.Await(ctx, s.world.Now.ID(), all); err != nil {
			s.Fatalf("%s: %v", a.host.Name(), err)
		}
	}
}

// await waits until done returns true, checking after each arrival at the node's recorder.
func (s *simulation) await(a *testNode, done func() bool) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), 10*time.Second)
	defer cancel()
	if err := a.rec.Await(ctx, done); err != nil {
		s.Fatalf("%s got %d payments, %d batches, %d heads, %d evidence: %v", a.host.Name(),
			len(a.rec.Payments()), len(a.rec.Batches()), len(a.rec.Heads()), len(a.rec.Evidence()), err)
	}
	synctest.Wait() // a message is counted after the sink has it
}

// until polls a condition that has no notification, and returns how long that took.
func (s *simulation) until(what string, limit time.Duration, holds func() bool) time.Duration {
	s.Helper()
	began := time.Now()
	for !holds() {
		if time.Since(began) > limit {
			s.Fatalf("after %s: not yet %s", limit, what)
		}
		time.Sleep(10 * time.Millisecond)
	}
	return time.Since(began)
}

// count returns the sum of a metric's matching series. labels alternates names and values.
func (a *testNode) count(name string, labels ...string) float64 {
	families, err := a.metrics.Gather()
	if err != nil {
		panic(err)
	}
	sum := 0.0
	for _, family := range families {
		if family.GetName() != name {
			continue
		}
	series:
		for _, m := range family.GetMetric() {
			for i := 0; i < len(labels); i += 2 {
				found := false
				for _, l := range m.GetLabel() {
					found = found || l.GetName() == labels[i] && l.GetValue() == labels[i+1]
				}
				if !found {
					continue series
				}
			}
			sum += m.GetCounter().GetValue() + m.GetGauge().GetValue() + float64(m.GetHistogram().GetSampleCount())
		}
	}
	return sum
}

// peer returns a node's PeerInfo for a peer.
func (a *testNode) peer(id p2p.PeerID) p2p.PeerInfo {
	for _, p := range a.Peers() {
		if p.ID == id {
			return p
		}
	}
	return p2p.PeerInfo{}
}

// hang holds a stream open without responding, for longer than any timeout.
func hang(s network.Stream) {
	time.Sleep(20 * time.Second)
	_ = s.Reset()
}
