//go:build e2e

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/testnet/processes"
	"github.com/stretchr/testify/require"
)

// TestValidatorsUpgradeOneByOne starts a network of an older version and restarts one peer after another
// with the current program. Payments are certified at each step, and settle before and after the upgrade.
func TestValidatorsUpgradeOneByOne(t *testing.T) {
	t.Parallel()
	for _, commit := range []string{
		"350e08b", // the oldest commit with version 2 of the protocols
		"2a65eff", // the second release
	} {
		t.Run(commit, func(t *testing.T) {
			l, current := startOlderNetwork(t, commit)
			order := l.finalOrder("bob")
			for i, name := range l.Names() {
				require.NoError(t, l.Stop(l.ctx, name))
				require.NoError(t, current.Start(l.ctx, name))
				// The amounts differ, because an older wallet refuses to repeat a payment that is included but lacks a QC.
				l.pay("alice", "bob", fmt.Sprintf("0.1%d", i), "certified")
			}
			l.Net = current
			l.requireOrder("bob", order)
			l.pay("bob", "alice", "1", "finalized")
		})
	}
}

// TestValidatorsUpgradeFromTheFirstRelease follows the runbook for release 311ca2d, whose peers cannot
// communicate with current ones: it upgrades all validators without a pause, and then the other peers.
// The lane that was used before the upgrade continues after it.
func TestValidatorsUpgradeFromTheFirstRelease(t *testing.T) {
	t.Parallel()
	l, current := startOlderNetwork(t, "311ca2d")
	order := l.finalOrder("bob")
	for _, name := range l.Names() { // validators come first
		require.NoError(t, l.Stop(l.ctx, name))
		require.NoError(t, current.Start(l.ctx, name))
	}
	l.Net = current
	l.wait("alice", "quorum")
	l.wait("bob", "quorum")
	l.requireOrder("bob", order)
	l.pay("alice", "bob", "2", "finalized")
	l.pay("bob", "alice", "1", "finalized")
	l.requireBalances(map[string]string{"alice": "13000000", "bob": "7000000"})
}

// finalOrder waits until a wallet's only order is final, and returns its JSON fields.
func (l *lab) finalOrder(name string) map[string]any {
	l.t.Helper()
	var list struct{ Orders []map[string]any }
	require.Eventually(l.t, func() bool {
		l.read(name, &list, "orders", "list")
		return len(list.Orders) == 1 && list.Orders[0]["state"] == "final"
	}, patience, 100*time.Millisecond)
	return list.Orders[0]
}

// requireOrder checks that a wallet still reports all fields of an order.
func (l *lab) requireOrder(name string, want map[string]any) {
	l.t.Helper()
	var got map[string]any
	l.read(name, &got, "orders", "show", want["tx_id"].(string))
	require.Subset(l.t, got, want)
}

// startOlderNetwork starts four validators with the program of a commit, and settles a payment of $1 from
// Alice to Bob. It also returns a handle that runs peers of the same network with the current program.
func startOlderNetwork(t *testing.T, commit string) (l *lab, current *processes.Net) {
	t.Helper()
	older := buildCommit(t, commit)
	var dir string
	var network *processes.Net
	// Programs before 2a65eff do not claim their ports, so another test's network may be about to use the same ones.
	for attempt := 0; attempt == 0 || commit != "2a65eff" && !network.ClaimPorts(); attempt++ {
		require.Less(t, attempt, 5, "the ports cannot be claimed")
		dir = filepath.Join(t.TempDir(), "net")
		out, err := exec.CommandContext(t.Context(), older, "testnet", "--dir", dir, "init", "--validators", "4", "--block-time", "1s").CombinedOutput()
		require.NoError(t, err, "%s", out)
		network, err = processes.Open(dir, older)
		require.NoError(t, err)
	}
	l = newLabIn(t, network, 5*time.Minute)
	l.up()
	l.pay("alice", "bob", "1", "finalized")

	program, err := exec.LookPath("allegro")
	require.NoError(t, err)
	current, err = processes.Open(dir, program)
	require.NoError(t, err)
	return l, current
}

// buildCommit returns the path of the allegro program of a commit. It builds the program once per Go
// version, and keeps it in the directory of the build cache.
func buildCommit(t *testing.T, commit string) string {
	t.Helper()
	cache, err := exec.CommandContext(t.Context(), "go", "env", "GOCACHE").Output()
	require.NoError(t, err)
	name := strings.Join([]string{"allegro", commit, runtime.Version(), runtime.GOOS, runtime.GOARCH}, "-")
	program := filepath.Join(strings.TrimSpace(string(cache)), name)
	if _, err := os.Stat(program); err == nil {
		return program
	}

	source := t.TempDir()
	run := func(dir, remedy string, args ...string) {
		cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s\n%s%s", cmd, out, remedy)
	}
	archive := filepath.Join(source, "source.tar")
	run("../..", "this test requires the git history: run git fetch --unshallow", "git", "archive", "-o", archive, commit)
	run(source, "", "tar", "xf", archive)

	// Flags that apply to dependencies, such as -trimpath, would miss the build cache and compile all of
	// them again. The module's own packages are always compiled, which is faster without optimization.
	partial := program + "." + filepath.Base(filepath.Dir(source))
	run(source, "", "go", "build", "-buildvcs=false", "-gcflags=./...=-N -l", "-ldflags=-s -w", "-o", partial, "./cmd/allegro")
	require.NoError(t, os.Rename(partial, program)) // concurrent runs never see an incomplete file
	return program
}
