package gossip

import (
	"fmt"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/p2p/internal/quota"
)

// strangers holds the addresses of connected peers.
type strangers map[peer.ID]ma.Multiaddr

func (strangers) Trusted(peer.ID) bool              { return false }
func (s strangers) Address(id peer.ID) ma.Multiaddr { return s[id] }

func TestOneAddressHasOnlyItsShareOfListeners(t *testing.T) {
	guard, peers := quota.NewGuard(prometheus.NewCounterVec(prometheus.CounterOpts{Name: "throttled"}, []string{"input"})), strangers{}
	guard.Peers = peers
	inspector := NewInspector(guard, guard.NewBudgets().Gossip)
	admit := func(id peer.ID, ip string) bool {
		peers[id] = ma.StringCast("/ip4/" + ip)
		return inspector.admitListener(id)
	}
	for i := range maxSourceListeners {
		require.True(t, admit(peer.ID(fmt.Sprint(i)), "192.0.2.1"))
	}
	require.False(t, admit("late", "192.0.2.1"))
	require.True(t, admit("elsewhere", "192.0.2.2"))
	delete(peers, "0")
	inspector.Disconnected("0")
	require.True(t, admit("late", "192.0.2.1"))
}
