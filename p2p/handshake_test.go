package p2p_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

const helloProtocol = "/allegro/hello/2"

func TestHelloIdentifiesPeers(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		all := s.startAll()
		client := s.start("c0", -1)
		s.ready(client)
		for i, v := range all {
			p := client.peer(v.ID())
			if p.State != p2p.PeerReady || p.Role != p2p.RoleValidator || p.Name != validator(i) || !p.Member.Equal(s.world.Now.Key(i)) || !p.Outbound {
				s.Errorf("the client knows %s as %+v", v.host.Name(), p)
			}
			if p.Committee != s.world.Now.ID() || p.Transport != "quic-v1" || len(p.Addrs) != 1 || p.Addrs[0] != v.host.Listen() || p.Version != "v0.0.0-test" {
				s.Errorf("the client knows %s as %+v", v.host.Name(), p)
			}
			q := v.peer(client.ID())
			if q.State != p2p.PeerReady || q.Role != p2p.RoleClient || q.Member != nil || q.Outbound {
				s.Errorf("%s knows the client as %+v", v.host.Name(), q)
			}
			if n := v.count("allegro_peers", "role", "client"); n != 1 {
				s.Errorf("%s counts %v clients", v.host.Name(), n)
			}
			if n := v.count("libp2p_swarm_connections_opened_total"); n == 0 {
				s.Errorf("%s has no metrics of libp2p", v.host.Name())
			}
		}
		for i, m := range all[0].Members(s.world.Now.ID()) {
			if m.Index != i || m.Self != (i == 0) || !m.Reached() || m.Peer != all[i].ID() || m.Name != validator(i) || m.Problem != "" {
				s.Errorf("validator %d is %+v", i, m)
			}
		}
	})
}

// A peer with a different network file is disconnected and banned temporarily. Both sides report the reason.
func TestAnotherNetwork(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v := s.startAll()[0]
		client := s.start("c0", -1, func(c *p2p.Config) { c.NetworkDigest = common.Hash{0xaa} })
		s.until("disconnected", 2*time.Second, func() bool { return client.peer(v.ID()).State == p2p.PeerRefused && client.ConnCount(v.ID()) == 0 })
		for _, p := range []p2p.PeerInfo{client.peer(v.ID()), v.peer(client.ID())} {
			if p.State != p2p.PeerRefused || !strings.Contains(p.Problem, "different network file") || !strings.Contains(p.Problem, "aa000000") {
				s.Errorf("a peer of the other network is %s: %q", p.State, p.Problem)
			}
		}
		if n := client.count("allegro_hello_total", "result", "wrong_network") + v.count("allegro_hello_total", "result", "wrong_network"); n == 0 {
			s.Error("no hello counts as of a wrong network")
		}
		r := client.Readiness(s.world.Now.ID())
		if !r.Ready || r.QuorumReachable() || len(r.Missing) != 1 || !strings.Contains(r.Missing[0], "different network file") {
			s.Errorf("the client's readiness is %+v", r)
		}
		dials := client.count("allegro_dials_total")
		time.Sleep(25 * time.Second)
		if n := client.count("allegro_dials_total"); n != dials {
			s.Errorf("the refused peer is dialed %v times within 25 s", n-dials)
		}
		time.Sleep(10 * time.Second)
		if n := client.count("allegro_dials_total"); n == dials {
			s.Error("the refused peer is never dialed again")
		}
	})
}

// A peer that claims to be a validator without its key is banned.
func TestForgedMembership(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		v0 := s.start("v0", 0)
		impostor := s.start("v1", 1, func(c *p2p.Config) { c.SignHello = s.world.SignHello(0) })
		s.until("refused", 2*time.Second, func() bool { return v0.peer(impostor.ID()).State == p2p.PeerRefused })
		if p := v0.peer(impostor.ID()); !strings.Contains(p.Problem, "without that validator's signature") {
			s.Errorf("the impostor's problem is %q", p.Problem)
		}
		s.until("disconnected", time.Second, func() bool { return v0.ConnCount(impostor.ID()) == 0 })
		if n := v0.count("allegro_hello_total", "result", "forged_member"); n == 0 {
			s.Error("no forged hello is counted")
		}
		if m := v0.Members(s.world.Now.ID())[1]; m.Reached() || !strings.Contains(m.Problem, "without that validator's signature") {
			s.Errorf("validator 1 is %+v", m)
		}
	})
}

// A replayed signature does not prove a vote key.
func TestReplayedHello(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		var mu sync.Mutex
		recorded := make(map[int][]byte)
		replay := func(ctx context.Context, committee common.Hash, requester, responder []byte, nonce [32]byte) (_ []byte, err error) {
			mu.Lock()
			defer mu.Unlock()
			if recorded[0] == nil {
				recorded[0], err = s.world.SignHello(0)(ctx, committee, requester, responder, nonce)
			}
			return recorded[0], err
		}
		v := s.start("v0", 0, func(c *p2p.Config) { c.SignHello = replay })
		client := s.start("c0", -1)
		s.ready(client)
		require.NoError(s, client.Disconnect(v.ID()))
		s.until("refused", 5*time.Second, func() bool { return client.peer(v.ID()).State == p2p.PeerRefused })
	})
}

// If two peers prove one vote key, the newer one represents the validator. The other takes over when it leaves.
func TestTwins(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v, client := s.start("v0", 0), s.start("c0", -1)
		s.ready(client)
		twin := s.start("twin", 0, func(c *p2p.Config) { c.Peers = []string{client.host.Addr()} })
		holder := func() p2p.PeerID { return client.Members(s.world.Now.ID())[0].Peer }
		s.until("greeted", 5*time.Second, func() bool { return holder() == twin.ID() })
		require.NoError(s, twin.stop())
		s.until("replaced", time.Second, func() bool { return holder() == v.ID() })
	})
}

// MemberInfo.Since gives the time at which each validator connected or was lost.
func TestSinceWhen(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		client := s.start("c0", -1)
		members := func() []p2p.MemberInfo { return client.Members(s.world.Now.ID()) }
		time.Sleep(time.Minute)
		began := time.Now()
		for _, m := range members() {
			if !m.Since.IsZero() {
				s.Errorf("validator %d was never reached, since %s", m.Index, m.Since)
			}
		}
		all := s.startAll()
		s.ready(client)
		for i, m := range members() {
			if p := client.peer(all[i].ID()); !m.Since.Equal(p.Since) || m.Since.Before(began) {
				s.Errorf("validator %d is reached since %s, its peer is connected since %s", i, m.Since, p.Since)
			}
		}
		time.Sleep(time.Minute)
		stopped := time.Now()
		require.NoError(s, all[1].stop())
		s.until("lost", time.Second, func() bool { return members()[1].Peer == "" })
		if m := members()[1]; m.Since.Before(stopped) || m.Since.After(time.Now()) {
			s.Errorf("validator 1 is lost since %s, it stopped at %s", m.Since, stopped)
		}
		if m := members()[0]; !m.Since.Equal(client.peer(all[0].ID()).Since) {
			s.Errorf("validator 0 is reached since %s", m.Since)
		}
	})
}

// A peer that does not support the hello protocol is disconnected.
func TestNoAllegroPeer(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v := s.startAll()[0]
		v.AnswerRaw(helloProtocol, nil)
		client := s.start("c0", -1)
		s.until("rejected", 5*time.Second, func() bool { return client.count("allegro_hello_total", "result", "unsupported") > 0 })
		s.until("disconnected", time.Second, func() bool { return client.ConnCount(v.ID()) == 0 })
		if m := client.Members(s.world.Now.ID())[0]; !strings.Contains(m.Problem, "does not support the protocol") {
			s.Errorf("validator 0 is %+v", m)
		}
	})
}

// A peer that accepts connections but never responds is tried three times and then disconnected. It does not prevent
// readiness.
func TestHangingHello(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v := s.startAll()[0]
		v.AnswerRaw(helloProtocol, hang)
		began := time.Now()
		client := s.start("c0", -1)
		r, err := client.WaitReady(s.Context(), s.world.Now.ID())
		if err != nil || len(r.Missing) != 1 {
			s.Fatalf("readiness %+v: %v", r, err)
		}
		if d := time.Since(began); d < 15*time.Second || d > 20*time.Second {
			s.Errorf("giving up takes %s, want three timeouts of 5 s", d)
		}
		if n := client.count("allegro_hello_total", "result", "error"); n != 3 {
			s.Errorf("%v hellos failed, want 3", n)
		}
	})
}

// Hello requests are rate limited.
func TestHelloFlood(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v := s.startAll()[0]
		client := s.start("c0", -1)
		s.ready(client)
		for range 30 {
			stream, err := client.OpenRaw(s.Context(), v.ID(), helloProtocol)
			require.NoError(s, err)
			_ = p2p.WriteFrame(stream, []byte{0xc0}, 10)
			_, _ = stream.Read(make([]byte, 1))
			_ = stream.Reset()
		}
		if n := v.count("allegro_hello_served_total", "result", "rate_limited"); n < 18 {
			s.Errorf("%v of 30 hellos within a second and a half are refused as too many", n)
		}
	})
}
