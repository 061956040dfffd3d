//go:build e2e

package p2p_test

import (
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/stretchr/testify/require"
)

// When a slow reader's queue is full, new messages are dropped, and the next message carries their count. Gossip is not
// affected.
func TestTailOfASlowReader(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		all := s.startAll()
		w := s.world
		slow := s.tail(all[1])
		defer slow.Close()
		publish := func(from, n int) {
			for i := range n {
				require.NoError(s, all[0].PublishHead(s.Context(), w.Head(w.Now, 0, uint64(from+i))))
				time.Sleep(time.Millisecond)
			}
			s.await(all[1], func() bool { return len(all[1].rec.Heads()) == from+n })
		}
		const topics, more = p2p.TailMessages, 5
		publish(0, topics+more)
		for i := range topics {
			if h := s.next(slow); h.Dropped != 0 || !isHead(w, h, i) {
				s.Fatalf("message %d is not the head of that height, or %d were dropped", i, h.Dropped)
			}
		}
		publish(topics+more, 1)
		if h := s.next(slow); h.Dropped != more || !isHead(w, h, topics+more) {
			s.Errorf("%d messages were dropped, want %d", h.Dropped, more)
		}
		publish(topics+more+1, 1)
		if h := s.next(slow); h.Dropped != 0 {
			s.Errorf("%d messages were dropped once more", h.Dropped)
		}
	})
}

// isHead reports whether a message is the Head for a height.
func isHead(w *p2p.World, h p2p.Heard, height int) bool {
	head, err := w.Rules.ParseHead(h.Data)
	return err == nil && head.View().Height == uint64(height)
}
