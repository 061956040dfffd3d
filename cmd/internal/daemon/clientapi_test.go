//go:build e2e

package daemon

import (
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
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

// Alice pays Bob's shop, which makes a refund and is restarted. The test uses every operation of the OpenAPI file.
func TestClientAPIAnswersAsDescribed(t *testing.T) {
	t.Parallel()
	w, spec := newWorld(t), readSpec(t)
	dave, aliceHome, bobHome := w.home(p2p.RoleValidator, "dave"), w.home(p2p.RoleClient, "alice"), w.home(p2p.RoleClient, "bob")
	seat := &w.file.Committees[0].Members[0]
	seat.Sponsor = importAccount(t, dave, "ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80")
	dave.Config().Validator.Sponsor = seat.Sponsor
	seat.Addresses = w.wait(w.run(dave, time.Now), "quorum").Addresses
	aliceHome.Config().Client.Account = importAccount(t, aliceHome, "59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d")
	_, alice, _ := w.serveAPI(aliceHome, spec, "11")
	web, office, stop := w.serveAPI(bobHome, spec, "3")
	all, invoices := office.events(""), web.events("")

	const number = "2026/7 ü?"
	path, bill := "/invoices/"+url.PathEscape(number), `{"number":"`+number+`","amount":"10000000"}`
	inv := responseOf[api.Invoice](web, "/invoices", bill)
	require.Equal(t, "open", inv.State)
	require.NotNil(t, inv.Expires)
	web.fails("/invoices", bill, 409, "NUMBER_TAKEN")
	require.Nil(t, responseOf[api.Invoice](web, "/invoices", `{"number":"8","amount":"1","expires_in_seconds":0}`).Expires)
	page := responseOf[api.Invoices](web, "/invoices?limit=1", "")
	page = responseOf[api.Invoices](web, "/invoices?limit=1&cursor="+*page.NextCursor, "")
	require.Equal(t, number, page.Invoices[0].Number)
	require.Nil(t, page.NextCursor)
	office.key("r").fails(path+"/refunds", `{}`, 409, "NOT_REFUNDABLE")
	short := office.key("p").fails("/payments", `{"to":"`+aliceHome.Config().Client.Account.String()+`","amount":"5"}`, 402, "INSUFFICIENT_FUNDS")
	require.Equal(t, []string{"0", "5"}, []string{short.Fields.Amounts["spendable"], short.Fields.Amounts["needed"]})

	repeated := func(c caller, path, body string, first api.Paid) {
		t.Helper()
		again := responseOf[api.Paid](c, path, body)
		require.Equal(t, []any{false, true, first.TxID}, []any{first.Before, again.Before, again.TxID})
	}
	uri := `{"request":"` + inv.URI + `"}`
	paid := responseOf[api.Paid](alice.key("7"), "/payments?wait=certified", uri)
	repeated(alice.key("7"), "/payments", uri, paid)
	expired := strings.Replace(uri, *inv.Expires, "1000", 1)
	repeated(alice.key("7"), "/payments", expired, paid)
	alice.fails("/payments", expired, 400, "BAD_REQUEST")
	require.Equal(t, "paid", decoded[api.Invoice](t, []byte(invoices("invoice").data)).State)
	accepted, itsInvoice, final := all("order"), all("invoice"), all("order")
	require.Equal(t, paid.TxID+"-final", decoded[orders.Document](t, []byte(final.data)).MessageID)
	require.Equal(t, "FINALIZED", *responseOf[document.Payment](office, "/payments/"+paid.TxID+"?wait=finalized", "").Stage)
	require.Equal(t, number, responseOf[api.Order](office, "/orders/"+paid.TxID, "").Request.Note)
	require.Len(t, responseOf[api.Orders](office, "/orders?state=final&payee="+inv.Payee, "").Orders, 1)
	require.Empty(t, responseOf[api.Orders](office, "/orders?until=2020-01-01", "").Orders)
	require.Len(t, responseOf[api.Invoices](web, "/invoices?state=paid", "").Invoices, 1)

	const part = `{"amount":"2500000"}`
	refund := responseOf[api.Paid](office.key("r"), path+"/refunds", part)
	office.key("r").fails(path+"/refunds", `{"amount":"1"}`, 422, "KEY_REUSED")
	require.Equal(t, "7500000", office.key("s").fails(path+"/refunds", `{"amount":"7500001"}`, 409, "NOT_REFUNDABLE").Details["left"])

	stop()
	tip := `{"to":"` + inv.Payee + `","amount":"1000000","note":"tip"}`
	alice.key("7").fails("/payments", tip, 422, "KEY_REUSED")
	tipped := responseOf[api.Paid](alice.key("tip"), "/payments", tip)
	repeated(alice.key(`"tip"`), "/payments", tip, tipped)
	require.NotEmpty(t, responseOf[api.NoteDelivery](alice, "/payments/"+tipped.TxID, "").Delivery)
	alice.key("more").fails("/payments", tip, 403, "DAILY_LIMIT")

	web, office, _ = w.serveAPI(bobHome, spec, "3")
	repeated(office.key("r"), path+"/refunds", part, refund)
	require.Equal(t, "500000", office.key("s").fails(path+"/refunds", `{}`, 403, "DAILY_LIMIT").Details["left"])
	require.Contains(t, string(office.call("/daily-limit", "", 200)), `"limit":"3000000","left":"500000"`)
	require.Equal(t, "2500000", responseOf[api.Invoice](web, path, "").Refunded)
	all = office.with("Last-Event-ID", accepted.id).events("?since=0-0")
	require.Equal(t, itsInvoice.id, all("invoice").id)
	require.Equal(t, final, all("order"))
	all("invoice")
	require.Contains(t, all("order").data, tipped.TxID+"-accepted")
	stray := "/orders/" + tipped.TxID
	office.fails(stray+"/invoice", `{"number":"9"}`, 404, "NOT_FOUND")
	require.Equal(t, orders.Over, responseOf[api.Order](office, stray+"/invoice", `{"number":"8"}`).Request.Verdict)
	require.Equal(t, "999999", responseOf[api.Invoice](web, "/invoices/8", "").Excess)
	office.key("e").fails("/invoices/8/refunds", `{"excess":true,"amount":"1"}`, 400, "BAD_REQUEST")
	office.key("e").fails("/invoices/8/refunds", `{"excess":true}`, 403, "DAILY_LIMIT")
	require.Nil(t, responseOf[api.Order](office.using(http.MethodDelete), stray+"/invoice", "").Request)
	returned := responseOf[api.Paid](office.key("t"), stray+"/refunds", `{"amount":"7"}`)
	require.Equal(t, returned.TxID, responseOf[api.Order](office, stray, "").Refunds[0].TxID)
	office.fails(stray+"/invoice", `{"number":"8"}`, 409, "NOT_ASSIGNABLE")
	require.Len(t, responseOf[api.Orders](office, "/orders?time=paid&since=2020-01-01", "").Orders, 2)
	require.Contains(t, string(office.call("/orders.csv?since=2020-01-01", "", 200)), ","+returned.TxID+",")
	all = office.events("?since=0-0&types=order")
	require.Equal(t, []sentEvent{accepted, final}, []sentEvent{all("order"), all("order")})
	for _, foreign := range []string{"ab-1", "ab-0", accepted.id + "000", "0-18446744073709551615"} {
		web.events("?since=" + foreign)("reset")
	}

	anonymous := web.with("Authorization", "")
	require.Contains(t, string(anonymous.call("/openapi.yaml", "", 200)), "- url: ./../..\n")
	anonymous.url = strings.TrimSuffix(anonymous.url, "/api/v1")
	require.Equal(t, strings.Replace(string(spec.text), "url: /\n", "url: .\n", 1), string(anonymous.call("/openapi.yaml", "", 200)))
	for _, operation := range vaultOperations {
		delete(spec.left, operation)
	}
	require.Empty(t, spec.left, "no test covers these operations")
}

func TestClientAPIShowsAnOrdinaryTransfer(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.home(p2p.RoleValidator, "dave")
	h := w.home(p2p.RoleClient, "bob")
	h.Config().Client.Page = "https://pay.example"
	tokens := w.enableAPI(h, "0")
	require.NoError(t, h.SaveNetwork(w.file))
	server, err := control.Open(t.Context(), h, w.options(time.Now), nil)
	require.NoError(t, err)
	bob, err := client.Attach(server)
	require.NoError(t, err)
	_, stop := w.serve(&Daemon{Server: server})
	t.Cleanup(stop)
	office := w.caller(readSpec(t), server.Self().Running.APIURL, tokens.Pay).key("k")
	const bill = `{"number":"7","amount":"5"}`
	require.Contains(t, *responseOf[api.Invoice](office, "/invoices", bill).Link, "https://pay.example")
	next := office.events("")
	transfer := orders.Transfer{TxHash: common.Hash{1}, Block: 1, Memo: request.Memo("7")}
	require.NoError(t, bob.Orders().Receive([]orders.Received{{
		Transfer: transfer, Payer: common.Address{1}, Payee: bob.Address(), Asset: common.Address(w.file.Assets[0].Address),
		Amount: uint256.NewInt(5), Time: uint64(time.Now().Unix()),
	}}, nil))
	require.Equal(t, &transfer, decoded[orders.Document](t, []byte(next("order").data)).Transfer)
	require.Equal(t, &transfer, responseOf[api.Invoice](office, "/invoices/7", "").Orders[0].Transfer)
	office.fails("/invoices/7/refunds", `{}`, 409, "NEEDS_ADDRESS")
	office.fails("/invoices/7/refunds", `{"to":"`+common.Address{2}.Hex()+`"}`, 403, "DAILY_LIMIT")

	// The number stays taken after its request was removed.
	_, _, err = bob.Requests().Remove(fastpay.NoteHash("7"))
	require.NoError(t, err)
	office.fails("/invoices", bill, 409, "NUMBER_TAKEN")
}

// The chain's newest block is an hour old, so the wallet cannot know whether its books are complete.
func TestClientAPIRefusesStaleBooks(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.home(p2p.RoleValidator, "dave")
	bob := w.home(p2p.RoleClient, "bob")
	tokens := w.enableAPI(bob, "0")
	socket := w.run(bob, func() time.Time { return time.Now().Add(time.Hour) })
	office := w.caller(readSpec(t), w.wait(socket, "api").Running.APIURL, tokens.Pay)
	for _, path := range []string{"/orders", "/orders.csv"} {
		require.Contains(t, office.fails(path, "", 503, "CATCHING_UP").Message, "old by this machine's clock")
	}
	w.clockOffset.Store(int64(time.Hour))
	office.call("/orders", "", 200)
}
