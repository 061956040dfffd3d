package quota

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// namedPeers have ids of the form NAME@IP.
type namedPeers struct{}

func (namedPeers) Trusted(id peer.ID) bool { return strings.HasPrefix(string(id), "validator") }

func (namedPeers) Address(id peer.ID) ma.Multiaddr {
	_, ip, _ := strings.Cut(string(id), "@")
	return ma.StringCast("/ip4/" + ip)
}

func withBudget(t *testing.T, test func(*testing.T, *Budget)) {
	synctest.Test(t, func(t *testing.T) {
		g := NewGuard(prometheus.NewCounterVec(prometheus.CounterOpts{Name: "throttled"}, []string{"input"}))
		g.Peers = namedPeers{}
		test(t, g.NewBudget("sync", Rate{PerSecond: 2, Burst: 3, Peers: 2}))
	})
}

func drain(b *Budget, id peer.ID) (n int) {
	for b.Allow(id, 1) {
		n++
	}
	return n
}

func TestFreshIdentitiesShareTheBudgetOfTheirAddress(t *testing.T) {
	withBudget(t, func(t *testing.T, b *Budget) {
		strangers, local := 0, 0
		for i := range 2 * remembered {
			strangers += drain(b, peer.ID(fmt.Sprint(i, "@192.0.2.1")))
			local += drain(b, peer.ID(fmt.Sprint(i, "@127.0.0.1")))
		}
		require.Equal(t, 6, strangers)
		require.Equal(t, 6*remembered, local)
		require.Equal(t, remembered, b.peers.Len())
		require.Equal(t, 3, drain(b, "validator@192.0.2.1"))
		require.Equal(t, 3, drain(b, "wallet@192.0.2.2"))
		require.Equal(t, "sync", b.guard.Overload())
		time.Sleep(time.Second)
		require.Equal(t, 2, drain(b, "wallet@192.0.2.2"))
		require.Empty(t, b.guard.Overload())
	})
}

func TestDebtDelaysThenRefusesAndEnds(t *testing.T) {
	withBudget(t, func(t *testing.T, b *Budget) {
		const stranger, validator = "stranger@192.0.2.1", "validator@192.0.2.1"
		b.Charge(stranger, 4)
		require.False(t, b.Allow(stranger, 0))
		require.NoError(t, b.Wait(t.Context(), stranger, 1))
		b.Charge(stranger, 1_000_000)
		b.Charge(validator, 1_000_000)
		require.ErrorIs(t, b.Wait(t.Context(), stranger, 1), ErrExceeded)
		require.True(t, b.Allow(validator, 1))
		time.Sleep(maxDebt)
		require.True(t, b.Allow(stranger, 1))
	})
}

func TestOneAddressStoresOnlyItsShareOfNoteKeys(t *testing.T) {
	withBudget(t, func(t *testing.T, b *Budget) {
		keys := b.guard.NewBudgets().NoteKeys
		require.NoError(t, keys.Wait(t.Context(), "first@192.0.2.1", 65_536))
		require.ErrorIs(t, keys.Wait(t.Context(), "second@192.0.2.1", 64), ErrExceeded)
		require.NoError(t, keys.Wait(t.Context(), "third@192.0.2.2", 64))
		require.NoError(t, keys.Wait(t.Context(), "validator@192.0.2.1", 100_000))
	})
}
