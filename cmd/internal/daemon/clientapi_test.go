package daemon

import (
	"reflect"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestClientAPIRefuses(t *testing.T) {
	t.Parallel()
	w, spec := newWorld(t), readSpec(t)
	w.home(p2p.RoleValidator, "dave")
	web, office, _ := w.serveAPI(w.home(p2p.RoleClient, "bob"), spec, "0")
	id := common.Hash{1}.Hex()
	for template, item := range spec.Paths {
		path := strings.NewReplacer("/api/v1", "", "{id}", id, "{number}", "7").Replace(template)
		for method, operation := range item {
			if path == "/openapi.yaml" {
				continue
			}
			body := map[string]string{"post": "{}"}[method]
			web, office := web.using(strings.ToUpper(method)), office.using(strings.ToUpper(method))
			for _, header := range []string{"", "Bearer", office.header.Get("Authorization") + "x"} {
				web.with("Authorization", header).fails(path, body, 401, "UNAUTHORIZED")
			}
			if len(operation.Security) == 0 { // the file's default applies, which is the pay token
				web.fails(path, body, 403, "FORBIDDEN")
			}
			office.fails(path+"?misspelt=1", body, 400, "BAD_REQUEST")
		}
	}
	web.fails("/events?types=order", "", 403, "FORBIDDEN")
	require.Contains(t, web.with("Host", "wallet.example").fails("/invoices", "", 421, "WRONG_HOST").Hint, "api.hosts")
	web.with("Origin", "https://shop.example").fails("/invoices", "{}", 403, "WRONG_ORIGIN")
	for _, path := range []string{"/invoices/7", "/orders/" + id, "/payments/" + id} {
		office.fails(path, "", 404, "NOT_FOUND")
	}

	uri := decoded[api.Invoice](t, web.call("/invoices", `{"number":"7","amount":"1"}`, 200)).URI
	for _, path := range []string{"/vault/deposits", "/vault/withdrawals", "/vault/exits"} {
		require.Contains(t, office.fails(path, "{}", 400, "BAD_REQUEST").Message, "Idempotency-Key")
	}
	office.fails("/accounts", "{}", 409, "NO_MORE_ACCOUNTS")
	const other = `"0x70997970C51812dc3A010C7d01b50e0d17dc79C8"`
	const payment = `{"to":` + other + `,"amount":"1"}`
	office.key("k").fails("/payments", payment, 403, "DAILY_LIMIT")
	office.fails("/payments", payment, 400, "BAD_REQUEST")
	office.fails("/invoices/7/refunds", "{}", 400, "BAD_REQUEST")
	for _, bad := range []struct{ path, body, message string }{
		{"/invoices", `{"number":"8","amount":"10.50"}`, "write 10500000"},
		{"/invoices", `{"number":"8","amount":"0"}`, "must be at least"},
		{"/invoices", `{"number":"8","amount":"1","asset":"EUR"}`, "pathUSD"},
		{"/invoices", `{"number":"8","amount":"1","payee":` + other + `}`, "does not use"},
		{"/invoices", `{"number":"a\nb","amount":"1"}`, "note"},
		{"/invoices", `{"amount":"1"}`, "number"},
		{"/invoices?state=late", "", "part_paid"},
		{"/invoices/7/refunds", `{"amount":""}`, "amount"},
		{"/invoices/7/refunds", `{"amuont":"1"}`, "amuont"},
		{"/invoices/7/refunds", `{"to":""}`, "to:"},
		{"/invoices/7/refunds", `{"amount":null}`, "amount is null"},
		{"/invoices/7/refunds", `{"Amount":null}`, "Amount is null"},
		{"/invoices/7/refunds", `{"amount":"1","amount":null}`, "amount is null"},
		{"/invoices/7/refunds", `{"to":null}`, "to is null"},
		{"/invoices/7/refunds", `{"payer":null}`, "payer is null"},
		{"/invoices/7/refunds", `{"asset":""}`, "asset is empty"},
		{"/invoices/7/refunds", `null`, "JSON object"},
		{"/payments", `{"to":` + other + `,"amount":"1","from":null}`, "from is null"},
		{"/payments", `{"to":` + other + `,"amount":"1","asset":null}`, "asset is null"},
		{"/payments", `{"to":` + other + `,"amount":"1","asset":""}`, "asset is empty"},
		{"/payments", `{"amount":"1"}`, "to:"},
		{"/payments", `{"request":"x","note":"1"}`, "leave out"},
		{"/payments", `{"request":"` + uri + `","amount":""}`, "amount"},
		{"/payments", `{"request":"` + uri + `","amount":null}`, "amount is null"},
		{"/payments", `{"to":` + other + `,"amount":"1","payout":null}`, "payout is null"},
		{"/payments", `{"to":` + other + `,"amount":"1","payout":true}`, "requires a network with a vault"},
		{"/vault/deposits", `{"amount":"1"}`, "has no vault"},
		{"/vault/deposits", `{}`, "amount"},
		{"/vault/deposits", `{"amount":""}`, "amount"},
		{"/vault/deposits", `{"amount":"NaN"}`, "amount"},
		{"/vault/deposits", `{"amount":null}`, "amount is null"},
		{"/vault/deposits", `{"amount":"1","from":""}`, "from:"},
		{"/vault/deposits", `{"amount":"1","asset":""}`, "asset is empty"},
		{"/vault/withdrawals", `{"amount":null}`, "amount is null"},
		{"/vault/exits", `{}`, "step"},
		{"/payments?wait=long", payment, "certified"},
		{"/orders?state=paid", "", "reversed"},
		{"/events?since=7", "", "event id"},
		{"/events?types=head", "", "invoice"},
	} {
		require.Contains(t, office.key("k").fails(bad.path, bad.body, 400, "BAD_REQUEST").Message, bad.message)
	}
}

// The OpenAPI file also describes optional fields.
func TestClientAPIDescribesEveryMember(t *testing.T) {
	t.Parallel()
	schemas := readSpec(t).Components.Schemas
	for schema, doc := range map[string]any{
		"Invoice": api.Invoice{}, "Order": api.Order{}, "Refund": api.Refund{}, "Payment": api.Paid{}, "Message": orders.Document{},
	} {
		spec := schemas[schema].Properties
		for _, field := range reflect.VisibleFields(reflect.TypeOf(doc)) {
			if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" {
				assert.Contains(t, spec, name, schema)
			}
		}
	}
}
