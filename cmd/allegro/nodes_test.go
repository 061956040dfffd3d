//go:build e2e

package main

import (
	"context"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/tempo/anvil/anviltest"
	"github.com/allegro-p2p/allegro/tempo/devnode"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/testnet/processes"
	"github.com/stretchr/testify/require"
)

// newTestAnvil starts anvil with one block per second.
func newTestAnvil(t *testing.T) (host string) {
	t.Helper()
	process, err := anvil.Start(context.WithoutCancel(t.Context()), anvil.Options{Hardfork: "t4", BlockTime: time.Second}) // Stop ends it
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, process.Stop()) })
	u, err := url.Parse(process.URL())
	require.NoError(t, err)
	return u.Host
}

func (g *gate) url() string { return "http://" + g.listen.Addr().String() }

// Two validators settle on anvil, each through its own node. The first node fails between a payment and the payment
// that spends it. Its validator switches to a backup and reports that, and both payments settle. When the node
// recovers, the validator switches back.
func TestNodeOfAValidatorDiesBetweenPayments(t *testing.T) {
	t.Parallel()
	host := newTestAnvil(t)
	first, second, backup := newGate(t, host), newGate(t, host), newGate(t, host)
	l := newLab(t, 2, func(s *processes.Spec) { s.ChainURLs = []string{first.url(), second.url()} })
	for name, want := range map[string]*gate{"dave": first, "edgar": second} {
		out, _ := l.command(0, name, "config", "get", "chain.rpc")
		require.Equal(t, want.url()+"\n", out)
	}
	for _, name := range l.Names() { // half of the peers use the first node
		l.command(0, name, "config", "set", "chain.backups", backup.url())
	}
	l.up()
	var self api.Self
	l.read("dave", &self, "id")
	require.Equal(t, first.listen.Addr().String(), self.Running.Chain.Node)
	require.False(t, self.Running.Chain.Backup)

	l.pay("alice", "bob", "10", "certified")
	first.set(true)
	t2 := l.pay("bob", "carol", "10", "finalized")
	for _, name := range []string{"dave", "alice", "carol"} { // the peers that use the first node
		require.Eventually(t, func() bool {
			l.read(name, &self, "id")
			return self.Running.Chain.Backup
		}, patience, 200*time.Millisecond, "%s goes on with its backup", name)
	}
	l.requireBalances(map[string]string{"alice": "5000000", "bob": "5000000", "carol": "15000000"})

	// Another payment needs dave's vote, and therefore his backup node.
	t3 := l.pay("carol", "alice", "1", "finalized")
	for _, id := range []string{t2.TxID, t3.TxID} {
		l.reach("dave", id, "finalized")
	}
	l.read("dave", &self, "id")
	require.Equal(t, backup.listen.Addr().String(), self.Running.Chain.Node)
	require.True(t, self.Running.Chain.Backup)
	require.Contains(t, strings.Join(self.Running.Problems, "\n"), "using the backup at "+self.Running.Chain.Node+": check the primary")
	l.read("edgar", &self, "id")
	require.False(t, self.Running.Chain.Backup)

	first.set(false)
	require.Eventually(t, func() bool {
		l.read("dave", &self, "id")
		return !self.Running.Chain.Backup
	}, patience, 200*time.Millisecond)
}

// tempoOrAnvil returns the Tempo node program if it is installed, and otherwise a wrapper that runs anvil with the same
// flags. The commands treat both alike.
func tempoOrAnvil(t *testing.T) string {
	t.Helper()
	if path, err := devnode.Find(); !errors.Is(err, devnode.ErrNotFound) {
		require.NoError(t, err)
		return path
	}
	t.Log("the Tempo node is not installed: using anvil instead")
	path := filepath.Join(t.TempDir(), "tempo")
	require.NoError(t, os.WriteFile(path, []byte(`#!/bin/sh
while [ $# -gt 0 ]; do
	case $1 in
		--dev.block-time) time=${2%s} ;;
		--http.port) port=$2 ;;
		--datadir) dir=$2 ;;
	esac
	shift
done
mkdir -p "$dir"
exec '`+anviltest.Path(t)+`' --network tempo --hardfork t4 --chain-id 1337 --host 127.0.0.1 --port "$port" --block-time "$time" --slots-in-an-epoch 1 --state "$dir/state"
`), 0o755))
	return path
}

// A testnet on a Tempo node funds its accounts from a development account. If the chain's data is lost, up reports that
// the balances are gone.
func TestTestnetOnTempo(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, func(s *processes.Spec) { s.Tempo, s.Clients = tempoOrAnvil(t), s.Clients[:2] })
	l.up()
	l.pay("alice", "bob", "10", "finalized")
	require.NoError(t, l.Down(l.ctx))
	require.NoError(t, os.RemoveAll(filepath.Join(l.Dir(), "chain", "tempo")))
	err := l.Up(l.ctx, patience)
	require.ErrorIs(t, err, testnet.ErrBegunAnew)
	require.ErrorContains(t, err, "allegro testnet reset")
	require.NoError(t, l.Reset(l.ctx))
	l.up()
	l.pay("alice", "bob", "10", "certified")
}
