package p2p_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/stretchr/testify/require"
)

// A node at its connection limit still accepts validators.
func TestValidatorsHaveConnectionSlots(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		few := func(c *p2p.Config) { c.Limits.SetConnections(6) }
		first := s.start(validator(0), 0, few)
		var strangers []*testNode
		for i := range 12 {
			strangers = append(strangers, s.start(fmt.Sprintf("c%d", i), -1, func(c *p2p.Config) { c.Members = c.Members[:1] }))
		}
		in := func() (n int) {
			for _, a := range strangers {
				if a.peer(first.ID()).State == p2p.PeerReady {
					n++
				}
			}
			return n
		}
		s.until("full", time.Minute, func() bool { return in() == 8 && first.count("allegro_connections_refused_total") > 0 })
		s.ready(s.start(validator(1), 1, few), s.start(validator(2), 2, few), first)
		if n := in(); n < 6 {
			s.Errorf("%d clients are left of 8, want at least 6", n)
		}
	})
}

// A mesh peer that has left is no longer protected in the connection manager.
func TestNobodyIsKeptForLeaving(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v := s.startAll()[0]
		var gone []p2p.PeerID
		for i := range 3 {
			a := s.start(fmt.Sprintf("c%d", i), -1)
			s.ready(a)
			s.until("meshed", time.Minute, func() bool { return slices.Contains(v.Topics()[0].Mesh, a.ID()) })
			require.NoError(s, a.stop())
			gone = append(gone, a.ID())
		}
		s.until("gone", time.Minute, func() bool { return len(v.Topics()[0].Peers) == 0 })
		if n := v.Protected(gone...); n != 0 {
			s.Errorf("%d of %d peers that have left are protected", n, len(gone))
		}
	})
}
