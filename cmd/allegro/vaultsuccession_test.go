//go:build e2e

package main

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet/processes"
	"github.com/stretchr/testify/require"
)

// In a vault, the commands that change a committee also update a validator's vault key, which is derived from its vote
// key.
func TestCommitteeChangesInAVault(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, func(s *processes.Spec) {
		s.Lane, s.MaxLife, s.Clients = netfile.VaultLane, 30*time.Second, s.Clients[:2]
	})
	l.up()
	_, refused := l.command(cli.ExitUsage, "dave", "committee", "propose", "--tip", "1")
	require.Contains(t, refused.Stderr, "--tip and --gas-limit do not apply to a vault")
	dir := t.TempDir()
	running, stopped, exported := filepath.Join(dir, "running.json"), filepath.Join(dir, "stopped.json"), filepath.Join(dir, "network.toml")
	describe := func(file string) {
		text, _ := l.command(0, "dave", "id", "-o", "json")
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	describe(running)
	require.NoError(t, l.Stop(l.ctx, "dave"))
	describe(stopped)
	l.start("dave")
	l.wait("dave", "block")

	var p api.Proposal
	l.read("dave", &p, "key", "rotate", "--start", "now+50s")
	l.command(0, "dave", "committee", "approve", p.Hash)
	for c := (document.Committee{}); c.Epoch != p.Epoch; l.wait("alice", "block") {
		l.read("alice", &c, "committee", "show")
	}
	l.wait("alice", "quorum")
	l.command(0, "alice", "pay", "--to", "bob", "--amount", "1", "--wait", "finalized")

	l.command(0, "alice", "committee", "export", "--out", exported)
	file, err := netfile.Load(exported)
	require.NoError(t, err)
	var dave api.Self
	l.read("dave", &dave, "id")
	require.Equal(t, *dave.VaultKey, file.AllCommittees()[1].Members[0].NodeKey)
	_, refused = l.command(cli.ExitUsage, "dave", "committee", "new", "--network", exported)
	require.Contains(t, refused.Stderr, "let its running validators choose the next")

	for _, id := range []string{running, stopped} { // the original key is new to this committee, so its seat proof must verify
		l.read("dave", &p, "committee", "propose", "--replace", "dave="+id)
		require.Equal(t, file.Committees[0].Members[0].NodeKey, p.Members[0].NodeKey)
	}
}
