//go:build e2e

package httpapi_test

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/pb33f/libopenapi"
	validator "github.com/pb33f/libopenapi-validator"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// exchange is a request and its response, which are validated outside virtual time.
type exchange struct {
	req  *http.Request
	body string
	answer
}

// TestEveryRouteAnswersAsDocumented calls every operation of openapi.yaml on a real network and validates the requests
// and responses, including errors.
func TestEveryRouteAnswersAsDocumented(t *testing.T) {
	var exchanges []exchange
	var events []sentEvent
	inNetwork(t, func(t *testing.T, ctx context.Context, w *world) {
		w.observe = func(req *http.Request, body string, a answer) { exchanges = append(exchanges, exchange{req, body, a}) }
		const base = "/api/v1"
		stream := w.stream(base+"/events", nil)
		stream.begin()
		var g errgroup.Group
		g.Go(func() error {
			events = append(events, stream.rest()...)
			return nil
		})
		requireError(t, w.get(base+"/payments/"+common.Hash{1}.Hex()), http.StatusNotFound, httpapi.NotFound)
		_, first := w.prepared(w.post(base+"/payments/prepare", w.order("alice", "bob", 10)))
		w.get(base + "/payments")
		into[httpapi.Submitted](t, w.submit("alice", first))
		_, keyed := w.prepared(w.prepareOnce("INV-7", w.order("alice", "bob", 1)))
		into[httpapi.Submitted](t, w.submit("alice", keyed))
		w.prepared(w.prepareOnce("INV-7", w.order("alice", "bob", 1)))
		requireError(t, w.prepareOnce("INV-7", w.order("alice", "bob", 2)), http.StatusUnprocessableEntity, httpapi.KeyReused)
		_, second := w.prepared(w.post(base+"/payments/prepare", w.order("bob", "carol", 10)))
		too := second
		too.Amount.AddUint64(&second.Amount, 6*testnet.Dollar)
		requireError(t, w.submit("bob", too), http.StatusPaymentRequired, string(fastpay.InsufficientFunds))
		into[httpapi.Submitted](t, w.submit("bob", second))
		id := second.ID().Hex()
		for range 2 { // certified, then final
			for _, path := range []string{
				"/payments", "/payments?limit=1", "/payments/" + id, "/payments/" + id + "/certificates", "/payments/" + id + "/qc",
				"/payments/" + id + "/qc?depth=1", "/tx/" + id + "/status", "/accounts/" + w.address("bob").Hex(), "/chain/head", "/committee",
				"/network", "/health", "/p2p/self", "/p2p/peers", "/p2p/topics", "/demo/accounts", "/demo/take-back", "/healthz", "/readyz", "/version", "/metrics", "/openapi.yaml",
			} {
				require.Equal(t, http.StatusOK, w.get(base+path).StatusCode, path)
			}
			for _, path := range []string{"/healthz", "/readyz", "/version", "/metrics", "/openapi.yaml"} {
				require.Equal(t, http.StatusOK, w.get(path).StatusCode, path)
			}
			w.do(http.MethodGet, base+"/payments/"+id+"/qc", "", header("Accept", "application/octet-stream"))
			w.waitStage(ctx, second.ID(), fastpay.StageFinalized)
		}
		final := into[httpapi.Payments](t, w.get(base+"/payments?limit=1")).Payments[0]
		// The chain transaction also finds the refused payment whose slot it took.
		for query, want := range map[string]int{"hash=" + *final.ChainTxHash: 2, "limit=1&block=" + *final.IncludedHeight: 1, "hash=" + id: 0, "block=999999": 0} {
			require.Len(t, into[httpapi.Payments](t, w.get(base+"/payments?"+query)).Payments, want, query)
		}
		for _, query := range []string{"hash=INV-7", "block=0", "block=-1"} {
			requireError(t, w.get(base+"/payments?"+query), http.StatusBadRequest, httpapi.BadRequest)
		}
		requireError(t, w.get(base+"/events?types=none"), http.StatusBadRequest, httpapi.BadRequest)
		require.NotEmpty(t, into[httpapi.Heads](t, w.get(base+"/chain/heads?from=1&limit=5")).Heads)
		// A payment's transfer has its tx id as the memo, but does not count as an ordinary transfer.
		received := base + "/accounts/" + w.address("carol").Hex() + "/received?"
		require.Equal(t, httpapi.Received{Schema: httpapi.ReceivedSchema, Finalized: "0", Included: "0", Complete: true},
			into[httpapi.Received](t, w.get(received+"asset=pathUSD&since=1970-01-01&memo="+id)))
		for _, query := range []string{"asset=pathUSD&since=1970-01-01&memo=INV-7", "asset=pathUSD&memo=" + id, "asset=gold&since=1970-01-01&memo=" + id} {
			requireError(t, w.get(received+query), http.StatusBadRequest, httpapi.BadRequest)
		}
		invoice := base + "/accounts/" + w.address("carol").Hex() + "/invoice?asset=pathUSD&since=1970-01-01"
		require.Equal(t, "paid", into[invoiceStatus](t, w.get(invoice+"&amount=1&payment="+id)).State)
		for _, query := range []string{"", "&amount=", "&amount=0", "&amount=NaN", "&amount=1&expires=", "&amount=1&note=a&payment=" + id} {
			requireError(t, w.get(invoice+query), http.StatusBadRequest, httpapi.BadRequest)
		}
		w.demo.play = playEverything
		played := w.do(http.MethodPost, base+"/demo/chained-flow", "", nil)
		require.Equal(t, http.StatusOK, played.StatusCode)
		played.Response.Body = io.NopCloser(bytes.NewReader(played.body))
		peers := w.stream(base+"/events?types=peer", nil)
		peers.begin()
		require.NoError(t, w.network.Peer("edgar").Stop())
		_, err := w.network.Peer("olivia").Node.Await(ctx, w.network.Committee().ID(), func(r p2p.Readiness) bool { return !r.QuorumReachable() })
		require.NoError(t, err)
		require.Equal(t, http.StatusServiceUnavailable, w.get("/readyz").StatusCode)
		peers.event("peer")
		peers.close()
		synctest.Wait() // until the other reader has it too
		stream.close()
		require.NoError(t, g.Wait())
		exchanges = append(exchanges, exchange{stream.resp.Request, "", answer{stream.resp, nil}})
		events = append(events, newReader(t, played.Response).rest()...)
	})

	document, err := libopenapi.NewDocument(httpapi.OpenAPI)
	require.NoError(t, err)
	require.Equal(t, "3.1.0", document.GetVersion())
	v, errs := validator.NewValidator(document)
	require.Empty(t, errs)
	valid, faults := v.ValidateDocument()
	require.True(t, valid, "%v", faults)
	model, err := document.BuildV3Model()
	require.NoError(t, err)
	left := make(map[string]bool) // operations that were not called
	for path, item := range model.Model.Paths.PathItems.FromOldest() {
		for method := range item.GetOperations().FromOldest() {
			left[strings.ToUpper(method)+" "+path] = true
		}
	}
	require.Greater(t, len(left), 20)
	for _, e := range exchanges {
		name := e.req.Method + " " + e.req.URL.String()
		e.req.Body = io.NopCloser(strings.NewReader(e.body))
		e.Body = io.NopCloser(bytes.NewReader(e.answer.body))
		if e.StatusCode == http.StatusOK {
			valid, faults := v.ValidateHttpRequestResponse(e.req, e.Response)
			require.True(t, valid, "%s answered %s: %v", name, e.answer.body, faults)
			delete(left, e.req.Method+" "+template(e.req.URL.Path))
			continue
		}
		valid, faults := v.ValidateHttpResponse(e.req, e.Response)
		require.True(t, valid, "%s answered %s: %v", name, e.answer.body, faults)
	}
	require.Empty(t, left, "no test drives these operations")
	requireStrict(t, v, exchanges)
	requireEvents(t, &model.Model, events)
}

// template returns the path template of openapi.yaml that matches a path.
func template(path string) string {
	parts := strings.Split(path, "/")
	for name, at := range map[string]string{"payments": "{id}", "tx": "{hash}", "accounts": "{address}"} {
		if i := slices.Index(parts, name); i > 0 && i+1 < len(parts) && strings.HasPrefix(parts[i+1], "0x") {
			parts[i+1] = at
		}
	}
	return strings.Join(parts, "/")
}

// requireStrict checks the validator itself: it must reject a response with an extra or missing field, or with a
// numeric amount.
func requireStrict(t *testing.T, v validator.Validator, exchanges []exchange) {
	t.Helper()
	at := slices.IndexFunc(exchanges, func(e exchange) bool {
		return strings.Contains(e.req.URL.Path, "/accounts/") && e.StatusCode == http.StatusOK
	})
	good := string(exchanges[at].answer.body)
	for _, bad := range []string{
		strings.Replace(good, `"nonce":`, `"number":`, 1), strings.Replace(good, `"schema":`, `"more":1,"schema":`, 1),
		strings.Replace(good, `"decimals":6`, `"decimals":"6"`, 1), strings.Replace(good, `"confirmed":"`, `"confirmed":"0x`, 1),
	} {
		require.NotEqual(t, good, bad)
		resp := *exchanges[at].Response
		resp.Body = io.NopCloser(strings.NewReader(bad))
		valid, _ := v.ValidateHttpResponse(exchanges[at].req, &resp)
		require.False(t, valid, "%s", bad)
	}
}
