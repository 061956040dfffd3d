package httpapi_test

import (
	"context"
	"net/http"
	"strconv"
	"testing"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// chargingFees sets a fee of 7,000 units and a surcharge of 6,000.
func chargingFees(cfg *testnet.Config) {
	cfg.Fees = fastpay.Fees{Base: *uint256.NewInt(7_000), Surcharge: *uint256.NewInt(6_000)}
}

func (w *world) balance(name string) httpapi.AccountBalance {
	w.t.Helper()
	return into[httpapi.Account](w.t, w.get("/api/v1/accounts/"+w.address(name).Hex())).Balances[0]
}

func TestFeeInOrdinaryAccounts(t *testing.T) {
	inNetwork(t, func(t *testing.T, ctx context.Context, w *world) {
		const prepare, submit = "/api/v1/payments/prepare", "/api/v1/submit-raw-tx?wait=certified"
		terms := into[httpapi.Network](t, w.get("/api/v1/network")).Committees[0]
		before := w.balance("bob")
		require.Equal(t, []string{"7000", "6000", "7000", "6000"}, []string{terms.Fee, terms.Surcharge, before.Fee, before.Surcharge})

		everything := w.order("bob", "carol", 0)
		everything["amount"] = before.Spendable
		requireError(t, w.post(prepare, everything), http.StatusPaymentRequired, string(fastpay.InsufficientFunds))

		doc, first := w.prepared(w.post(prepare, w.order("bob", "carol", 1)))
		require.Equal(t, []string{"13000", "13000"}, []string{doc.Fee, doc.Fields.Fee}, "the first payment of a lane has the surcharge")
		for name, change := range map[string]func(*tx76.Transaction){
			"no fee call":           func(tx *tx76.Transaction) { tx.Calls = tx.Calls[:1] },
			"another fee recipient": func(tx *tx76.Transaction) { tx.Calls[1].Input[20]++ },
			"another second call":   func(tx *tx76.Transaction) { tx.Calls[1] = tx.Calls[0] },
			"a third call":          func(tx *tx76.Transaction) { tx.Calls = append(tx.Calls, tx.Calls[1]) },
		} {
			tx := first.Transaction(w.network.Committee())
			change(tx)
			var err error
			tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), w.keys["bob"])
			require.NoError(t, err)
			a := w.post(submit, map[string]any{"signed_tx": hexText(tx.Encode()), "envelope": doc.Envelope})
			require.Equal(t, http.StatusUnprocessableEntity, a.StatusCode, "%s: %s", name, a.body)
		}
		require.True(t, into[httpapi.Submitted](t, w.submit("bob", first)).QCFormed)

		doc, second := w.prepared(w.post(prepare, w.order("bob", "carol", 1)))
		require.Equal(t, "7000", doc.Fee)
		withoutEnvelope := into[httpapi.Submitted](t, w.post(submit, map[string]any{"signed_tx": w.sign("bob", second)}))
		require.Equal(t, doc.TxID, withoutEnvelope.TxID)
		require.Equal(t, "2020000", w.balance("bob").CertifiedOut)
		w.waitStage(ctx, second.ID(), fastpay.StageFinalized)
		paid := into[document.Payment](t, w.get("/api/v1/payments/"+doc.TxID))
		require.Equal(t, []string{"FINALIZED", "1000000", "7000"}, []string{*paid.Stage, paid.Amount, paid.Fee})
		require.Equal(t, "7000", into[fastpay.QCFile](t, w.get("/api/v1/payments/"+doc.TxID+"/qc")).View.Fee)

		_, cheap := w.prepared(w.post(prepare, w.order("bob", "carol", 1)))
		cheap.Fee.SetUint64(6_999)
		refusal := w.post("/api/v1/submit-raw-tx", map[string]any{"signed_tx": w.sign("bob", cheap), "envelope": hexText(cheap.Encode())})
		requireError(t, refusal, http.StatusPaymentRequired, string(fastpay.FeeTooLow))
	}, chargingFees)
}

func TestFeeInAVault(t *testing.T) {
	inNetwork(t, func(t *testing.T, ctx context.Context, w *world) {
		require.Equal(t, "2", into[httpapi.Network](t, w.get("/api/v1/network")).Chain.VaultVersion)
		before, err := strconv.ParseUint(w.balance("bob").Spendable, 10, 64)
		require.NoError(t, err)
		order := w.order("bob", "carol", 1)
		order["to"] = common.Address{0xee}.Hex()
		doc := into[httpapi.Prepared](t, w.post("/api/v1/payments/prepare", order))
		require.Equal(t, "13000", doc.Fee, "a new payee has the surcharge")
		env, err := fastpay.ParseEnvelope(common.FromHex(doc.Envelope))
		require.NoError(t, err)
		tx, err := w.rules.SignTx(env, w.keys["bob"])
		require.NoError(t, err)
		require.True(t, into[httpapi.Submitted](t, w.post("/api/v1/submit-raw-tx?wait=certified", map[string]any{"signed_tx": hexText(tx.Encode())})).QCFormed)
		require.Equal(t, strconv.FormatUint(before-1_013_000, 10), w.balance("bob").Spendable)
		paid := into[document.Payment](t, w.get("/api/v1/payments/"+doc.TxID))
		require.Equal(t, []any{"13000", doc.Fields.ValidBefore, true}, []any{paid.Fee, paid.Deadline, paid.DeadlineComplete})
	}, chargingFees, func(cfg *testnet.Config) { cfg.Lane = netfile.VaultLane })
}
