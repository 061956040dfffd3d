//go:build e2e

package p2p_test

import (
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
)

// A slow subscriber delays no other, and receives the number of updates that it has missed.
func TestSlowFollower(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v, w := s.startAll()[0], s.world
		slow, quick := s.startWallet("slow", w.Account(1)), s.startWallet("quick", w.Account(1))
		s.ready(slow, quick)
		release := make(chan struct{})
		slow.wallet.TakeBy(func(p2p.PeerInfo, p2p.News) { <-release })
		tx := w.TxTo(1, w.Account(9))
		batch := w.BatchOf(0, tx)
		const many = 4 * p2p.MaxQueued
		for i := range many {
			v.Tell(batch, []*fastpay.Tx{tx})
			if i%1000 == 0 {
				s.await(quick, func() bool { return len(quick.wallet.Told().Votes) == i+1 })
			}
		}
		s.await(quick, func() bool { return len(quick.wallet.Told().Votes) == many })
		missed := v.count("allegro_follow_dropped_total", "what", "payment")
		if missed == 0 || missed > many-p2p.MaxQueuedBytes/1024 {
			s.Errorf("%v of %d votes were dropped for a slow subscriber", missed, many)
		}
		close(release)
		s.await(slow, func() bool { return len(slow.wallet.Told().Votes)+int(slow.wallet.Told().Missed) == many })
		if n := slow.wallet.Told().Missed; float64(n) != missed {
			s.Errorf("the subscriber received a missed count of %d, want %v", n, missed)
		}
		if n := quick.wallet.Told().Missed; n != 0 {
			s.Errorf("the quick one missed %d", n)
		}
	})
}
