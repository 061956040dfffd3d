package transport

import (
	"errors"
	"testing"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/p2p/internal/quota"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
)

// office is a set of peers at one address.
type office struct{}

func (office) Trusted(id peer.ID) bool      { return id == "validator" }
func (office) Address(peer.ID) ma.Multiaddr { return ma.StringCast("/ip4/192.0.2.1") }

func TestOneAddressHoldsOnlyItsShareOfAProtocol(t *testing.T) {
	guard := quota.NewGuard(prometheus.NewCounterVec(prometheus.CounterOpts{Name: "throttled"}, []string{"input"}))
	guard.Peers = office{}
	guard.Connected("elsewhere", ma.StringCast("/ip4/192.0.2.2"))
	s := newShares(new(network.NullResourceManager), guard, minConns)
	open := func(id peer.ID) (network.StreamManagementScope, error) {
		scope, err := s.OpenStream(id, network.DirInbound)
		require.NoError(t, err)
		require.NoError(t, scope.SetService(wire.Hello.Service))
		return scope, scope.ReserveMemory(int(wire.Hello.Memory/sourceShare), network.ReservationPriorityMedium)
	}
	first, err := open("first")
	require.NoError(t, err)
	for id, want := range map[peer.ID]error{"second": network.ErrResourceLimitExceeded, "validator": nil, "elsewhere": nil} {
		_, err := open(id)
		require.Equal(t, want, err)
	}
	first.Done()
	_, err = open("second")
	require.NoError(t, err)
}

func TestSilentConnectionsOfOneAddressLeaveTheListenerFree(t *testing.T) {
	guard := quota.NewGuard(prometheus.NewCounterVec(prometheus.CounterOpts{Name: "throttled"}, []string{"input"}))
	s := newShares(new(network.NullResourceManager), guard, minConns)
	openAll := func(address string) (open []network.ConnManagementScope) {
		for range 64 {
			if scope, err := s.OpenConnection(network.DirInbound, true, ma.StringCast(address)); err == nil {
				open = append(open, scope)
			}
		}
		return open
	}
	silent := openAll("/ip4/192.0.2.1")
	require.Len(t, silent, sourceHandshakes)
	require.Len(t, openAll("/ip4/192.0.2.2"), sourceHandshakes)
	require.NoError(t, errors.Join(silent[0].SetPeer("first"), silent[1].SetPeer("second")))
	silent[1].Done()
	silent[2].Done()
	require.Len(t, openAll("/ip4/192.0.2.1"), 3)
}
