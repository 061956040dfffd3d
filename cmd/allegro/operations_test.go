//go:build e2e

package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet/processes"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// newLongLab is like newLab, for tests that wait for epochs or for several faults.
func newLongLab(t *testing.T, validators int, change func(*processes.Spec)) *lab {
	t.Helper()
	program, err := exec.LookPath("allegro")
	require.NoError(t, err)
	return newLabOf(t, program, 8*time.Minute, validators, change)
}

func (l *lab) homeOf(name string) string {
	dir, err := l.Home(name)
	require.NoError(l.t, err)
	return dir
}

func (l *lab) selfOf(name string) (self api.Self) {
	l.t.Helper()
	l.read(name, &self, "id")
	return self
}

// until repeats a command in a peer's home until its output matches, and logs how long that took.
func (l *lab) until(name, pattern string, args ...string) {
	l.t.Helper()
	began, want := time.Now(), regexp.MustCompile(pattern)
	require.EventuallyWithT(l.t, func(t *assert.CollectT) {
		out, err := l.Command(l.ctx, name, args...)
		assert.Regexp(t, want, string(out), "%v", err)
	}, patience, 500*time.Millisecond)
	l.t.Logf("%s prints %q after %s", name, pattern, time.Since(began).Round(time.Second))
}

// background starts a program, and returns a function that kills it.
func (l *lab) background(cmd *exec.Cmd) (kill func()) {
	require.NoError(l.t, cmd.Start())
	kill = sync.OnceFunc(func() {
		assert.NoError(l.t, cmd.Process.Kill())
		assert.ErrorContains(l.t, cmd.Wait(), "killed", "%s ended by itself", cmd)
	})
	l.t.Cleanup(kill)
	return kill
}

// signerProcess is the signer of one validator.
type signerProcess struct {
	lab                    *lab
	dir, validator, listen string
	address                string
	kill                   func()
}

func (l *lab) newSigner(name string, initFlags ...string) *signerProcess {
	// Outgoing connections take their ports on 127.0.0.1, so this port stays free during a restart.
	s := &signerProcess{lab: l, dir: filepath.Join(l.t.TempDir(), "signer"), validator: l.selfOf(name).PeerID, listen: "127.0.0.9:0"}
	out, err := exec.Command("allegro", append([]string{"signer", "init", "--dir", s.dir}, initFlags...)...).CombinedOutput()
	require.NoError(l.t, err, "%s", out)
	s.start()
	return s
}

func (s *signerProcess) start() {
	cmd := exec.Command("allegro", "signer", "run", "--dir", s.dir, "--validator", s.validator, "--listen", s.listen)
	stdout, err := cmd.StdoutPipe()
	require.NoError(s.lab.t, err)
	s.kill = s.lab.background(cmd)
	line, err := bufio.NewReader(stdout).ReadString('\n')
	require.NoError(s.lab.t, err)
	s.address = strings.TrimSpace(line)
	_, s.listen, err = p2p.Endpoint(s.address)
	require.NoError(s.lab.t, err)
}

// useSigner moves the vote key of a stopped validator into a new signer.
func (l *lab) useSigner(name string) *signerProcess {
	keyFile := filepath.Join(l.homeOf(name), "keys", "validator.key")
	s := l.newSigner(name, "--key", keyFile)
	l.command(0, name, "signer", "use", s.address)
	left, err := os.ReadFile(keyFile)
	require.NoError(l.t, err)
	require.Equal(l.t, s.address+"\n", string(left))
	return s
}

// move exports a validator, and imports it into a new home with another address. The new home takes the old one's path.
func (l *lab) move(name, ip string) {
	require.NoError(l.t, l.Stop(l.ctx, name))
	home, export := l.homeOf(name), filepath.Join(l.t.TempDir(), "export")
	ticket, err := exec.Command("allegro", "validator", "import", "--home", home+".new").Output()
	require.NoError(l.t, err)
	l.command(0, name, "validator", "export", string(ticket), "--out", export)
	_, failure := l.command(cli.ExitUsage, name, "validator", "run")
	require.Contains(l.t, failure.Stderr, "has been exported")
	require.NoError(l.t, os.RemoveAll(home))
	require.NoError(l.t, os.Rename(home+".new", home))
	l.command(0, name, "validator", "import", export)
	l.command(cli.ExitUsage, name, "validator", "import", export)
	l.command(0, name, "config", "set", "p2p.listen", "/ip4/"+ip+"/tcp/0")
	l.start(name)
	l.wait(name, "quorum")
}

// stickyNode gives a stopped peer a node that stays at the block in the result, unless that is 0.
func (l *lab) stickyNode(name string) *atomic.Uint64 {
	node, _ := l.command(0, name, "config", "get", "chain.rpc")
	target, err := url.Parse(strings.TrimSpace(node))
	require.NoError(l.t, err)
	stuckAt, tags := new(atomic.Uint64), regexp.MustCompile(`"(latest|finalized)"`)
	forward := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || r.Method != http.MethodPost {
			http.Error(w, "no subscriptions", http.StatusBadRequest)
			return
		}
		if height := stuckAt.Load(); height > 0 {
			body = tags.ReplaceAll(body, fmt.Appendf(nil, `"%#x"`, height))
		}
		r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		forward.ServeHTTP(w, r)
	}))
	l.t.Cleanup(proxy.Close)
	l.command(0, name, "config", "set", "chain.rpc", proxy.URL)
	return stuckAt
}

// A validator with a signer moves, another one's disk hangs, and a third one's node gets stuck, while a wallet pays every
// second. With -v, the test logs how long each report takes.
func TestOperationsWhilePeoplePay(t *testing.T) {
	t.Parallel()
	const allVote = "quorum +4 of 4"
	l := newLongLab(t, 4, nil)
	l.useSigner("dave")
	stuckAt := l.stickyNode("frank")
	l.up()
	bob, ended, paid := l.selfOf("bob").Account.String(), make(chan struct{}), make(chan error, 1)
	go func() { paid <- l.keepPaying(bob, ended) }()
	l.until("bob", "FINALIZED", "tx", "list")

	require.NoError(t, l.Stop(l.ctx, "dave"))
	l.until("alice", "problem .*dave", "id")
	l.move("dave", "127.0.0.3")
	l.until("alice", allVote, "id")

	pid, err := l.PID("edgar")
	require.NoError(t, err)
	repair := l.background(exec.Command("strace", "-f", "-qq", "-o", os.DevNull, "-p", strconv.Itoa(pid),
		"-e", "trace=fdatasync,fsync", "-e", "inject=fdatasync,fsync:delay_enter=600s"))
	l.until("edgar", "problem +a write has been in progress", "id")
	l.until("alice", "problem .*edgar", "id")
	repair()
	l.until("alice", allVote, "id")

	height, err := strconv.ParseUint(*l.selfOf("frank").Running.Chain.Height, 10, 64)
	require.NoError(t, err)
	stuckAt.Store(height)
	l.until("frank", "problem .*no new block", "id")
	stuckAt.Store(0)

	close(ended)
	require.NoError(t, <-paid)
	l.pay("alice", "bob", "1", "finalized") // and with it all earlier payments of the lane
	list, _ := l.command(0, "alice", "tx", "list", "--limit", "500")
	require.NotRegexp(t, "REJECTED|EXPIRED|FAILED|CONFLICTED", list)
	t.Logf("%d payments are final", strings.Count(list, "FINALIZED"))
}

func TestMovedValidatorsAreFoundAfterARestart(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, nil)
	l.up()
	for name, ip := range map[string]string{"dave": "127.0.0.3", "edgar": "127.0.0.4"} {
		require.NoError(t, l.Stop(l.ctx, "alice"))
		l.move(name, ip)
		l.start("alice")
		l.wait("alice", "quorum")
		l.pay("alice", "bob", "1", "certified")
	}
}

func TestSignerOfAVaultFailsAndIsRotated(t *testing.T) {
	t.Parallel()
	l := newLongLab(t, 2, func(s *processes.Spec) { s.Lane, s.MaxLife = netfile.VaultLane, 20*time.Second })
	local, second := l.selfOf("dave"), l.newSigner("dave")
	l.command(cli.ExitUsage, "dave", "signer", "use", second.address) // it would delete the seat's key
	first := l.useSigner("dave")
	local.Signer = first.address
	require.Equal(t, local, l.selfOf("dave"))
	l.up()
	l.pay("alice", "bob", "1", "finalized")

	first.kill()
	l.until("dave", "problem .*the signer at .* does not answer", "id")
	l.until("alice", "quorum +1 of 2", "id")
	l.command(cli.ExitDeadline, "carol", "pay", "--to", "bob", "--amount", "1", "--timeout", "1s")
	first.start()
	l.until("alice", "quorum +2 of 2", "id")
	l.pay("alice", "bob", "2", "finalized")

	l.changeCommittee("2", []string{"dave", "edgar"}, "dave", "key", "rotate", "--signer", second.address)
	l.until("dave", second.address+"(?s:.*)signing +yes", "id")
	first.kill()
	l.pay("alice", "bob", "3", "finalized")
}

func TestClonedHomeIsNamed(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, nil)
	clone := filepath.Join(t.TempDir(), "clone")
	require.NoError(t, exec.Command("cp", "-a", l.homeOf("edgar"), clone).Run())
	l.up()
	cmd := exec.CommandContext(l.ctx, "allegro", "validator", "run", "--home", clone, "--listen", "/ip4/127.0.0.1/tcp/0", "--metrics", "127.0.0.1:0")
	cmd.Env = append(os.Environ(), "XDG_CACHE_HOME="+t.TempDir()) // as on another machine, the vote key's lock is free
	out, err := cmd.CombinedOutput()
	require.ErrorContains(t, err, "exit status 2", "%s", out)
	require.Contains(t, string(out), "dave reports that this validator runs twice")
	require.NotContains(t, string(out), "signing is enabled")
	l.until("dave", "problem +edgar runs twice", "id")
	l.pay("alice", "bob", "1", "finalized")
}

func TestWalletsLearnOfAValidatorWhoseNodeNeverAnswers(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, nil)
	l.up()
	l.pay("alice", "bob", "1", "finalized") // Edgar's Heads after the restart are then older than his last one
	node := httptest.NewServer(http.NotFoundHandler())
	defer node.Close()
	require.NoError(t, l.Stop(l.ctx, "edgar"))
	l.command(0, "edgar", "config", "set", "chain.rpc", node.URL)
	l.start("edgar")
	l.until("edgar", "problem +this validator does not sign: ", "id")
	l.until("alice", "edgar .weight 1. .*not vot", "id")
	require.NotContains(t, strings.Join(l.selfOf("alice").Running.Problems, " "), "fork")
}
