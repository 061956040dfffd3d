package notekeeper

import (
	"testing"

	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
)

func TestRingKeepsTheNewestOverRestarts(t *testing.T) {
	disk, evicted := vfs.NewMem(), prometheus.NewCounter(prometheus.CounterOpts{Name: "evicted"})
	var names []common.Address
	var values []byte
	for i := range byte(7) {
		store, err := replica.OpenStore("/data", disk)
		require.NoError(t, err)
		r := &ring[byte]{store: store, prefix: "Ok", size: 3, evicted: evicted}
		names, values = append(names, common.Address{i}), append(values, i)
		require.ErrorIs(t, r.add(names[i][:], new(byte(98)), func() error { return errForged }), errForged)
		for _, value := range []byte{i, 99} {
			require.NoError(t, r.add(names[i][:], &value, func() error { return nil }))
		}
		found, missing, err := find(r, names)
		require.NoError(t, err)
		gone := max(len(names)-3, 0)
		require.Equal(t, values[gone:], found)
		require.ElementsMatch(t, names[:gone], missing)
		require.EqualValues(t, gone, testutil.ToFloat64(evicted))
		require.NoError(t, store.Close())
	}
}
