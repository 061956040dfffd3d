//go:build e2e

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/testnet/processes"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// These tests inject faults into networks of real processes: kill -9, stopped and partitioned processes, an unreachable
// chain, a full disk.

// patience limits each step, with room for a busy machine.
const patience = time.Minute

// lab is a multi-process testnet with one block per second.
type lab struct {
	*processes.Net
	t   *testing.T
	ctx context.Context
}

// newLab creates a testnet that is stopped and deleted when the test ends.
func newLab(t *testing.T, validators int, change func(*processes.Spec)) *lab {
	t.Helper()
	program, err := exec.LookPath("allegro")
	require.NoError(t, err)
	return newLabOf(t, program, 3*time.Minute, validators, change)
}

// newLabOf is like newLab, with a given program and an overall time limit.
func newLabOf(t *testing.T, program string, limit time.Duration, validators int, change func(*processes.Spec)) *lab {
	t.Helper()
	spec := processes.Spec{
		Validators: validators, Clients: testnet.SceneAccounts(2), Lane: netfile.PaymentLane, BlockTime: time.Second, EpochLength: 24 * time.Hour,
		Finality: netfile.Finalized,
	}
	if change != nil {
		change(&spec)
	}
	n, err := processes.Init(t.Context(), filepath.Join(t.TempDir(), "net"), program, spec)
	require.NoError(t, err)
	return newLabIn(t, n, limit)
}

// newLabIn wraps an existing testnet, with an overall time limit.
func newLabIn(t *testing.T, n *processes.Net, limit time.Duration) *lab {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	l := &lab{n, t, ctx}
	t.Cleanup(func() {
		defer cancel()
		if t.Failed() {
			l.dumpLogs()
		}
		assert.NoError(t, n.Remove(ctx))
	})
	return l
}

// dumpLogs logs the end of every process's log.
func (l *lab) dumpLogs() {
	for _, name := range append(l.Names(), "chain") {
		path, err := l.Log(name)
		if err != nil {
			continue
		}
		data, err := os.ReadFile(path)
		if err == nil && len(data) > 0 {
			l.t.Logf("log of %s:\n%s", name, data[max(0, len(data)-3000):])
		}
	}
}

func (l *lab) up() {
	l.t.Helper()
	require.NoError(l.t, l.Up(l.ctx, patience))
}

// kill kills a peer with SIGKILL and waits until it has exited.
func (l *lab) kill(name string) {
	l.t.Helper()
	pid, err := l.PID(name)
	require.NoError(l.t, err)
	require.NoError(l.t, syscall.Kill(pid, syscall.SIGKILL))
	require.NoError(l.t, l.Stop(l.ctx, name)) // waits until the lock is free
}

func (l *lab) start(name string) {
	l.t.Helper()
	require.NoError(l.t, l.Start(l.ctx, name))
}

func (l *lab) signal(name string, s syscall.Signal) {
	l.t.Helper()
	pid, err := l.PID(name)
	require.NoError(l.t, err)
	require.NoError(l.t, syscall.Kill(pid, s))
}

// command runs a command in a peer's home and checks its exit code.
func (l *lab) command(code int, name string, args ...string) (stdout string, failure *processes.CommandError) {
	l.t.Helper()
	out, err := l.Command(l.ctx, name, args...)
	if err != nil {
		require.ErrorAs(l.t, err, &failure)
	}
	got := 0
	if failure != nil {
		got = failure.Code
	}
	require.Equal(l.t, code, got, "allegro %s in the home of %s: %v", strings.Join(args, " "), name, err)
	return string(out), failure
}

// read runs a command that must succeed, and decodes its JSON output.
func (l *lab) read(name string, into any, args ...string) {
	l.t.Helper()
	out, _ := l.command(0, name, append(args, "-o", "json")...)
	require.NoError(l.t, json.Unmarshal([]byte(out), into), out)
}

func (l *lab) wait(name, what string) {
	l.t.Helper()
	require.NoError(l.t, l.Wait(l.ctx, name, what, patience))
}

// pay makes a payment and waits until it reaches a stage.
func (l *lab) pay(from, to, amount, stage string) (p document.Payment) {
	l.t.Helper()
	l.read(from, &p, "pay", "--to", to, "--amount", amount, "--wait", stage, "--timeout", patience.String())
	return p
}

// reach waits until a peer sees a payment reach a stage.
func (l *lab) reach(name, id, stage string) (p document.Payment) {
	l.t.Helper()
	l.read(name, &p, "tx", "show", id, "--wait", stage, "--timeout", patience.String())
	return p
}

// requireBalances waits until the accounts have the given on-chain balances and no unsettled payments.
func (l *lab) requireBalances(want map[string]string) {
	l.t.Helper()
	for name, units := range want {
		var b document.Balance
		for {
			l.read(name, &b, "balance")
			if b.Confirmed == units && b.CertifiedIn == "0" && b.CertifiedOut == "0" {
				break
			}
			require.NoError(l.t, l.ctx.Err(), "%s holds %+v, not %s", name, b, units)
			l.wait(name, "block")
		}
	}
}

// A client is killed after it has journaled a payment that no validator has received. After a restart it sends the same
// bytes.
func TestClientKilledBeforeSendingItsPayment(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, nil)
	l.up()
	require.NoError(t, l.Stop(l.ctx, "dave"))
	require.NoError(t, l.Stop(l.ctx, "edgar"))
	_, failure := l.command(cli.ExitDeadline, "alice", "pay", "--to", "bob", "--amount", "10", "--timeout", "5s")
	require.Contains(t, failure.Stderr, "dave: not reached")
	require.Contains(t, failure.Stderr, "edgar: not reached")
	var before document.Payments
	l.read("alice", &before, "tx", "list")
	require.Len(t, before.Payments, 1)
	l.kill("alice")

	l.start("dave")
	l.start("edgar")
	l.start("alice")
	after := l.reach("bob", before.Payments[0].TxID, "finalized")
	require.Equal(t, before.Payments[0].Raw, after.Raw)
	l.requireBalances(map[string]string{"alice": "5000000", "bob": "15000000"})
}

// A validator is killed between two payments. It restarts with the same identity and address and repeats the same vote,
// and the second payment is certified on top of the first.
func TestValidatorKilledBetweenPayments(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, nil)
	l.up()
	t1 := l.pay("alice", "bob", "10", "certified")
	var was, is api.Self
	l.read("dave", &was, "id")
	vote := l.submitTo("dave", t1.Raw)

	l.kill("dave")
	l.start("dave")
	l.wait("dave", "quorum")
	l.read("dave", &is, "id")
	require.Equal(t, was.PeerID, is.PeerID)
	require.Equal(t, was.Addresses, is.Addresses)
	require.NotEqual(t, was.Running.PID, is.Running.PID)
	require.Equal(t, vote, l.submitTo("dave", t1.Raw), "the vote has changed")

	l.pay("bob", "carol", "10", "finalized")
	l.requireBalances(map[string]string{"alice": "5000000", "bob": "5000000", "carol": "15000000"})
}

// submitTo submits a payment to a validator from a new peer, and returns the vote.
func (l *lab) submitTo(name, raw string) []byte {
	l.t.Helper()
	file, err := l.File()
	require.NoError(l.t, err)
	rules, err := file.Rules()
	require.NoError(l.t, err)
	bytes, err := hexutil.Decode(raw)
	require.NoError(l.t, err)
	tx, err := rules.ParseTx(bytes)
	require.NoError(l.t, err)
	cfg := p2p.DefaultConfig(p2p.RoleClient)
	cfg.Identity, err = p2p.NewIdentity()
	require.NoError(l.t, err)
	recorder := &p2ptest.Recorder{}
	cfg.Version, cfg.Rules, cfg.NetworkDigest, cfg.Committee = "test", rules, file.Digest(), tx.CommitteeID()
	cfg.Sink, cfg.Responder = recorder, recorder
	node, err := p2p.New(cfg)
	require.NoError(l.t, err)
	stop := p2ptest.Run(node)
	defer func() { require.NoError(l.t, stop()) }()
	<-node.Listening()
	var self api.Self
	l.read(name, &self, "id")
	require.NoError(l.t, node.Connect(l.ctx, self.Addresses[0]))
	id, err := p2p.ParsePeerID(self.PeerID)
	require.NoError(l.t, err)
	results, err := node.Submit(l.ctx, id, []fastpay.Payment{{Tx: tx}})
	require.NoError(l.t, err)
	require.Nil(l.t, results[0].Reject)
	return results[0].Certificate.Encode()
}

// Three of four validators form a quorum, and the missing one is reported.
func TestOneOfFourIsDownThroughout(t *testing.T) {
	t.Parallel()
	l := newLab(t, 4, nil)
	l.up()
	l.kill("frank")
	result, err := l.Play(l.ctx, t.TempDir(), func(testnet.Event) {})
	require.NoError(t, err)
	// On a busy machine a one-second block may come before a QC.
	require.NotEqual(t, testnet.Failed, result.Verdict, result.Reason)
	for { // over QUIC, only failed pings reveal that the other end is gone
		var c document.Committee
		l.read("carol", &c, "committee", "show")
		missing := 0
		for _, m := range c.Members {
			if !*m.Reached {
				missing++
				require.Equal(t, "frank", m.Name)
			}
		}
		if missing == 1 {
			return
		}
		require.NoError(t, l.ctx.Err())
		l.wait("carol", "block")
	}
}

// An aggregator that starts late with an empty database shows the same payments as the other peers.
func TestAggregatorJoinsLate(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, func(s *processes.Spec) { s.Aggregators = 1 })
	l.up()
	require.NoError(t, l.Stop(l.ctx, "olivia"))
	home, err := l.Home("olivia")
	require.NoError(t, err)
	require.NoError(t, os.RemoveAll(filepath.Join(home, "data")))
	t1 := l.pay("alice", "bob", "10", "finalized")
	var asked document.Payment
	l.read("carol", &asked, "tx", "show", t1.TxID) // not her payment, so she requests it
	require.Equal(t, string(fastpay.StageFinalized), *asked.Stage)
	t2 := l.pay("bob", "carol", "10", "certified")

	l.start("olivia")
	for _, id := range []string{t1.TxID, t2.TxID} {
		seen, known := l.reach("olivia", id, "finalized"), l.reach("carol", id, "finalized")
		require.Equal(t, known.Raw, seen.Raw)
		require.Equal(t, known.Stage, seen.Stage)
		require.Equal(t, known.ChainTxHash, seen.ChainTxHash)
	}
}

// An aggregator is killed after it has shown payments. After a restart it shows the same times and heights, and catches
// up on the payments that it missed.
func TestAggregatorKilledKeepsDisplayedPayments(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, func(s *processes.Spec) { s.Aggregators = 1 })
	l.up()
	t1 := l.pay("alice", "bob", "10", "finalized")
	l.reach("olivia", t1.TxID, "finalized")
	shown := map[string]document.Payment{t1.TxID: l.paymentOnPage(t1.TxID)}
	t2 := l.pay("bob", "carol", "10", "certified")
	l.reach("olivia", t2.TxID, "certified")
	shown[t2.TxID] = l.paymentOnPage(t2.TxID)
	l.kill("olivia")
	missed := l.pay("carol", "alice", "1", "certified")

	l.start("olivia")
	for id, before := range shown {
		fromCommand := l.reach("olivia", id, "finalized")
		after := l.paymentOnPage(id)
		require.Equal(t, fromCommand.Timeline, after.Timeline, "the command and the HTTP API must agree")
		require.Subset(t, after.Timeline, before.Timeline)
		require.Equal(t, before.FirstSeenMicros, after.FirstSeenMicros)
		require.Equal(t, before.CertifiedMicros, after.CertifiedMicros)
		require.NotNil(t, after.CertifiedMicros)
		require.Equal(t, before.HeightAtQC, after.HeightAtQC)
		require.Equal(t, before.Signers, after.Signers)
		if before.LeadMicros != nil {
			require.Equal(t, before.LeadMicros, after.LeadMicros)
		}
	}
	late := l.reach("olivia", missed.TxID, "finalized")
	require.Equal(t, missed.Raw, late.Raw)
}

// paymentOnPage fetches a payment from the HTTP API of the aggregator olivia.
func (l *lab) paymentOnPage(id string) (p document.Payment) {
	l.t.Helper()
	pages, err := l.Pages(l.ctx)
	require.NoError(l.t, err)
	request, err := http.NewRequestWithContext(l.ctx, http.MethodGet, pages["olivia"]+"/api/v1/payments/"+id, nil)
	require.NoError(l.t, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(l.t, err)
	defer response.Body.Close()
	require.Equal(l.t, http.StatusOK, response.StatusCode)
	require.NoError(l.t, json.NewDecoder(response.Body).Decode(&p))
	return p
}

// gate is a TCP relay between peers and a server that can be shut to simulate an outage.
type gate struct {
	target string
	listen net.Listener

	mu    sync.Mutex // guards shut and conns
	shut  bool
	conns map[net.Conn]struct{}
}

func newGate(t *testing.T, target string) *gate {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	g := &gate{target: target, listen: listener, conns: make(map[net.Conn]struct{})}
	go g.serve()
	t.Cleanup(func() {
		listener.Close()
		g.set(true)
	})
	return g
}

func (g *gate) serve() {
	for {
		conn, err := g.listen.Accept()
		if err != nil {
			return
		}
		go g.relay(conn)
	}
}

func (g *gate) relay(in net.Conn) {
	defer in.Close()
	if !g.track(in) {
		return
	}
	out, err := net.Dial("tcp", g.target)
	if err != nil {
		return
	}
	defer out.Close()
	if !g.track(out) {
		return
	}
	go func() {
		_, _ = io.Copy(out, in)
		out.Close()
	}()
	_, _ = io.Copy(in, out)
}

// track records a connection, and returns false if the gate is shut.
func (g *gate) track(c net.Conn) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.conns[c] = struct{}{}
	return !g.shut
}

// set shuts or opens the gate. Shutting it closes every connection.
func (g *gate) set(shut bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.shut = shut
	if shut {
		for c := range g.conns {
			c.Close()
		}
		clear(g.conns)
	}
}

// The chain node is unreachable for twelve blocks. A payment certified earlier settles once the node is back. A payment
// that needs the node meanwhile is rejected with the cause, and no money is lost.
func TestChainNodeIsAwayForTwelveBlocks(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, nil)
	target, err := url.Parse(l.ChainURL())
	require.NoError(t, err)
	g := newGate(t, target.Host)
	for _, name := range l.Names() {
		l.command(0, name, "config", "set", "chain.rpc", "http://"+g.listen.Addr().String())
	}
	l.up()
	t1 := l.pay("alice", "bob", "10", "certified")

	g.set(true)
	height := l.chainHeight()
	_, failure := l.command(cli.ExitRejected, "bob", "pay", "--to", "carol", "--amount", "10")
	require.Contains(t, failure.Stderr, "TEMPORARY_UNAVAILABLE")
	require.Contains(t, failure.Stderr, "check that it is running")
	require.Eventually(t, func() bool { return l.chainHeight() >= height+12 }, patience, 200*time.Millisecond)
	var self api.Self
	l.read("dave", &self, "id")
	require.NotNil(t, self.Running, "dave has ended")
	require.NotEmpty(t, self.Running.Problems)
	require.Contains(t, self.Running.Problems[0], "has reported no new block")

	g.set(false)
	l.reach("carol", t1.TxID, "finalized")
	l.pay("bob", "carol", "10", "finalized")
	l.requireBalances(map[string]string{"alice": "5000000", "bob": "5000000", "carol": "15000000"})
}

// chainHeight queries the chain directly.
func (l *lab) chainHeight() uint64 {
	chain, err := tempo.Dial(l.ctx, l.ChainURL(), tempo.Options{})
	require.NoError(l.t, err)
	defer chain.Close()
	head, err := chain.Header(l.ctx, tempo.Latest)
	require.NoError(l.t, err)
	return head.Number
}

// One of two validators hangs, as if its packets were lost. The payment waits, the command names the missing validator,
// and the payment is certified when the validator resumes.
func TestCutOffValidatorComesBack(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, nil)
	l.up()
	l.signal("edgar", syscall.SIGSTOP)
	_, failure := l.command(cli.ExitDeadline, "alice", "pay", "--to", "bob", "--amount", "10", "--timeout", "4s")
	require.Contains(t, failure.Stderr, "1 of 2 votes, 2 needed")
	require.Contains(t, failure.Stderr, "edgar")
	require.NotContains(t, failure.Stderr, "dave:")
	l.signal("edgar", syscall.SIGCONT)
	var list document.Payments
	l.read("alice", &list, "tx", "list")
	l.reach("bob", list.Payments[0].TxID, "finalized")
	l.requireBalances(map[string]string{"alice": "5000000", "bob": "15000000"})
}

// A validator with a full disk stops signing permanently, reports that, and keeps responding.
func TestFullDiskStopsTheSigner(t *testing.T) {
	t.Parallel()
	l := newLab(t, 4, nil)
	l.up()
	require.NoError(t, l.Stop(l.ctx, "dave"))
	home, err := l.Home("dave")
	require.NoError(t, err)
	// A file size limit of 64 KiB makes writes fail as on a full disk.
	program, err := exec.LookPath("allegro")
	require.NoError(t, err)
	full := exec.CommandContext(l.ctx, "sh", "-c", `ulimit -f 128; exec "$0" validator run --quiet`, program)
	full.Env = append(os.Environ(), "ALLEGRO_HOME="+home)
	log, err := os.Create(filepath.Join(home, "run", "full.log"))
	require.NoError(t, err)
	defer log.Close()
	full.Stderr = log
	require.NoError(t, full.Start())
	defer func() {
		require.NoError(t, full.Process.Signal(syscall.SIGTERM))
		require.Error(t, full.Wait())
		require.Equal(t, cli.ExitInternal, full.ProcessState.ExitCode())
		output, err := os.ReadFile(log.Name())
		require.NoError(t, err)
		require.Contains(t, string(output), "this validator has stopped signing")
		require.Contains(t, string(output), "file too large")
	}()
	l.wait("dave", "quorum")

	// Pay until dave's journal hits the limit. The other three validators continue.
	var self api.Self
	paid := 0
	for ; ; paid++ {
		require.Less(t, paid, 3000, "the disk never got full")
		l.pay("alice", "bob", "0.0001", "certified")
		if paid%10 != 0 {
			continue
		}
		l.read("dave", &self, "id")
		if !*self.Running.Signing {
			break
		}
	}
	t.Logf("paid %d times", paid)
	require.Contains(t, *self.Running.WhyNot, "check the disk")
	require.Contains(t, strings.Join(self.Running.Problems, "\n"), "does not sign")
	last := l.pay("alice", "bob", "0.0001", "certified")
	require.NotContains(t, last.Signers, "dave")
	l.reach("dave", last.TxID, "certified")
}

// A second process with the same home or vote key refuses to start, and names the first.
func TestSecondProcessRefuses(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, nil)
	home, err := l.Home("dave")
	require.NoError(t, err)
	copied := filepath.Join(t.TempDir(), "dave")
	require.NoError(t, os.CopyFS(copied, os.DirFS(home)))
	l.up()
	_, failure := l.command(cli.ExitInUse, "dave", "validator", "run")
	pid, err := l.PID("dave")
	require.NoError(t, err)
	require.Contains(t, failure.Stderr, fmt.Sprintf("is in use by pid %d (allegro validator run, since", pid))

	// Use a copy of the home, like an operator who moves a validator and forgets to stop the old one.
	for _, pattern := range []string{"keys/*", "keystore/*"} {
		private, err := filepath.Glob(filepath.Join(copied, pattern))
		require.NoError(t, err)
		for _, path := range private {
			require.NoError(t, os.Chmod(path, 0o600)) // CopyFS makes them world-readable
		}
	}
	program, err := exec.LookPath("allegro")
	require.NoError(t, err)
	second := exec.CommandContext(l.ctx, program, "validator", "run", "--home", copied, "--listen", "/ip4/127.0.0.1/tcp/0")
	out, err := second.CombinedOutput()
	require.Error(t, err)
	require.Equal(t, cli.ExitUsage, second.ProcessState.ExitCode(), string(out))
	require.Contains(t, string(out), "only one process may vote with a key")
	require.Contains(t, string(out), fmt.Sprintf("pid %d", pid))

	l.pay("alice", "bob", "10", "certified")
}

// The first signal shuts a peer down gracefully; the second kills it.
func TestSignalsStopAPeer(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, nil)
	require.NoError(t, l.Start(l.ctx, "chain"))
	require.NoError(t, l.signalled("dave", 1), "a single signal")
	for range 10 { // the peer may exit before the second signal
		err := l.signalled("dave", 2)
		if err == nil {
			continue
		}
		exit := new(exec.ExitError)
		require.ErrorAs(t, err, &exit)
		require.Equal(t, syscall.SIGTERM, exit.Sys().(syscall.WaitStatus).Signal())
		return
	}
	t.Fatal("the second signal never ended it")
}

// signalled starts a validator, sends it the given number of signals, each after the previous one was handled, and
// returns the result of waiting for it.
func (l *lab) signalled(name string, signals int) error {
	l.t.Helper()
	home, err := l.Home(name)
	require.NoError(l.t, err)
	program, err := exec.LookPath("allegro")
	require.NoError(l.t, err)
	cmd := exec.CommandContext(l.ctx, program, "validator", "run", "--home", home)
	stderr, err := cmd.StderrPipe()
	require.NoError(l.t, err)
	require.NoError(l.t, cmd.Start())
	l.wait(name, "api")
	require.NoError(l.t, cmd.Process.Signal(syscall.SIGTERM))
	lines := bufio.NewScanner(stderr)
	for lines.Scan() {
		if signals > 1 && strings.Contains(lines.Text(), "interrupt again to exit immediately") {
			_ = cmd.Process.Signal(syscall.SIGTERM) // it may have exited
		}
	}
	return cmd.Wait()
}

// Concurrent commands in a home without a running peer share the temporary peer that one of them starts. None of them
// fails when that peer stops.
func TestConcurrentCommandsInAStoppedHome(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, nil)
	l.up()
	require.NoError(t, l.Stop(l.ctx, "alice"))
	const commands = 8
	var g errgroup.Group
	for range commands {
		g.Go(func() error {
			_, err := l.Command(l.ctx, "alice", "pay", "--to", "bob", "--amount", "1", "--timeout", patience.String())
			return err
		})
	}
	require.NoError(t, g.Wait())
	var list document.Payments
	l.read("alice", &list, "tx", "list")
	require.Len(t, list.Payments, commands)
	l.start("alice")
	l.requireBalances(map[string]string{"alice": "7000000", "bob": "13000000"})
}
