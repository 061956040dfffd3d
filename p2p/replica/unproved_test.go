package replica_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

func TestOnePayerCannotTakeTheRepairOfVotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, registry, network := newWorld(t), prometheus.NewRegistry(), newFakeNet()
		r := w.replica(func(c *replica.Config) { c.VoteKey, c.Registerer = w.committee.Key(0), registry })
		var txs []*fastpay.Tx
		for seq := range uint64(4_100) {
			txs = append(txs, w.tx(0, seq, ""))
		}
		honest := w.tx(1, 0, "")
		for chunk := range slices.Chunk(append(txs, honest), fastpay.MaxBatch) {
			var ids []fastpay.ID
			for _, tx := range chunk {
				require.NoError(t, r.Update(func(b *fastpay.Board) { b.Pin(tx) }))
				ids = append(ids, tx.ID())
			}
			require.NoError(t, r.GossipBatch("", w.batch(0, ids...)))
		}
		network.join("validator", w.committee.Key(1), serve(w.replica(nil)))
		defer running(t, r, network)()

		time.Sleep(13 * time.Second) // two rounds
		require.True(t, slices.ContainsFunc(network.requests("validator"), func(r p2p.SyncRequest) bool { return slices.Contains(r.IDs, honest.ID()) }))
		require.EqualValues(t, 2*5, counter(t, registry, "allegro_board_dropped_total"), "each round considers the dropped payments again")
	})
}
