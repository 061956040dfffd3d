//go:build e2e

package devchain

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// The fast path gives the same responses as go-ethereum's server, and leaves all other requests to it.
func TestServeOften(t *testing.T) {
	key, err := crypto.HexToECDSA("ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80")
	if err != nil {
		t.Fatal(err)
	}
	pay := func(nonce uint64) string {
		tx := &tx76.Transaction{
			ChainID: 31337, Gas: 1_000_000, NonceKey: *uint256.NewInt(7), Nonce: nonce,
			Calls: []tx76.Call{{To: &tempo.PathUSD, Input: tempo.EncodeTransferWithMemo(common.Address{9}, uint256.NewInt(5), common.Hash{1})}},
		}
		if tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), key); err != nil {
			t.Fatal(err)
		}
		return hexutil.Encode(tx.Encode())
	}
	call := func(id, method, params string) string {
		return fmt.Sprintf(`{"jsonrpc":"2.0","id":%s,"method":"%s","params":%s}`, id, method, params)
	}
	send := func(id string, raw string) string { return call(id, "eth_sendRawTransaction", `["`+raw+`"]`) }
	logs := func(filter string) string { return call("1", "eth_getLogs", `[`+filter+`]`) }
	chains := [2]*Chain{}
	for i := range chains {
		cfg := DefaultConfig()
		cfg.Manual, cfg.Now = true, func() time.Time { return time.Unix(1_900_000_000, 0) }
		if chains[i], err = New(cfg); err != nil {
			t.Fatal(err)
		}
		defer chains[i].Close()
	}
	for _, step := range []struct {
		body  string
		often bool
	}{
		{send("7", pay(0)), true},
		{send(`"a"`, pay(0)), true}, // already pending
		{"[" + send("1", pay(1)) + "," + send("2", pay(2)) + "," + send("3", pay(2)) + "]", true},
		{"[" + send("1", "0x76c0") + "," + send("2", "0x") + "]", true},
		{send("1", "76"), false},
		{send("1", "0x7"), false},
		{"mine", false},
		{logs(`{"fromBlock":"0x0"}`), true},
		{logs(`{"fromBlock":"0x1","address":"` + tempo.PathUSD.Hex() + `"}`), true},
		{logs(`{"fromBlock":"0x1","address":"` + tempo.NoncePrecompile.Hex() + `","topics":[]}`), true},
		{logs(`{"fromBlock":"0x1","topics":["` + tempo.TopicTransferWithMemo.Hex() + `"]}`), true},
		{logs(`{"fromBlock":"0x1","topics":["` + common.Hash{}.Hex() + `"]}`), true},
		{logs(`{"fromBlock":"0x9"}`), true}, // beyond the latest
		{logs(`{"fromBlock":1}`), false},
		{logs(`{},{}`), false},
		{"mine 5 more", false},
		{logs(`{"fromBlock":"0x0"}`), true}, // blocks without cached JSON
		{"[" + call("1", "eth_getBlockByNumber", `["latest",false]`) + "," + call("2", "eth_getBlockByNumber", `["0x63",false]`) + "," + logs(`{}`) + "]", true},
		{call("1", "eth_getTransactionReceipt", `["`+crypto.Keccak256Hash(common.FromHex(pay(1))).Hex()+`"]`), true},
		{call("1", "eth_getTransactionReceipt", `["`+common.Hash{}.Hex()+`"]`), true},
		{call("1", "eth_getTransactionReceipt", `["0x1"]`), false},
		{"[" + call("1", "eth_getHeaderByNumber", `["latest"]`) + "," + call("2", "eth_getHeaderByNumber", `["0x63"]`) + "]", true},
		{call("1", "eth_getHeaderByNumber", `["latest",false]`), false},
		{call("1", "eth_getBlockByNumber", `["latest",true]`), false},
		{call("1", "eth_getBlockByNumber", `["latest"]`), false},
		{call("null", "eth_getLogs", `[{}]`), false},
		{call("1", "eth_chainId", `[]`), false},
		{"[" + logs(`{}`) + "," + call("1", "eth_chainId", `[]`) + "]", false},
		{`[]`, false},
		{`[` + logs(`{}`), false},
		{`nonsense`, false},
	} {
		if strings.HasPrefix(step.body, "mine") {
			for _, c := range chains {
				for range 1 + 5*strings.Count(step.body, "5") {
					if _, err := c.Mine(); err != nil {
						t.Fatal(err)
					}
				}
			}
			continue
		}
		ask := func() *http.Request {
			r := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(step.body))
			r.Header.Set("Content-Type", "application/json")
			return r
		}
		got, want := httptest.NewRecorder(), httptest.NewRecorder()
		if fast := chains[0].server.serveFastPath(got, ask()); fast != step.often {
			t.Fatalf("%s: served by the fast path: %t", step.body, fast)
		}
		chains[1].server.rpc.ServeHTTP(want, ask())
		if step.often && !reflect.DeepEqual(decoded(t, got), decoded(t, want)) {
			t.Errorf("%s\ngot  %s\nwant %s", step.body, got.Body, want.Body)
		}
	}
	if height := chains[0].Height(); height != 7 || len(chains[0].byTx) != 3 {
		t.Errorf("height %d with %d transactions, want 7 with 3", height, len(chains[0].byTx))
	}
}

// decoded returns the decoded JSON of a response.
func decoded(t *testing.T, r *httptest.ResponseRecorder) (v any) {
	t.Helper()
	if length := r.Header().Get("Content-Length"); length != fmt.Sprint(r.Body.Len()) {
		t.Errorf("Content-Length %s of %d bytes", length, r.Body.Len())
	}
	if err := json.Unmarshal(r.Body.Bytes(), &v); err != nil {
		t.Errorf("%s: %v", r.Body, err)
	}
	return v
}
