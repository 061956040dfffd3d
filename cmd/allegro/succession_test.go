//go:build e2e

package main

import (
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/testnet/processes"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// longestWait is how long a payment may wait for its quorum during a committee change.
const longestWait = 20 * time.Second

// TestCommitteeChangesWhilePeoplePay follows docs/runbook.md while a wallet pays every second. Of four validators, one
// loses its disk and is replaced, one rotates its vote key, and two restart. No payment fails, and the wallet needs no
// new network file.
func TestCommitteeChangesWhilePeoplePay(t *testing.T) {
	t.Parallel()
	l := newLab(t, 4, func(s *processes.Spec) { s.MaxLife = 30 * time.Second })
	l.up()
	var bob api.Self
	l.read("bob", &bob, "id")
	ended, paid := make(chan struct{}), make(chan error, 1)
	go func() { paid <- l.keepPaying(bob.Account.String(), ended) }()

	l.kill("grace")
	home, err := l.Home("grace")
	require.NoError(t, err)
	require.NoError(t, os.RemoveAll(filepath.Join(home, "data")))
	require.NoError(t, os.Remove(filepath.Join(home, "keys", "validator.key")))
	l.command(0, "grace", "key", "new", "--kind", "validator")
	described, _ := l.command(0, "grace", "id", "-o", "json")
	id := filepath.Join(t.TempDir(), "grace.json")
	require.NoError(t, os.WriteFile(id, []byte(described), 0o600))
	l.start("grace")
	l.changeCommittee("2", []string{"dave", "edgar", "frank"}, "dave", "committee", "propose", "--replace", "grace="+id)

	l.changeCommittee("3", []string{"dave", "edgar", "grace"}, "edgar", "key", "rotate")
	for _, name := range []string{"dave", "frank"} {
		require.NoError(t, l.Stop(l.ctx, name))
		l.start(name)
		l.wait(name, "quorum")
	}
	close(ended)
	require.NoError(t, <-paid)
	var c document.Committee
	l.read("bob", &c, "committee", "show")
	require.Equal(t, "3", c.Epoch)
}

// A proposal that replaces an already chosen one keeps its changes.
func TestProposalKeepsTheChosenSettings(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, func(s *processes.Spec) { s.MaxLife, s.Clients = 30*time.Second, s.Clients[:1] })
	l.up()
	var first, second api.Proposal
	l.read("dave", &first, "committee", "propose", "--weight", "dave=2", "--start", "now+10m")
	require.Equal(t, uint64(2), first.Members[0].Weight)
	l.command(0, "dave", "committee", "approve", first.Hash)
	require.Eventually(t, func() bool {
		shown, _ := l.command(0, "dave", "committee", "show")
		return strings.Contains(shown, "the next committee starts at ")
	}, patience, 200*time.Millisecond)
	for range 2 { // repeating the command proposes the same key
		l.read("dave", &second, "key", "rotate", "--start", "now+11m")
		require.Equal(t, uint64(2), second.Members[0].Weight)
		require.NotEqual(t, first.Members[0].Key, second.Members[0].Key)
	}
	l.command(0, "dave", "committee", "approve", second.Hash)
	require.Eventually(t, func() bool {
		shown, _ := l.command(0, "dave", "committee", "show")
		return strings.Contains(shown, second.Hash+"\n  by dave: epoch 2, starts at "+format.Date(second.Start)+"\n  chosen\n")
	}, patience, 200*time.Millisecond)
	l.read("dave", &first, "key", "rotate", "--start", "now+12m")
	require.Equal(t, second.Members, first.Members, "the key that was chosen")
}

// changeCommittee proposes a committee through one validator, approves it through the given operators, and waits until
// the wallet sees it active.
func (l *lab) changeCommittee(epoch string, operators []string, by string, args ...string) {
	l.t.Helper()
	var p api.Proposal
	l.read(by, &p, append(args, "--start", "now+38s")...)
	require.Equal(l.t, epoch, p.Epoch)
	// Each approval waits for a block, and all must be sent while the start is still more than max_life away.
	var approvals errgroup.Group
	for _, name := range operators {
		approvals.Go(func() error {
			_, err := l.Command(l.ctx, name, "committee", "approve", p.Hash)
			return err
		})
	}
	require.NoError(l.t, approvals.Wait())
	_, unknown := l.command(cli.ExitUsage, by, "committee", "approve", common.Hash{1}.Hex())
	require.Contains(l.t, unknown.Stderr, p.Hash, "the proposals that can be approved")
	for c := (document.Committee{}); c.Epoch != epoch; l.wait("alice", "block") {
		l.read("alice", &c, "committee", "show")
	}
}

// keepPaying pays every second until ended is closed.
func (l *lab) keepPaying(to string, ended <-chan struct{}) error {
	home, err := l.Home("alice")
	if err != nil {
		return err
	}
	client := api.Dial(filepath.Join(home, "run", "api.sock"))
	defer client.Close()
	for {
		select {
		case <-ended:
			return nil
		case <-time.After(time.Second):
		}
		began := time.Now()
		var p api.Paid
		if err := client.Post(l.ctx, api.RoutePayments, "", api.PayRequest{To: to, Amount: "0.01", Auto: true, Again: true}, &p); err != nil {
			return err
		}
		var at document.Payment
		query := url.Values{"wait": {string(fastpay.StageCertified)}, "timeout": {patience.String()}}
		if err := client.Get(l.ctx, api.RoutePayment, p.TxID, query, &at); err != nil {
			return err
		}
		if took := time.Since(began); took > longestWait || fastpay.Stage(*at.Stage).Rank() < fastpay.StageCertified.Rank() {
			return &api.Error{Message: "payment " + p.TxID + " is " + *at.Stage + " after " + strconv.Itoa(int(took.Seconds())) + " s"}
		}
	}
}
