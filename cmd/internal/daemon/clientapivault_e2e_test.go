//go:build e2e

package daemon

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// vaultOperations are the operations of the OpenAPI file that TestClientAPIInAVault covers.
var vaultOperations = []string{
	"POST /api/v1/vault/deposits", "POST /api/v1/vault/withdrawals", "POST /api/v1/vault/exits", "GET /api/v1/balance",
	"GET /api/v1/accounts", "POST /api/v1/accounts", "GET /api/v1/payments", "GET /api/v1/payments/{id}/qc",
}

// vaultResult is the response to a deposit or an exit.
type vaultResult struct {
	TxHash   string `json:"chain_tx_hash"`
	Amount   string `json:"amount"`
	ExitTime string `json:"exit_time"`
	Before   bool   `json:"done_before"`
}

// An exchange moves money into and out of a vault. Every response is in effect for the next request.
func TestClientAPIInAVault(t *testing.T) {
	t.Parallel()
	cfg := testnet.DefaultConfig()
	cfg.Lane, cfg.Validators, cfg.BlockTime, cfg.Dir = netfile.VaultLane, 1, time.Second, "net"
	cfg.FS = func(string) vfs.FS { return vfs.NewMem() }
	network, err := testnet.Start(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, network.Close()) })
	var afterSend atomic.Pointer[context.CancelFunc] // called when the node has received a transaction
	chain := network.Chain.Handler()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body bytes.Buffer
		r.Body = io.NopCloser(io.TeeReader(r.Body, &body))
		chain.ServeHTTP(w, r)
		if call := afterSend.Load(); call != nil && strings.Contains(body.String(), "eth_sendRawTransaction") {
			(*call)()
		}
	}))
	t.Cleanup(node.Close)
	pages, stopPages, err := network.ServePages(t.Context(), 0)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, stopPages()) })
	w, spec := &world{t: t, file: network.File(), url: node.URL}, readSpec(t)
	h := w.home(p2p.RoleClient, "exchange")
	h.Config().Client.Account = importAccount(t, h, "59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d")
	h.Config().Client.AllAccounts = true
	_, office, stop := w.serveAPI(h, spec, "30")
	balance := func(account fmt.Stringer) document.Balance {
		return responseOf[document.Balance](office, "/balance?account="+account.String(), "")
	}
	own, customer := h.Config().Client.Account, common.Address{0x77, 1}

	const five = `{"amount":"5000000"}`
	deposit := responseOf[vaultResult](office.key("d"), "/vault/deposits", five)
	payout := responseOf[api.Paid](office.key("p"), "/payments", `{"to":"`+customer.Hex()+`","amount":"1000000","payout":true}`)
	rules, err := network.File().Rules()
	require.NoError(t, err)
	qc, err := rules.ParseQCFile(office.call("/payments/"+payout.TxID+"/qc?wait=certified&timeout_ms=30000", "", http.StatusOK))
	require.NoError(t, err)
	require.True(t, qc.Tx().Envelope().Payout)
	office.key("p").fails("/payments", `{"to":"`+customer.Hex()+`","amount":"1000000"}`, 422, "KEY_REUSED")

	const all = `{"amount":"all"}`
	withdrawal := responseOf[api.Paid](office.key("w"), "/vault/withdrawals", all)
	require.Equal(t, []string{"4000000", "0", "1000000"}, []string{withdrawal.Amount, balance(own).Confirmed, balance(customer).Outside})
	require.Len(t, responseOf[document.Payments](office, "/payments?stage=FINALIZED", "").Payments, 2)

	// The keys and the limit survive a restart.
	stop()
	_, office, _ = w.serveAPI(h, spec, "30")
	again := responseOf[api.Paid](office.key("w"), "/vault/withdrawals", all)
	require.Equal(t, []any{withdrawal.TxID, true}, []any{again.TxID, again.Before})
	deposit.Before = true
	require.Equal(t, deposit, responseOf[vaultResult](office.key("d"), "/vault/deposits", five))
	office.key("d").fails("/vault/deposits", all, 422, "KEY_REUSED")
	left, err := uint256.FromDecimal(office.key("d2").fails("/vault/deposits", all, 403, "DAILY_LIMIT").Details["left"].(string))
	require.NoError(t, err)
	require.True(t, left.LtUint64(20_000_000) && left.GtUint64(19_900_000), "10 have moved, and the deposit's gas counts: %s", left)
	office.key("d2").fails("/vault/deposits", `{"amount":"`+left.Dec()+`"}`, 403, "DAILY_LIMIT")

	// The caller disconnects while its deposit is pending, and repeats the request.
	impatient, cancel := context.WithCancel(t.Context())
	req, err := http.NewRequestWithContext(impatient, "POST", office.url+"/vault/deposits", strings.NewReader(five))
	require.NoError(t, err)
	req.Header = office.key("d2").header
	afterSend.Store(&cancel)
	_, err = http.DefaultClient.Do(req)
	require.ErrorIs(t, err, context.Canceled)
	require.True(t, responseOf[vaultResult](office.key("d2"), "/vault/deposits", five).Before)
	require.Equal(t, "5000000", balance(own).Spendable)

	// A new account can receive and pay at once. A request that it has paid is paid for the whole wallet.
	added := responseOf[api.Account](office, "/accounts", "{}").Address
	require.Contains(t, responseOf[api.Accounts](office, "/accounts", "").Accounts, added)
	office.key("fund").call("/payments?wait=certified&timeout_ms=30000", `{"to":"`+added.String()+`","amount":"2000000"}`, http.StatusOK)
	asked := network.Peer("bob").Client.NewRequest(testnet.Asset, *uint256.NewInt(1_500_000), "INV-1", 0)
	uri := `{"from":"` + added.String() + `","request":"` + asked.String() + `"`
	office.call("/payments", uri+`,"amount":"1000000"}`, http.StatusOK)
	require.Equal(t, "500000", office.fails("/payments", uri+`,"amount":"1500000"}`, 409, "ABOVE_REMAINDER").Details["left"])
	rest := responseOf[api.Paid](office, "/payments?wait=finalized&timeout_ms=30000", uri+"}")
	require.Equal(t, "500000", rest.Amount)
	path, err := h.SocketPath()
	require.NoError(t, err)
	socket := api.Dial(path)
	defer socket.Close()
	require.NoError(t, socket.Post(t.Context(), api.RoutePayments, "", api.PayRequest{Request: asked.String(), Auto: true}, &again))
	require.Equal(t, []any{rest.TxID, true}, []any{again.TxID, again.Before})

	office.key("x").fails("/vault/exits", `{"step":"complete"}`, 409, "NO_EXIT")
	exit := responseOf[vaultResult](office.key("x"), "/vault/exits", `{"step":"request"}`)
	require.Equal(t, exit.ExitTime, office.key("y").fails("/vault/exits", `{"step":"complete"}`, 409, "TOO_EARLY").Details["exit_time"])
	shown := balance(own)
	require.True(t, shown.Exiting)

	// The command, a Go program and the aggregator report the same balance.
	same := func(other document.Balance) {
		other.Height = shown.Height
		require.Equal(t, shown, other)
	}
	var viaSocket document.Balance
	require.NoError(t, socket.Get(t.Context(), api.RouteBalance, own.String(), nil, &viaSocket))
	same(viaSocket)
	funds, err := network.Peer("bob").Client.Balance(t.Context(), common.Address(own), testnet.Asset)
	require.NoError(t, err)
	same(document.BalanceOf(common.Address(own), &w.file.Assets[0], &funds.Funds, 0))
	var public httpapi.Account
	require.Eventually(t, func() bool { // the aggregator follows the chain on its own
		resp := caller{t: t, url: strings.TrimSuffix(pages["olivia"], "/"), header: http.Header{}}.send("/api/v1/accounts/"+own.String(), "")
		return json.NewDecoder(resp.Body).Decode(&public) == nil && public.Balances[0].Exiting
	}, time.Minute, 50*time.Millisecond)
	same(public.Balances[0].Balance)

	for _, operation := range vaultOperations {
		require.NotContains(t, spec.left, operation)
	}
}
