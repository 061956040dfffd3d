package archive_test

import (
	"testing"
	"testing/synctest"

	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// Payments that the Board has evicted are still served by tx id, and by account in pages.
func TestHistoryIsServedFromTheArchive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.start()
		defer r.stop()
		var txs []*fastpay.Tx
		var ids []fastpay.ID
		for i := range 5 {
			txs = append(txs, w.tx(i))
			ids = append(ids, txs[i].ID())
		}
		r.pay(txs...)
		r.certify(txs...)
		r.block(7, 7, txs...)

		forgetful, err := replica.New(replica.Config{Rules: w.rules, Limits: w.limits})
		require.NoError(t, err)
		responder := &archive.Responder{Replica: forgetful, Archive: r.Archive}
		ask := func(req p2p.SyncRequest) p2p.SyncResponse {
			resp, err := responder.Sync(t.Context(), "peer", req)
			require.NoError(t, err)
			return resp
		}
		items := ask(p2p.SyncRequest{Kind: p2p.SyncIDs, IDs: append([]fastpay.ID{{1}}, ids...)}).Items
		require.Len(t, items, len(ids))
		var got []fastpay.ID
		for _, item := range items {
			got = append(got, item.Tx.ID())
			require.Len(t, item.Certificates, 2)
			require.Equal(t, fastpay.StageFinalized, item.Stage)
		}
		require.ElementsMatch(t, ids, got)

		got = nil
		req := p2p.SyncRequest{Kind: p2p.SyncAccount, Account: common.HexToAddress("0xb0b"), Limit: 2}
		for more := true; more; {
			resp := ask(req)
			for _, item := range resp.Items {
				got = append(got, item.Tx.ID())
			}
			req.Cursor, more = resp.Next, resp.More
		}
		require.ElementsMatch(t, ids, got)
	})
}
