package httpapi_test

import (
	"context"
	"encoding/json"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
)

// On a vault network, a wallet signs the tx id and submits a FastPayTx. Idempotency keys work there too.
func TestPayingInAVault(t *testing.T) {
	inNetwork(t, func(t *testing.T, ctx context.Context, w *world) {
		plan := func() (httpapi.Prepared, *fastpay.Tx) {
			doc := into[httpapi.Prepared](t, w.prepareOnce("INV-7", w.order("alice", "bob", 10)))
			env, err := fastpay.ParseEnvelope(common.FromHex(doc.Envelope))
			require.NoError(t, err)
			tx, err := w.rules.SignTx(env, w.keys["alice"])
			require.NoError(t, err)
			require.Equal(t, []string{tx.ID().Hex(), tx.ID().Hex(), "0x"}, []string{doc.TxID, doc.SigningHash, doc.Transaction})
			return doc, tx
		}
		doc, tx := plan()
		require.Nil(t, doc.Stage)
		submit := func(change map[string]any) answer {
			body := map[string]any{"signed_tx": hexText(tx.Encode()), "envelope": doc.Envelope}
			for k, v := range change {
				body[k] = v
			}
			return w.post("/api/v1/submit-raw-tx?wait=certified", body)
		}
		requireError(t, submit(map[string]any{"envelope": "0xc0"}), http.StatusUnprocessableEntity, string(fastpay.NotPaymentTx))
		requireError(t, submit(map[string]any{"parent_qc_hash": tx.ID().Hex()}), http.StatusUnprocessableEntity, string(fastpay.InvalidParentQC))
		require.Equal(t, tx.ID().Hex(), into[httpapi.Submitted](t, submit(nil)).TxID)
		w.waitStage(ctx, tx.ID(), fastpay.StageFinalized)

		again, _ := plan()
		require.Equal(t, doc.TxID, again.TxID)
		require.Equal(t, "FINALIZED", *again.Stage)
		var got document.Payment
		require.NoError(t, json.Unmarshal(w.get("/api/v1/payments/"+tx.ID().Hex()).body, &got))
		require.Equal(t, "final", got.Guarantee)
	}, func(cfg *testnet.Config) { cfg.Lane = netfile.VaultLane })
}
