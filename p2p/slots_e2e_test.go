//go:build e2e

package p2p_test

import (
	"fmt"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/stretchr/testify/require"
)

// Peers behind one router receive votes, however many have connected within the hour.
func TestManyBehindOneAddress(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v := s.start(validator(0), 0, func(c *p2p.Config) { c.Public = true })
		router := s.net.Host("router")
		behind := func(name string) *testNode {
			s.net.HostBehind(router, name)
			a := s.start(name, -1)
			s.ready(a)
			return a
		}
		for i := range 40 { // a user reloads a page
			require.NoError(s, behind(fmt.Sprintf("reload %d", i)).stop())
		}
		var tabs []*testNode
		for i := range 30 {
			tabs = append(tabs, behind(fmt.Sprintf("tab %d", i)))
		}
		require.NoError(s, v.PublishBatch(s.Context(), s.world.Batch(s.world.Now, 0, fastpay.ID{1})))
		for _, tab := range tabs {
			s.await(tab, func() bool { return len(tab.rec.Batches()) == 1 })
		}
	})
}
