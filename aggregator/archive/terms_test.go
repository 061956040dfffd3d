package archive_test

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// noted returns a payer's first payment, with a note.
func (w *world) noted(payer int, note common.Hash) *fastpay.Tx {
	env := w.tx(payer).Envelope()
	env.Note = note
	tx, err := w.rules.SignTx(env, w.payer(payer))
	require.NoError(w.t, err)
	return tx
}

// terms returns the keys of the search index.
func (r *run) terms() (keys [][]byte) {
	require.NoError(r.w.t, r.store.Each([]byte{'T'}, func(key, _ []byte) error {
		keys = append(keys, bytes.Clone(key))
		return nil
	}))
	return keys
}

// Search works after a crash, and in a store without the index both before and after the index is built. Retention
// leaves no index keys behind.
func TestPaymentsAreFoundByHashAndBlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.retention.Time = time.Hour
		r := w.start()
		note, alike := common.Hash{0: 77, 31: 1}, common.Hash{0: 77, 31: 2}
		txs := []*fastpay.Tx{w.noted(0, note), w.noted(1, alike), w.noted(2, note), w.tx(3)}
		for _, tx := range txs {
			r.pay(tx)
		}
		r.certify(txs...)
		r.block(2, 2, txs[:2]...)
		r.block(3, 3, txs[2:]...)
		finds := func(r *run) {
			t.Helper()
			require.Equal(t, ids(txs[2], txs[0]), r.list(archive.Filter{Hash: &note, Limit: 1}))
			require.Equal(t, ids(txs[0]), r.list(archive.Filter{Hash: &note, Address: new(txs[0].Sender())}))
			require.Equal(t, ids(txs[2]), r.list(archive.Filter{Hash: &note, Block: 3}))
			require.Equal(t, ids(txs[1], txs[0]), r.list(archive.Filter{Block: 2}))
			require.Equal(t, ids(txs[3], txs[2]), r.list(archive.Filter{Hash: &common.Hash{3}}))
			require.Equal(t, ids(txs[3]), r.list(archive.Filter{Hash: new(settles(w.committee, txs[3], 3).TxHash)}))
			require.Empty(t, r.list(archive.Filter{Hash: &common.Hash{}}))
			require.Empty(t, r.list(archive.Filter{Block: 4}))
		}
		finds(r)
		r.crash()
		r = w.start()
		finds(r)

		terms, write := r.terms(), r.store.NewWrite()
		for _, key := range terms {
			require.NoError(t, write.Delete(key))
		}
		require.NoError(t, write.Delete([]byte{'U'}))
		require.NoError(t, r.store.Commit(write, true))
		idle, err := archive.Open(archive.Config{Rules: w.rules, Store: r.store, Source: r.board, Limits: w.limits, Now: r.now})
		require.NoError(t, err)
		finds(&run{Archive: idle, w: w})
		r.stop()
		r = w.start()
		defer r.stop()
		require.Equal(t, terms, r.terms())
		finds(r)

		time.Sleep(2 * time.Hour)
		synctest.Wait()
		require.Empty(t, r.terms())
	})
}
