package httpapi_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// Each malformed request succeeds once it is corrected as its error advises.
func TestQueryErrorRemediesWork(t *testing.T) {
	f := newFakes(t)
	alice, bob := common.Address{1}, common.Address{2}
	f.pay(alice, bob)
	v := serveFakes(t, f)
	for _, tt := range []struct{ wrong, says, right string }{
		{"payments?adress=" + bob.Hex(), "expected limit, cursor, address", "payments?address=" + bob.Hex()},
		{"payments?address=", "give it a value or leave it out", "payments"},
		{"payments?limit=1&limit=2", "may appear only once", "payments?limit=2"},
		{"payments?limit=201", "must be a number from 1 to 200", "payments?limit=200"},
		{"payments?cursor=next", "use next_cursor of the previous page", "payments?cursor=AAAAAAAAAAE"},
		{"payments?since=yesterday", "write it like 2026-12-24 (UTC)", "payments?since=2026-12-24"},
		{"payments?since=2026-12-24T18:30", "or 2026-12-24T18:30:00+01:00", "payments?since=2026-12-24T18:30:00%2B01:00"},
		{"payments?address=" + strings.Repeat("1", 40), "expected 0x and 40 hex digits", "payments?address=0x" + strings.Repeat("1", 40)},
		{"payments/1", "expected 0x and 64 hex digits", "payments/0x" + strings.Repeat("0", 63) + "1"},
		{"network?asset=pathUSD", "this route takes none", "network"},
	} {
		doc := requireError(t, v.get("/api/v1/"+tt.wrong), http.StatusBadRequest, httpapi.BadRequest)
		require.Contains(t, doc["error"], tt.says, tt.wrong)
		a := v.get("/api/v1/" + tt.right)
		require.Equal(t, http.StatusOK, a.StatusCode, "%s: %s", tt.right, a.body)
	}

	// This test's relay cannot plan, so a valid order fails there with 503.
	order := func(change map[string]any) (int, string) {
		o := map[string]any{"from": alice.Hex(), "to": bob.Hex(), "asset": "pathUSD", "amount": "1500000"}
		for key, value := range change {
			o[key] = value
		}
		body, err := json.Marshal(o)
		require.NoError(t, err)
		a := v.do(http.MethodPost, "/api/v1/payments/prepare", string(body), nil)
		return a.StatusCode, string(a.body)
	}
	for _, tt := range []struct {
		key          string
		wrong, right any
		says         string
	}{
		{"amount", "1.50", "1500000", "for 1.50 pathUSD write 1500000"},
		{"amount", "1e6", "1000000", "expected decimal digits"},
		{"asset", "DOGE", "pathUSD", "which lists pathUSD"},
		{"parents", "none", []string{}, `expected \"auto\" or a list of tx ids`},
		{"parents", []string{"0x1"}, "auto", "expected 0x and 64 hex digits"},
	} {
		status, text := order(map[string]any{tt.key: tt.wrong})
		require.Equal(t, http.StatusBadRequest, status, text)
		require.Contains(t, text, tt.says)
		status, text = order(map[string]any{tt.key: tt.right})
		require.Equal(t, http.StatusServiceUnavailable, status, text)
	}
}

// A refused host or origin is accepted once it is in the list that the hint names.
func TestAllowListHintWorks(t *testing.T) {
	const host, origin = "board.example", "https://wallet.example"
	f := newFakes(t)
	v := serveFakes(t, f)
	asHost := func(r *http.Request) { r.Host = host }
	asPage := func(r *http.Request) {
		r.Header.Set("Origin", origin)
		r.Header.Set("Sec-Fetch-Site", "cross-site")
	}
	doc := requireError(t, v.do(http.MethodGet, "/version", "", asHost), http.StatusMisdirectedRequest, httpapi.WrongHost)
	require.Contains(t, doc["hint"], "list the name in aggregator.hosts")
	doc = requireError(t, v.do(http.MethodPost, "/api/v1/submit-raw-tx", "{}", asPage), http.StatusForbidden, httpapi.WrongOrigin)
	require.Contains(t, doc["hint"], "list the origin in aggregator.cors")

	listed := newFakes(t)
	listed.config.Hosts, listed.config.Origins = []string{host}, []string{origin}
	v = serveFakes(t, listed)
	require.Equal(t, http.StatusOK, v.do(http.MethodGet, "/version", "", asHost).StatusCode)
	requireError(t, v.do(http.MethodPost, "/api/v1/submit-raw-tx", "{}", asPage), http.StatusBadRequest, "INVALID_FORMAT") // only the body is wrong now
}
