package replica

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/stretchr/testify/require"
)

func TestSlowValidatorIsQueriedAfterValidatorsButBeforeOtherPeers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := newSlowPeers()
		order := func() (ids []p2p.PeerID) {
			queue := []p2p.PeerInfo{{ID: "dave", Member: []byte{1}}, {ID: "edgar", Member: []byte{2}}, {ID: "stranger"}}
			for len(queue) > 0 {
				var next p2p.PeerInfo
				next, queue = slow.next(queue)
				ids = append(ids, next.ID)
			}
			return ids
		}
		slow.add("dave")
		require.Equal(t, []p2p.PeerID{"edgar", "dave", "stranger"}, order())
		time.Sleep(slowPeriod) // in virtual time
		require.Equal(t, []p2p.PeerID{"dave", "edgar", "stranger"}, order())
	})
}
