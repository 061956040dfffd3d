//go:build e2e

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/testnet/processes"
	"github.com/stretchr/testify/require"
)

// before is a commit of the version before this one, whose peers work in one network with those of
// today. What the release 311ca2d said to other peers, nobody understands any more: until there is
// a second version, it is the oldest commit that speaks as today.
const before = "350e08b"

// TestValidatorsUpgradeOneByOne begins with a network of the version before and gives one peer after
// another the program of today. Payments are certified and settled at each step.
func TestValidatorsUpgradeOneByOne(t *testing.T) {
	t.Parallel()
	source := t.TempDir()
	unpack := exec.Command("sh", "-c", `git -C "$(git rev-parse --show-toplevel)" archive "$1" | tar x -C "$2"`, "sh", before, source)
	out, err := unpack.CombinedOutput()
	if err != nil && os.Getenv("CI") != "true" {
		t.Skipf("SKIPPED: commit %s is not here, git fetch --unshallow brings it: %s", before, out)
	}
	require.NoError(t, err, "commit %s: %s", before, out)
	older := filepath.Join(source, "allegro-before")
	build := exec.Command("go", "run", "-trimpath", "-exec", "cp", "./cmd/allegro", older) // what go run links it keeps
	build.Dir = source
	out, err = build.CombinedOutput()
	require.NoError(t, err, "%s", out)

	dir := filepath.Join(t.TempDir(), "net")
	out, err = exec.Command(older, "testnet", "--dir", dir, "init", "--validators", "4", "--block-time", "1s").CombinedOutput()
	require.NoError(t, err, "%s", out)
	made, err := processes.Open(dir, older)
	require.NoError(t, err)
	l := newLabIn(t, made, 5*time.Minute)
	l.up()
	l.pay("alice", "bob", "1", "finalized")
	newer, err := exec.LookPath("allegro")
	require.NoError(t, err)
	today, err := processes.Open(l.Dir(), newer)
	require.NoError(t, err)
	for _, name := range l.Names() {
		require.NoError(t, l.Stop(l.ctx, name))
		require.NoError(t, today.Start(l.ctx, name))
		l.pay("alice", "bob", "0.1", "certified")
	}
	l.Net = today
	l.pay("bob", "alice", "1", "finalized")
}
