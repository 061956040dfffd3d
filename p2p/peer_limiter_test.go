package p2p

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/p2p/internal/wire"
)

func TestPeerLimiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := wire.NewLimiter(2, 3)
		take := func(id PeerID) (n int) {
			for l.Allow(id) {
				n++
			}
			return n
		}
		if n := take("a"); n != 3 {
			t.Errorf("a burst of %d passes, want 3", n)
		}
		if n := take("b"); n != 3 {
			t.Errorf("another peer gets %d, want 3", n)
		}
		time.Sleep(time.Second)
		if n := take("a"); n != 2 {
			t.Errorf("%d pass a second later, want 2", n)
		}
		for i := range wire.LimiterPeers {
			l.Allow(PeerID(fmt.Sprint(i)))
			l.Allow("b") // stays recent
		}
		if n := take("a"); n != 3 {
			t.Errorf("the least recent peer was not evicted: %d requests pass, want 3", n)
		}
		if n := take("b"); n != 0 {
			t.Errorf("a peer that asks all the time lost its bucket: %d pass", n)
		}
	})
}
