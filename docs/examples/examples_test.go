//go:build e2e

// Package examples_test runs the examples of the manual as programs, on a network
// with its chain in the test's process.
package examples_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
)

// testTimeout bounds the whole test, including building the programs. Blocks take one second.
const testTimeout = 5 * time.Minute

// env is a running network with the files and URLs that an integrator would have.
type env struct {
	t        *testing.T
	ctx      context.Context
	dir      string // holds network.toml, the programs and the keys
	url      string // of the aggregator
	node     string // URL of the chain
	digest   string // of the network file
	accounts map[string]string
	network  *testnet.Network
}

// newEnv starts a network and builds the programs.
func newEnv(t *testing.T) *env {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	t.Cleanup(cancel)
	p := &env{t: t, ctx: ctx, dir: t.TempDir(), accounts: make(map[string]string)}
	for _, program := range []string{"./wallet", "./sign", "./receiver", "./shop", "../../cmd/allegro"} {
		out, err := exec.CommandContext(ctx, "go", "run", "-exec", "cp", program, p.dir).CombinedOutput() // go run caches the linked program
		require.NoError(t, err, string(out))
	}

	cfg := testnet.DefaultConfig()
	cfg.BlockTime, cfg.Dir = time.Second, t.TempDir()
	cfg.Clients = append(cfg.Clients, testnet.Account{Name: "erin"})
	var err error
	p.network, err = testnet.Start(ctx, cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, p.network.Close()) })
	require.NoError(t, p.network.WaitReady(ctx))
	urls, stop, err := p.network.ServePages(ctx, 0)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, stop()) })
	p.url = urls["olivia"]
	node := httptest.NewServer(p.network.Chain.Handler())
	t.Cleanup(node.Close)
	p.node = node.URL

	file, err := p.network.File().Encode()
	require.NoError(t, err)
	p.write("network.toml", string(file))
	p.digest = p.network.File().Digest().Hex()
	var demo httpapi.DemoAccounts
	p.get("/api/v1/demo/accounts", &demo)
	for _, a := range demo.Accounts {
		p.write(a.Name+".hex", strings.TrimPrefix(a.PrivateKey, "0x"))
		p.accounts[a.Name] = a.Address
	}
	return p
}

func (p *env) path(name string) string { return filepath.Join(p.dir, name) }

func (p *env) write(name, text string) {
	p.t.Helper()
	require.NoError(p.t, os.WriteFile(p.path(name), []byte(text), 0o600))
}

func (p *env) get(path string, into any) {
	p.t.Helper()
	request, err := http.NewRequestWithContext(p.ctx, http.MethodGet, p.url+path, nil)
	require.NoError(p.t, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(p.t, err)
	defer response.Body.Close()
	require.Equal(p.t, http.StatusOK, response.StatusCode)
	require.NoError(p.t, json.NewDecoder(response.Body).Decode(into))
}

// command returns a command that has the built programs in its PATH and writes its output to out. Node's compile cache
// is enabled.
func (p *env) command(out *bytes.Buffer, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(p.ctx, name, args...)
	cmd.Env = append(os.Environ(), "PATH="+p.dir+string(os.PathListSeparator)+os.Getenv("PATH"), "NODE_COMPILE_CACHE="+p.path("compiled"))
	cmd.Stdout, cmd.Stderr = out, out
	return cmd
}

// run runs a program that must succeed and returns its output.
func (p *env) run(name string, args ...string) string {
	p.t.Helper()
	var out bytes.Buffer
	require.NoError(p.t, p.command(&out, name, args...).Run(), "%s", &out)
	p.t.Logf("%s\n%s", name, &out)
	return out.String()
}

// start starts a program and returns its output lines.
func start(t *testing.T, program *exec.Cmd) <-chan string {
	t.Helper()
	program.Stdout = nil
	out, err := program.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, program.Start())
	lines := make(chan string, 16)
	go func() {
		defer close(lines)
		for s := bufio.NewScanner(out); s.Scan(); {
			lines <- s.Text()
		}
	}()
	return lines
}

// home creates the home directory of an account's peer.
func (p *env) home(name string) {
	p.t.Helper()
	p.run(p.path("allegro"), "init", "--role", "client", "--home", p.path(name), "--network", p.path("network.toml"), "--chain", p.node)
	p.run(p.path("allegro"), "account", "import", p.path(name+".hex"), "--home", p.path(name), "--use", "--light-kdf")
}

// wallet returns the command line of the wallet example for an account.
func (p *env) wallet(name string, args ...string) []string {
	return append([]string{p.path(name)}, args...)
}

// need returns the path of a required program, and fails the test if it is missing.
func need(t *testing.T, path, remedy string) string {
	t.Helper()
	found, err := exec.LookPath(path)
	require.NoError(t, err, remedy)
	return found
}

func TestExamples(t *testing.T) {
	p := newEnv(t)
	t.Run("Peers", func(t *testing.T) {
		t.Parallel()
		testPeers(t, p)
	})
	t.Run("API", func(t *testing.T) {
		t.Parallel()
		testAPI(t, p)
	})
}

// testPeers runs the examples in which alice pays bob through her own peer.
func testPeers(t *testing.T, p *env) {
	t.Run("Receiver", func(t *testing.T) { testReceiver(t, p) })

	// An account can have only one wallet at a time, so stop the network's own wallets first.
	t.Run("Go", func(t *testing.T) {
		for _, name := range []string{"alice", "bob"} {
			require.NoError(t, p.network.Peer(name).Stop())
			p.home(name)
		}
		var received bytes.Buffer
		shop := p.command(&received, p.path("wallet"), p.wallet("bob", "receive", "2.50", "invoice 7")...)
		require.NoError(t, shop.Start())
		paid := p.run(p.path("wallet"), p.wallet("alice", "pay", p.accounts["bob"], "2.50", "invoice 7")...)
		require.Regexp(t, `^signed 0x[0-9a-f]{64}\n(CERTIFIED|INCLUDED) 2\.50 pathUSD to 0x`, paid)
		again := p.run(p.path("wallet"), p.wallet("alice", "pay", p.accounts["bob"], "2.50", "invoice 7")...)
		require.Contains(t, again, strings.Replace(strings.SplitN(paid, "\n", 2)[0], "signed", "paid already as", 1))
		require.NoError(t, shop.Wait(), "%s", &received)
		require.Regexp(t, `(?s)CERTIFIED 0x[0-9a-f]{64}, hand over the coffee.*FINALIZED.*hand over the car\n$`, received.String())

		var refused bytes.Buffer
		require.Error(t, p.command(&refused, p.path("wallet"), p.wallet("alice", "pay", p.accounts["bob"], "1000", "invoice 8")...).Run())
		require.Contains(t, refused.String(), "INSUFFICIENT_FUNDS")
	})

	// The wallet example pays the shop's request. The shop is killed in between, and resumes when it is restarted.
	t.Run("Shop", func(t *testing.T) {
		var problems bytes.Buffer
		open := func() (*exec.Cmd, *bufio.Scanner) {
			shop := p.command(&problems, p.path("shop"), p.path("bob"), "invoice 9")
			shop.Stdout = nil
			out, err := shop.StdoutPipe()
			require.NoError(t, err)
			require.NoError(t, shop.Start())
			sold := bufio.NewScanner(out)
			require.True(t, sold.Scan(), "%s", &problems)
			require.Regexp(t, `^allegro:0x.*&note=invoice%209`, sold.Text())
			return shop, sold
		}
		shop, _ := open()
		require.NoError(t, shop.Process.Kill())
		require.Error(t, shop.Wait())
		paid := p.run(p.path("wallet"), p.wallet("alice", "pay", p.accounts["bob"], "2.50", "invoice 9")...)
		id := strings.TrimPrefix(strings.SplitN(paid, "\n", 2)[0], "signed ")
		shop, sold := open()
		var got []string
		for !slices.Contains(got, "final "+id+` exact "invoice 9"`) {
			require.True(t, sold.Scan(), "it printed %q", got)
			got = append(got, sold.Text())
		}
		require.Contains(t, got, "accepted "+id+` exact "invoice 9"`)
		require.NoError(t, shop.Process.Signal(os.Interrupt))
		require.NoError(t, shop.Wait(), "%s", &problems)
	})
}

// testAPI runs the examples in which carol pays erin over HTTP.
func testAPI(t *testing.T, p *env) {
	t.Run("HTTP", func(t *testing.T) {
		need(t, "curl", "install the Debian package curl")
		need(t, "jq", "install the Debian package jq")
		var problems bytes.Buffer
		shop := p.command(&problems, "./receive.sh", p.url, p.path("network.toml"), p.accounts["erin"], "1000000")
		sold := start(t, shop)
		require.Equal(t, "waiting for 1000000 units at "+p.accounts["erin"], next(t, p, sold), "%s", &problems)
		out := p.run("./http.sh", p.url, p.path("network.toml"), p.path("carol.hex"), p.accounts["carol"], p.accounts["erin"], "1000000")
		require.Contains(t, out, "VALID: the quorum certificate of payment 0x")
		require.Regexp(t, `\{"stage":"FINALIZED","tempo_tx_hash":"0x[0-9a-f]{64}"\}\n$`, out)
		require.Regexp(t, "^CERTIFIED 0x[0-9a-f]{64}: 1000000 units from "+strings.ToLower(p.accounts["carol"])+"$", next(t, p, sold), "%s", &problems)
		require.NoError(t, shop.Wait(), "%s", &problems)

		// Running it again with the same idempotency key does not pay twice.
		paid := regexp.MustCompile("VALID: the quorum certificate of payment (0x[0-9a-f]{64})")
		var made []string
		for range 2 {
			out := p.run("./http.sh", p.url, p.path("network.toml"), p.path("carol.hex"), p.accounts["carol"], p.accounts["erin"], "1000002", "invoice 9")
			require.Contains(t, out, `{"stage":"FINALIZED",`)
			made = append(made, paid.FindStringSubmatch(out)[1])
		}
		require.Equal(t, made[0], made[1])

		// The receiver does not miss a payment that becomes final before its first stream opens.
		early := p.busyOnce(func() {
			p.run("./http.sh", p.url, p.path("network.toml"), p.path("carol.hex"), p.accounts["carol"], p.accounts["erin"], "1000001")
		})
		require.Regexp(t, "\nCERTIFIED 0x[0-9a-f]{64}: 1000001 units from ",
			p.run("./receive.sh", early, p.path("network.toml"), p.accounts["erin"], "1000001"))

		// A plan with another payer or payee is not signed.
		plan := p.plan(p.accounts["carol"], p.accounts["erin"], "1000000")
		for _, args := range [][]string{
			{"-key", p.path("alice.hex"), "-to", p.accounts["erin"], "-amount", "1000000"},
			{"-key", p.path("carol.hex"), "-to", p.accounts["alice"], "-amount", "1000000"},
			{"-key", p.path("carol.hex"), "-to", p.accounts["erin"], "-amount", "999999"},
		} {
			var refused bytes.Buffer
			cmd := p.command(&refused, p.path("sign"), append(args, "-network", p.path("network.toml"))...)
			cmd.Stdin = strings.NewReader(plan)
			require.Error(t, cmd.Run())
			require.Contains(t, refused.String(), "nothing was signed")
		}
	})

	t.Run("TypeScript", func(t *testing.T) {
		const web = "../../aggregator/web/"
		const remedy = "run npm ci --ignore-scripts in aggregator/web"
		node := need(t, web+"node_modules/.bin/node", remedy)
		if _, err := os.Stat(web + "node_modules/viem"); err != nil {
			need(t, web+"node_modules/viem/package.json", remedy) // fails with a remedy
		}
		var refused bytes.Buffer
		require.Error(t, p.command(&refused, node, web+"examples/receive.ts", p.url, p.digest, p.accounts["erin"], "10.00").Run())
		require.Contains(t, refused.String(), "UNITS are the token's smallest units")
		pay := func(units string) string {
			out := p.run(node, web+"examples/pay.ts", p.url, p.digest, p.path("carol.hex"), p.accounts["erin"], units)
			require.Regexp(t, `verified here: dave, edgar signed, weight 2 of 2, good for `+units+` units\n$`, out)
			return strings.TrimPrefix(strings.SplitN(out, "\n", 2)[0], "signed ")
		}
		var problems bytes.Buffer
		shop := p.command(&problems, node, web+"examples/receive.ts", p.url, p.digest, p.accounts["erin"], "500000")
		sold := start(t, shop)
		require.Equal(t, "waiting for 500000 units at "+p.accounts["erin"], next(t, p, sold))
		little := pay("499999")
		require.Regexp(t, "^not taken: "+little+", 499999 units of 0x20c0", next(t, p, sold))
		enough := pay("500000")
		require.Equal(t, "CERTIFIED "+enough+": 500000 units from "+strings.ToLower(p.accounts["carol"]), next(t, p, sold))
		require.Regexp(t, `^verified here: dave, edgar signed, weight 2 of 2, \d+ s left for the chain to take it$`, next(t, p, sold))
		require.NoError(t, shop.Wait(), "%s", &problems)

		early := p.busyOnce(func() { pay("500001") })
		require.Regexp(t, "\nCERTIFIED 0x[0-9a-f]{64}: 500001 units from ", p.run(node, web+"examples/receive.ts", early, p.digest, p.accounts["erin"], "500001"))
	})
}

// busyOnce returns the URL of a proxy to the aggregator. For the first event stream, the proxy calls meanwhile and then
// responds with BUSY.
func (p *env) busyOnce(meanwhile func()) string {
	target, err := url.Parse(p.url)
	require.NoError(p.t, err)
	forward := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }, ErrorLog: log.New(io.Discard, "", 0)}
	var first sync.Once
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		busy := false
		if r.URL.Path == "/api/v1/events" {
			first.Do(func() { busy = true })
		}
		if !busy {
			forward.ServeHTTP(w, r)
			return
		}
		meanwhile()
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = w.Write([]byte(`{"code":"BUSY","error":"not now"}`))
	}))
	p.t.Cleanup(server.Close)
	return server.URL
}

// The scripts validate their arguments before they send any request.
func TestScriptsRefuse(t *testing.T) {
	const usage = "UNITS are the token's smallest units"
	empty := filepath.Join(t.TempDir(), "network.toml")
	require.NoError(t, os.WriteFile(empty, []byte("name = \"testnet\"\n"), 0o600))
	for _, test := range []struct {
		args []string
		want string
	}{
		{[]string{"./receive.sh"}, usage},
		{[]string{"./receive.sh", "URL", "net.toml", "0xb0b"}, usage},
		{[]string{"./receive.sh", "URL", "net.toml", "0xb0b", "10.00"}, usage},
		{[]string{"./receive.sh", "URL", "net.toml", "0xb0b", "-1"}, usage},
		{[]string{"./receive.sh", "URL", "net.toml", "0xb0b", "010"}, usage},
		{[]string{"./receive.sh", "URL", "net.toml", "0xb0b", "0x10"}, usage},
		{[]string{"./receive.sh", "URL", "net.toml", "0xb0b", "1 2"}, usage},
		{[]string{"./receive.sh", "URL", "net.toml", "0xb0b", "10", "20"}, usage},
		{[]string{"./receive.sh", "URL", empty + ".none", "0xb0b", "10"}, "network.toml.none"},
		{[]string{"./receive.sh", "URL", empty, "0xb0b", "10"}, "has no min_settle_seconds"},
		{[]string{"./http.sh"}, usage},
		{[]string{"./http.sh", "URL", "net.toml", "key.hex", "0xa11ce", "0xb0b", "10.00"}, usage},
		{[]string{"./http.sh", "URL", "net.toml", "key.hex", "0xa11ce", "0xb0b", "10", "INV-7", "20"}, usage},
	} {
		out, err := exec.CommandContext(t.Context(), test.args[0], test.args[1:]...).CombinedOutput()
		var exit *exec.ExitError
		require.ErrorAs(t, err, &exit, "%q", test.args)
		require.Equal(t, 2, exit.ExitCode(), "%q: %s", test.args, out)
		require.Contains(t, string(out), test.want, "%q", test.args)
	}
}

// plan requests a payment to sign from the aggregator.
func (p *env) plan(from, to, amount string) string {
	p.t.Helper()
	body, err := json.Marshal(map[string]string{"from": from, "to": to, "amount": amount, "asset": "pathUSD"})
	require.NoError(p.t, err)
	request, err := http.NewRequestWithContext(p.ctx, http.MethodPost, p.url+"/api/v1/payments/prepare", bytes.NewReader(body))
	require.NoError(p.t, err)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	require.NoError(p.t, err)
	defer response.Body.Close()
	var plan bytes.Buffer
	_, err = plan.ReadFrom(response.Body)
	require.NoError(p.t, err)
	require.Equal(p.t, http.StatusOK, response.StatusCode, plan.String())
	return plan.String()
}
