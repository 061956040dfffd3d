package tempo

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

// overloaded is the error of an overloaded node, which counts as no response.
var overloaded = rpcError{code: codeLimitExceeded, message: "too many requests"}

// down sets whether the node fails every call.
func (n *fakeNode) down(yes bool) {
	n.script(func() {
		n.fail = nil
		if yes {
			n.fail = failing(overloaded)
		}
	})
}

// copyChain gives the node another node's chain up to a block, and notifies its subscribers.
func (n *fakeNode) copyChain(other *fakeNode, upTo uint64) {
	other.mu.Lock()
	canonical, known := slices.Clone(other.canonical[:upTo+1]), maps.Clone(other.known)
	finalized := min(other.finalized, upTo)
	other.mu.Unlock()
	n.script(func() { n.canonical, n.known, n.finalized = canonical, known, finalized })
	n.announce()
}

// cluster is a Chain with a primary node and a backup, and a follower that polls only after head notifications.
type cluster struct {
	*replica
	primary, backup *fakeNode
	chain           *Chain
	logs            *observer.ObservedLogs
	done            chan error
}

// newCluster starts a cluster inside a synctest bubble. The backup has only the primary node's genesis block.
func newCluster(t *testing.T, prepare func(c *cluster)) *cluster {
	t.Helper()
	core, logs := observer.New(zap.DebugLevel)
	c := &cluster{replica: &replica{t: t}, primary: newFakeNode(t), backup: newFakeNode(t), logs: logs, done: make(chan error, 1)}
	if prepare != nil {
		prepare(c)
	}
	var all []*node
	for i, n := range []*fakeNode{c.primary, c.backup} {
		all = append(all, connectedNode(rpc.DialInProc(n.server)))
		all[i].host = []string{"own", "backup"}[i]
	}
	c.chain = newChain(all, Options{Logger: zap.New(core).Sugar()})
	f, err := NewFollower(c.chain, FollowerConfig{Tokens: []common.Address{token}, PollInterval: 24 * time.Hour, Jitter: func() float64 { return 0 }})
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	go func() { c.done <- f.Run(ctx, c.apply) }()
	t.Cleanup(func() {
		cancel()
		c.chain.Close()
	})
	return c
}

// extendBoth adds the same block to both nodes.
func (c *cluster) extendBoth(payments ...payment) Header {
	head := c.primary.extend(payments...)
	c.backup.copyChain(c.primary, head.Number)
	return head
}

// requireNode checks the active node and the number of switches.
func (c *cluster) requireNode(want string, switches int) {
	c.t.Helper()
	host, backup := c.chain.Node()
	require.Equal(c.t, want, host)
	require.Equal(c.t, want == "backup", backup)
	require.EqualValues(c.t, switches, testutil.ToFloat64(c.chain.metrics.switches))
	require.Equal(c.t, backup, testutil.ToFloat64(c.chain.metrics.node) == 1)
}

const (
	switchText = "chain node gives no answer, the next one is used"
	backText   = "primary chain node has recovered, switching back to it"
)

// A backup replaces a primary node that does not respond. It serves blocks, reads and submissions without gaps or
// duplicates, until the primary node recovers.
func TestBackupReplacesThePrimaryNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, nil)
		settle()
		c.extendBoth(payment{from: account(1), to: account(2), amount: 1})
		settle()
		c.requireAt(c.primary, 1)
		c.requireNode("own", 0)

		c.primary.down(true)
		began := time.Now()
		for {
			_, err := c.chain.Send(t.Context(), []byte{0x76})
			if err == nil {
				break
			}
			require.ErrorIs(t, err, ErrUnreachable)
			time.Sleep(100 * time.Millisecond)
		}
		require.Equal(t, defaultSwitchAfter+100*time.Millisecond, time.Since(began))
		c.requireNode("backup", 1)
		require.Len(t, c.backup.sent, 1)
		require.Equal(t, 1, c.logs.FilterMessage(switchText).FilterLevelExact(zap.WarnLevel).Len())
		for range 3 {
			c.extendBoth(payment{from: account(1), to: account(2), amount: 1})
			time.Sleep(10 * time.Millisecond)
			c.requireAt(c.backup, 1)
		}
		a, err := c.chain.Account(t.Context(), c.backup.head(), token, account(1), laneKey)
		require.NoError(t, err)
		require.EqualValues(t, 4, a.Nonce)

		before := c.primary.count("eth_chainId") + c.primary.count("eth_getBlockByNumber")
		time.Sleep(10 * nodeCheckInterval)
		tried := c.primary.count("eth_chainId") + c.primary.count("eth_getBlockByNumber") - before
		require.InDelta(t, 10, tried, 1, "the primary node is checked periodically")
		c.requireNode("backup", 1)

		c.primary.down(false)
		time.Sleep(nodeCheckInterval + time.Second)
		c.requireNode("own", 2)
		require.Equal(t, 1, c.logs.FilterMessage(backText).Len())
		c.backup.down(true)
		c.primary.extend(payment{from: account(1), to: account(2), amount: 1})
		time.Sleep(10 * time.Millisecond)
		c.requireAt(c.primary, 1)
		require.Equal(t, 1, c.logs.FilterMessage(switchText).FilterLevelExact(zap.WarnLevel).Len(), "once")
	})
}

// A lagging backup causes no reorganisation. The follower keeps its state until the backup has caught up.
func TestBackupBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, nil)
		settle()
		for range 20 {
			c.primary.extend(payment{from: account(1), to: account(2), amount: 1})
		}
		c.primary.finalize(12)
		c.primary.extend()
		settle()
		c.requireAt(c.primary, 1)
		updates := c.count()
		c.primary.down(true)
		c.primary.announce()
		for _, height := range []uint64{5, 12, 17} {
			c.backup.copyChain(c.primary, height)
			settle()
			c.requireNode("backup", 1)
			require.Equal(t, updates, c.count(), "at block %d of the backup", height)
		}
		c.backup.copyChain(c.primary, 21)
		c.backup.extend(payment{from: account(1), to: account(2), amount: 1})
		c.backup.finalize(22)
		c.backup.announce()
		settle()
		c.requireAt(c.backup, 1)
	})
}

// A different hash for a final block ends the run, whichever node returns it.
func TestBackupWithAnotherFinalBlock(t *testing.T) {
	for name, height := range map[string]int{"lower": 3, "higher": 30} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, func(c *cluster) {
					c.backup.script(func() { c.backup.created = 1_000 }) // other blocks on the same genesis
				})
				settle()
				c.primary.extendBy(10)
				c.primary.finalize(10)
				settle()
				c.primary.extend()
				settle()
				c.backup.extendBy(height)
				c.primary.down(true)
				c.primary.announce()
				require.ErrorIs(t, <-c.done, ErrFinalityViolated)
				c.requireNode("backup", 1)
			})
		})
	}
}

// A backup on another chain is logged and never used, even if its final blocks contradict nothing yet.
func TestBackupOfAnotherChain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, func(c *cluster) {
			c.backup.script(func() {
				c.backup.created = 1_000
				c.backup.canonical[0] = c.backup.make(nil)
			})
			c.backup.extendBy(50)
		})
		settle()
		c.primary.extend(payment{from: account(1), to: account(2), amount: 1})
		settle()
		updates := c.count()
		c.primary.down(true)
		c.primary.announce()
		settle()
		require.NotZero(t, c.logs.FilterMessage("chain node is not used").Len())
		require.Equal(t, updates, c.count())
		require.Zero(t, c.backup.count("eth_getLogs"))
		c.primary.down(false)
		settle()
		c.requireAtPrimary()
	})
}

// requireAtPrimary checks that the primary node is active and that the follower has its chain.
func (c *cluster) requireAtPrimary() {
	c.t.Helper()
	host, _ := c.chain.Node()
	require.Equal(c.t, "own", host)
	c.primary.extend(payment{from: account(1), to: account(2), amount: 1})
	settle()
	c.requireAt(c.primary, 1)
}

// A primary node that responds but is far behind is not used yet.
func TestOwnNodeThatMustCatchUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, nil)
		settle()
		c.extendBoth()
		settle()
		c.primary.down(true)
		c.primary.announce()
		settle()
		c.requireNode("backup", 1)
		c.backup.extendBy(maxNodeLag + 1)
		settle()
		c.primary.down(false)
		settle()
		c.requireNode("backup", 1)
		c.primary.copyChain(c.backup, c.backup.head().Number)
		settle()
		c.requireNode("own", 2)
	})
}

// While no node responds, each is tried in turn and one warning is logged. The first that responds is used.
func TestNoNodeAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, nil)
		settle()
		c.primary.down(true)
		c.backup.down(true)
		c.primary.announce()
		settle()
		settle()
		require.Greater(t, testutil.ToFloat64(c.chain.metrics.switches), 2.0)
		require.Equal(t, 1, c.logs.FilterMessage(switchText).FilterLevelExact(zap.WarnLevel).Len())
		c.primary.down(false)
		settle()
		c.requireAtPrimary()
	})
}

// One hanging request among successful ones does not cause a switch.
func TestNodeReplacement(t *testing.T) {
	start := time.Unix(1_800_000_000, 0)
	type note struct {
		began, ended int // seconds
		err          error
	}
	unreachable := fmt.Errorf("asking: %w", ErrUnreachable)
	for name, tt := range map[string]struct {
		notes []note
		want  int // index of the active node
	}{
		"one failure":               {[]note{{0, 0, unreachable}}, 0},
		"failures for too long":     {[]note{{0, 0, unreachable}, {1, 1, unreachable}, {3, 3, unreachable}}, 1},
		"one that hung too long":    {[]note{{0, 5, unreachable}}, 1},
		"other requests succeeded":  {[]note{{1, 4, nil}, {0, 5, unreachable}}, 0},
		"a response in between":     {[]note{{0, 0, unreachable}, {2, 2, nil}, {4, 4, unreachable}}, 0},
		"an error is a response":    {[]note{{0, 0, unreachable}, {2, 2, ErrUnavailable}, {4, 4, unreachable}}, 0},
		"the caller cancelled":      {[]note{{0, 0, unreachable}, {2, 2, context.Canceled}, {4, 4, unreachable}}, 1},
		"only the caller timed out": {[]note{{0, 4, context.DeadlineExceeded}}, 0},
		"another chain, at once":    {[]note{{0, 0, fmt.Errorf("%w: %w", ErrUnreachable, errOtherChain)}}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			now := start
			opts := Options{Now: func() time.Time { return now }}.withDefaults()
			s := &failover{all: []*node{{host: "own"}, {host: "backup"}}, opts: &opts, metrics: newMetrics(nil, opts.Now)}
			primary := s.active()
			for _, n := range tt.notes {
				now = start.Add(time.Duration(n.ended) * time.Second)
				s.record(primary, start.Add(time.Duration(n.began)*time.Second), n.err)
			}
			require.Equal(t, tt.want, s.current)
		})
	}
}

// Without a backup there is no switch, and the node's chain identity is not requested.
func TestNoBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newFakeNode(t)
		c := n.inProcess(t, Options{})
		n.down(true)
		for range 100 {
			_, err := c.Header(t.Context(), Latest)
			require.ErrorIs(t, err, ErrUnreachable)
			time.Sleep(time.Second)
		}
		require.Zero(t, testutil.ToFloat64(c.metrics.switches))
		require.Zero(t, n.count("eth_chainId"))
	})
}

// An invalid backup URL is rejected like an invalid primary URL, and the error does not contain it.
func TestBackupURL(t *testing.T) {
	_, err := Dial(t.Context(), "http://127.0.0.1:1", Options{Backups: []string{"http://127.0.0.1:2", "ftp://secret@host"}})
	require.ErrorContains(t, err, "backup 2")
	require.NotContains(t, err.Error(), "secret")
}

// Over sockets, the backup replaces a stopped node, including its head subscription, until the node returns.
func TestBackupOverSockets(t *testing.T) {
	primary, backup := newFakeNode(t), newFakeNode(t)
	ownSocket, backupSocket := listen(t, primary, true), listen(t, backup, true)
	c, err := Dial(t.Context(), "http://"+ownSocket.addr, Options{
		Backups: []string{"ws://" + backupSocket.addr}, SwitchAfter: 50 * time.Millisecond, checkNodesEvery: 50 * time.Millisecond,
	})
	require.NoError(t, err)
	f, err := NewFollower(c, fastRetries())
	require.NoError(t, err)
	w := &socketFollower{replica: &replica{t: t}, follower: f, updates: make(chan Update, 1000)}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() {
		done <- f.Run(ctx, func(u Update) error {
			defer func() { w.updates <- u }()
			return w.apply(u)
		})
	}()
	defer func() {
		cancel()
		require.True(t, errors.Is(<-done, context.Canceled))
		c.Close()
	}()
	block := func() {
		head := primary.extend(payment{from: account(1), to: account(2), amount: 1})
		backup.copyChain(primary, head.Number)
		w.await(t, head)
	}
	block()
	ownSocket.setDown(true)
	require.Eventually(t, func() bool {
		primary.announce()
		_, err := c.Header(t.Context(), Latest)
		return err == nil
	}, deadline, 10*time.Millisecond)
	_, onBackup := c.Node()
	require.True(t, onBackup)
	block()
	block()
	ownSocket.setDown(false)
	require.Eventually(t, func() bool { _, onBackup := c.Node(); return !onBackup }, deadline, 10*time.Millisecond)
	backupSocket.setDown(true)
	block()
	w.requireAt(primary, 1)
}

func TestBackupReplacesANodeThatStillResponds(t *testing.T) {
	internal := rpcError{code: -32603, message: "internal error"}
	failWith := func(err rpcError, methods ...string) func(*cluster) {
		return func(c *cluster) { c.primary.script(func() { c.primary.fail = failing(err, methods...) }) }
	}
	for name, fault := range map[string]func(*cluster){
		"stuck":        func(c *cluster) { c.backup.extend() },
		"behind":       func(c *cluster) { c.backup.extendBy(2 * maxNodeLag) },
		"errors":       failWith(internal),
		"no logs":      failWith(internal, "eth_getLogs"),
		"no state":     failWith(internal, "eth_call"),
		"rate limited": failWith(rpcError{code: 429, message: "compute units exceeded"}),
		"pruned":       func(c *cluster) { c.chain.markPruned(tx76.Slot{}) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, nil)
				settle()
				c.requireNode("own", 0)
				if fault(c); c.backup.head().Number == 0 {
					c.extendBoth(payment{from: account(1), to: account(2), amount: 1})
				}
				time.Sleep(25 * time.Second)
				c.requireNode("backup", 1)
				c.requireAt(c.backup, 1)
			})
		})
	}
}
