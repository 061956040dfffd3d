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
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// installNetwork stops a peer, and replaces its network file.
func (l *lab) installNetwork(name, path string) {
	l.t.Helper()
	require.NoError(l.t, l.Stop(l.ctx, name))
	data, err := os.ReadFile(path)
	require.NoError(l.t, err)
	require.NoError(l.t, os.WriteFile(filepath.Join(l.homeOf(name), "network.toml"), data, 0o600))
}

func (l *lab) awaitEpoch(name, epoch string) {
	l.t.Helper()
	for c := (document.Committee{}); c.Epoch != epoch; l.wait(name, "block") {
		l.read(name, &c, "committee", "show")
	}
}

func TestLostQuorumIsRecoveredAfterACommitteeChange(t *testing.T) {
	t.Parallel()
	l := newLongLab(t, 2, func(s *processes.Spec) { s.MaxLife = 20 * time.Second })
	l.up()
	before := l.pay("alice", "bob", "1", "finalized")
	l.changeCommittee("2", []string{"dave", "edgar"}, "dave", "committee", "propose")
	for _, name := range []string{"dave", "bob"} {
		l.awaitEpoch(name, "2")
	}
	dir := t.TempDir()
	current, coup, recovered := filepath.Join(dir, "current"), filepath.Join(dir, "coup"), filepath.Join(dir, "recovered")
	l.command(0, "dave", "committee", "export", "--out", current)

	l.command(0, "dave", "committee", "recover", "--remove", "edgar", "--out", coup)
	for name, role := range map[string]string{"bob": "client", "dave": "validator"} {
		l.installNetwork(name, coup)
		_, failure := l.command(cli.ExitInternal, name, role, "run")
		require.Contains(t, failure.Stderr, "still has its quorum")
		l.installNetwork(name, current)
		l.start(name)
		l.wait(name, "quorum")
	}
	l.pay("alice", "bob", "2", "finalized")

	l.kill("edgar")
	l.command(cli.ExitDeadline, "alice", "pay", "--to", "bob", "--amount", "8", "--timeout", "2s")
	l.command(0, "dave", "committee", "recover", "--remove", "edgar", "--out", recovered)
	for _, name := range []string{"dave", "alice"} {
		l.installNetwork(name, recovered)
		l.start(name)
	}
	l.wait("alice", "block")
	l.awaitEpoch("alice", "3")
	after := l.pay("alice", "bob", "4", "finalized")

	var c document.Committee
	l.read("bob", &c, "committee", "show")
	require.Equal(t, "2", c.Epoch, "no peer accepts a recovery from another")
	l.installNetwork("bob", recovered)
	l.start("bob")
	l.wait("bob", "quorum")
	for _, p := range []document.Payment{before, after} {
		l.reach("alice", p.TxID, "finalized")
		l.until("bob", `"state": "final"`, "orders", "show", p.TxID, "-o", "json")
	}
	l.requireBalances(map[string]string{"alice": "8000000", "bob": "12000000"})

	var p api.Proposal
	l.read("dave", &p, "committee", "propose")
	l.command(0, "dave", "committee", "approve", p.Hash)
	l.until("dave", "\n  chosen\n", "committee", "show")
}

func TestLostQuorumOfAVaultIsLeftByExits(t *testing.T) {
	t.Parallel()
	l := newLongLab(t, 2, func(s *processes.Spec) { s.Lane, s.MaxLife = netfile.VaultLane, 20*time.Second })
	l.up()
	l.changeCommittee("2", []string{"dave", "edgar"}, "dave", "committee", "propose")
	paid := l.pay("alice", "bob", "10", "finalized")
	l.reach("bob", paid.TxID, "finalized")
	l.kill("dave")
	l.kill("edgar")
	_, failure := l.command(cli.ExitUsage, "dave", "committee", "recover", "--remove", "edgar", "--out", filepath.Join(t.TempDir(), "file"))
	require.Contains(t, failure.Stderr, "allegro vault exit")

	l.command(0, "bob", "devchain", "fund", l.selfOf("bob").Account.String()+"=1")
	l.until("bob", `outside +1\.00`, "balance")
	l.command(0, "bob", "vault", "exit")
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		_, err := l.Command(l.ctx, "bob", "vault", "exit")
		assert.NoError(t, err)
	}, 2*patience, time.Second)
	l.until("bob", `outside +15\.9`, "balance")
	l.command(0, "bob", "orders", "show", paid.TxID)
}

func TestOfflineKeyApprovesACommittee(t *testing.T) {
	t.Parallel()
	l := newLongLab(t, 1, func(s *processes.Spec) { s.MaxLife = 20 * time.Second })
	l.up()
	const offline = "carol" // a funded account in a home whose peer never sees a later committee
	require.NoError(t, l.Stop(l.ctx, offline))
	l.command(0, offline, "config", "set", "chain.rpc", "http://offline.invalid")
	approver := l.selfOf(offline).Account.String()
	approve := func(hash string) (review string) {
		request, signed := filepath.Join(t.TempDir(), "request"), filepath.Join(t.TempDir(), "signed")
		l.command(0, "dave", "committee", "approve", hash, "--request", request)
		l.command(cli.ExitUsage, "bob", "committee", "sign", request, "--out", signed)
		review, _ = l.command(0, offline, "committee", "sign", request, "--out", signed)
		l.command(0, "dave", "committee", "approve", hash, "--signed", signed)
		l.until("dave", "\n  chosen\n", "committee", "show")
		return review
	}

	var p api.Proposal
	l.read("dave", &p, "committee", "propose", "--approver", "dave="+approver, "--start", "now+50s")
	l.command(0, "dave", "committee", "approve", p.Hash)
	l.until("dave", "approved by dave.*\n  missing in the proposed committee", "committee", "show")
	require.Contains(t, approve(p.Hash), "dave approves committees with account "+approver)
	l.awaitEpoch("dave", "2")
	l.awaitEpoch("alice", "2")
	l.pay("alice", "bob", "1", "certified")

	// The keys on the host no longer suffice, even for a proposal that would make them suffice.
	l.read("dave", &p, "committee", "propose", "--approver", "dave=sponsor")
	l.command(0, "dave", "committee", "approve", p.Hash)
	l.until("dave", "missing in the current committee.*\n  the epoch ends", "committee", "show")
	approve(p.Hash)
}
