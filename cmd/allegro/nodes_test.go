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

// newTestAnvil starts anvil with a block a second.
func newTestAnvil(t *testing.T) (host string) {
	t.Helper()
	process, err := anvil.Start(context.WithoutCancel(t.Context()), anvil.Options{Hardfork: "t4", BlockTime: time.Second}) // it ends by Stop
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, process.Stop()) })
	u, err := url.Parse(process.URL())
	require.NoError(t, err)
	return u.Host
}

func (g *gate) url() string { return "http://" + g.listen.Addr().String() }

// Two validators settle on another's chain, anvil, with a node each. The first one's
// node dies between a payment and the one that spends it: that validator goes on with
// its backup, both payments are settled, and it is told which node is used. When the own
// node is back, it is used again.
func TestNodeOfAValidatorDiesBetweenPayments(t *testing.T) {
	t.Parallel()
	host := newTestAnvil(t)
	first, second, backup := newGate(t, host), newGate(t, host), newGate(t, host)
	l := newLab(t, 2, func(s *processes.Spec) { s.ChainURLs = []string{first.url(), second.url()} })
	for name, want := range map[string]*gate{"dave": first, "edgar": second} {
		out, _ := l.command(0, name, "config", "get", "chain.rpc")
		require.Equal(t, want.url()+"\n", out)
	}
	for _, name := range l.Names() { // half of the peers have the first node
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
	for _, name := range []string{"dave", "alice", "carol"} { // those with the first node
		require.Eventually(t, func() bool {
			l.read(name, &self, "id")
			return self.Running.Chain.Backup
		}, patience, 200*time.Millisecond, "%s goes on with its backup", name)
	}
	l.requireBalances(map[string]string{"alice": "5000000", "bob": "5000000", "carol": "15000000"})

	// Dave's vote and dave's node are needed for one more.
	t3 := l.pay("carol", "alice", "1", "finalized")
	for _, id := range []string{t2.TxID, t3.TxID} {
		l.reach("dave", id, "finalized")
	}
	l.read("dave", &self, "id")
	require.Equal(t, backup.listen.Addr().String(), self.Running.Chain.Node)
	require.True(t, self.Running.Chain.Backup)
	require.Contains(t, strings.Join(self.Running.Problems, "\n"), "the backup at "+self.Running.Chain.Node+" is used: look at the own node")
	l.read("edgar", &self, "id")
	require.False(t, self.Running.Chain.Backup)

	first.set(false)
	require.Eventually(t, func() bool {
		l.read("dave", &self, "id")
		return !self.Running.Chain.Backup
	}, patience, 200*time.Millisecond)
}

// tempoOrAnvil is Tempo's own node where there is one, and else anvil behind its flags: what the commands do
// with the program is the same.
func tempoOrAnvil(t *testing.T) string {
	t.Helper()
	if path, err := devnode.Find(); !errors.Is(err, devnode.ErrNotFound) {
		require.NoError(t, err)
		return path
	}
	t.Log("Tempo's own node is not there: anvil takes its place")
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

// A testnet whose chain is Tempo's own node gives its accounts their money from a development account. When the
// chain has begun anew, nobody has any, and that is said.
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
