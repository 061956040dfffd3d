package httpapi_test

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/allegro-p2p/allegro/aggregator/relay"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

const prepare = "/api/v1/payments/prepare"

// prepareOnce prepares a payment with an idempotency key.
func (w *world) prepareOnce(key string, order map[string]any) answer {
	w.t.Helper()
	body, err := json.Marshal(order)
	require.NoError(w.t, err)
	return w.do(http.MethodPost, prepare, string(body), header("Idempotency-Key", key))
}

// A key returns the same payment after a crash of the payer or the aggregator, before or after submission. The response
// shows whether it still has to be signed.
func TestCallRepeatedAfterACrashPaysOnce(t *testing.T) {
	inNetwork(t, func(t *testing.T, ctx context.Context, w *world) {
		order := w.order("alice", "bob", 10)
		doc, env := w.prepared(w.prepareOnce(`"INV-7"`, order))
		require.Nil(t, doc.Stage)
		w.crash(t, ctx)
		doc, again := w.prepared(w.prepareOnce("INV-7", order))
		require.Equal(t, env, again)
		require.Nil(t, doc.Stage)
		require.Contains(t, doc.Explain, "but not submitted: sign and submit it")

		into[httpapi.Submitted](t, w.submit("alice", again))
		w.crash(t, ctx)
		doc, again = w.prepared(w.prepareOnce("INV-7", order))
		require.Equal(t, env, again)
		require.GreaterOrEqual(t, fastpay.Stage(*doc.Stage).Rank(), fastpay.StageCertified.Rank())
		require.Contains(t, doc.Explain, "is "+*doc.Stage+": there is nothing new to sign")
		into[httpapi.Submitted](t, w.submit("alice", again))
		w.waitStage(ctx, env.ID(), fastpay.StageFinalized)
		doc, _ = w.prepared(w.prepareOnce("INV-7", order))
		require.Equal(t, "FINALIZED", *doc.Stage)
		balance := into[httpapi.Account](t, w.get("/api/v1/accounts/"+w.address("alice").Hex())).Balances[0]
		require.Equal(t, "5000000", balance.Confirmed, "10 of 15 dollars were paid once")

		refusal := requireError(t, w.prepareOnce("INV-7", w.order("alice", "bob", 1)), http.StatusUnprocessableEntity, httpapi.KeyReused)
		require.Contains(t, refusal["error"], env.ID().Hex())
		require.Contains(t, refusal["hint"], "use a new key")
		_, other := w.prepared(w.prepareOnce("INV-8", w.order("alice", "bob", 1)))
		require.Equal(t, env.Seq+1, other.Seq)
	})
}

// The response shows that the payment has no votes yet and that there is nothing new to sign.
func TestAPaymentWithoutAVoteIsSubmittedAgain(t *testing.T) {
	inNetwork(t, func(t *testing.T, ctx context.Context, w *world) {
		order := w.order("alice", "bob", 15)
		_, env := w.prepared(w.prepareOnce("INV-7", order))
		require.NoError(t, w.network.Peer("dave").Stop())
		require.NoError(t, w.network.Peer("edgar").Stop())
		requireError(t, w.submit("alice", env), http.StatusServiceUnavailable, string(fastpay.TemporaryUnavailable))
		doc, again := w.prepared(w.prepareOnce("INV-7", order))
		require.Equal(t, env, again)
		require.Equal(t, "STAGE_UNSPECIFIED", *doc.Stage)
		require.Contains(t, doc.Explain, "submit it again")
	})
}

// A key may be quoted, as in the IETF draft, or bare. An ambiguous one is refused.
func TestAKeyIsReadOrRefused(t *testing.T) {
	inNetwork(t, func(t *testing.T, ctx context.Context, w *world) {
		order := w.order("alice", "bob", 10)
		same := func(keys ...string) (id string) {
			for _, key := range keys {
				doc, _ := w.prepared(w.prepareOnce(key, order))
				require.True(t, id == "" || id == doc.TxID, key)
				id = doc.TxID
			}
			return id
		}
		long := strings.Repeat("x", 128)
		ids := map[string]bool{same("a-1", `"a-1"`): true, same(`"a \"b\" \\ ,;"`): true, same(long, `"`+long+`"`): true}
		require.Len(t, ids, 3)
		for _, key := range []string{
			"", `""`, `"`, `"a`, `a"`, `"a"b"`, `"a";b=1`, `"a", "b"`, `"a\"`, `"a\b"`, "a b", "a,b", "é", `"é"`, long + "x", `"` + long + `x"`,
		} {
			refusal := requireError(t, w.prepareOnce(key, order), http.StatusBadRequest, httpapi.BadRequest)
			require.Contains(t, refusal["error"], "Idempotency-Key", key)
		}
		twice := func(r *http.Request) { r.Header["Idempotency-Key"] = []string{"a", "b"} }
		body, err := json.Marshal(order)
		require.NoError(t, err)
		requireError(t, w.do(http.MethodPost, prepare, string(body), twice), http.StatusBadRequest, httpapi.BadRequest)
	})
}

// remembering is a relay that returns a submitted payment for every key.
type remembering struct {
	node
	env fastpay.Envelope
}

func (r remembering) PlanOnce(context.Context, string, common.Address, planner.Order) (relay.Planned, error) {
	return relay.Planned{Envelope: r.env, Submitted: true}, nil
}

// The response for a rejected payment states its expiry, at which its slot and key become free.
func TestRejectedPaymentStatesItsExpiry(t *testing.T) {
	f := newFakes(t)
	env := fastpay.Envelope{CommitteeID: f.config.Rules.Committees()[0].ID(), ValidBefore: 4_600}
	f.payments = []document.Payment{{TxID: env.ID().Hex(), Stage: new("REJECTED")}}
	f.config.Relay = remembering{node{f}, env}
	doc := into[httpapi.Prepared](t, serveFakes(t, f).do(http.MethodPost, prepare, someOrder, header("Idempotency-Key", "a")))
	require.Equal(t, "REJECTED", *doc.Stage)
	require.Contains(t, doc.Explain, "is REJECTED: there is nothing new to sign until it expires at chain time 4600")
}

const someOrder = `{"from":"0x00000000000000000000000000000000000a11ce","to":"0x0000000000000000000000000000000000000b0b","amount":"1","asset":"pathUSD"}`

// A relay without PlanOnce cannot honor a key, so the request is refused.
func TestAKeyIsNotIgnored(t *testing.T) {
	v := serveFakes(t, newFakes(t))
	doc := requireError(t, v.do(http.MethodPost, prepare, someOrder, header("Idempotency-Key", "a")), http.StatusBadRequest, httpapi.BadRequest)
	require.Contains(t, doc["error"], "does not support Idempotency-Key")
}
