//go:build e2e

package grafana_test

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/testnet/grafana"
	"github.com/allegro-p2p/allegro/testnet/prometheus/prometheustest"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// panelsOf returns the expressions in a dashboard's file, keyed by panel title.
func panelsOf(t *testing.T, name string) map[string][]string {
	t.Helper()
	all := grafana.Dashboards()
	i := slices.IndexFunc(all, func(d grafana.Dashboard) bool { return d.Name == name })
	require.NotEqual(t, -1, i, "there is no dashboard %s", name)
	panels := make(map[string][]string)
	for _, p := range load(t, all[i]).Panels {
		for _, target := range p.Targets {
			panels[p.Title] = append(panels[p.Title], target.Expr)
		}
	}
	return panels
}

// The query in docs/operators.md equals that of the panel it names, without the filter on peers.
func TestOperatorsGuideUsesThePanelsQuery(t *testing.T) {
	guide, err := os.ReadFile("../../docs/operators.md")
	require.NoError(t, err)
	shown := regexp.MustCompile(`(?s)this is \*([^*]+)\*.*?promtool query instant \S+ '([^']+)'`).FindSubmatch(guide)
	require.NotNil(t, shown, "docs/operators.md shows no panel")
	panel := panelsOf(t, "overview")[string(shown[1])]
	require.Len(t, panel, 1, "the panel %s", shown[1])
	require.Equal(t, strings.ReplaceAll(panel[0], `{instance=~"$instance"}`, ""), string(shown[2]))
}

// watcher evaluates the queries of a dashboard file in Prometheus.
type watcher struct {
	t      *testing.T
	server *prometheustest.Server
	panels map[string][]string // from panelsOf
}

// shows returns the current samples of all of a panel's queries.
func (w *watcher) shows(title string) (drawn []prometheustest.Sample) {
	w.t.Helper()
	require.NotEmpty(w.t, w.panels[title], "there is no panel %q", title)
	for _, expr := range w.panels[title] {
		samples, err := w.server.Query(w.t.Context(), expandVariables.Replace(expr))
		require.NoError(w.t, err, title)
		for _, s := range samples {
			if isNumber(s) {
				drawn = append(drawn, s)
			}
		}
	}
	return drawn
}

// above0 returns the values of a label for the panel's non-zero series.
func (w *watcher) above0(title, label string) (values []string) {
	w.t.Helper()
	for _, s := range w.shows(title) {
		if s.Value != "0" {
			values = append(values, s.Labels[label])
		}
	}
	slices.Sort(values)
	return values
}

// margins waits until exactly the given peers show the given quorum margin.
func (w *watcher) margins(ctx context.Context, margin string, peers []string) {
	w.t.Helper()
	until(w.t, ctx, func() string {
		least, all := w.shows("Quorum margin"), w.shows("Quorum margin by peer")
		var of []string
		for _, s := range all {
			if s.Value == margin {
				of = append(of, s.Labels["instance"])
			}
		}
		slices.Sort(of)
		if slices.Equal(of, peers) && len(all) == len(peers) && len(least) == 1 && least[0].Value == margin {
			return ""
		}
		return fmt.Sprintf("the margin is not %s at %v alone: %v, the least is %v", margin, peers, all, least)
	})
}

// alert waits until an alert has the given state at exactly the given peers.
func (w *watcher) alert(ctx context.Context, name, state string, peers []string) {
	w.t.Helper()
	until(w.t, ctx, func() string {
		samples, err := w.server.Query(w.t.Context(), fmt.Sprintf("ALERTS{alertname=%q, alertstate=%q}", name, state))
		require.NoError(w.t, err)
		var of []string
		for _, s := range samples {
			of = append(of, s.Labels["instance"])
		}
		slices.Sort(of)
		if slices.Equal(of, peers) {
			return ""
		}
		return fmt.Sprintf("%s is %s at %v, not at %v", name, state, of, peers)
	})
}

// running returns the sorted names of the running peers.
func running(n *testnet.Network) (names []string) {
	for _, p := range n.Peers {
		select {
		case <-p.Done():
		default:
			names = append(names, p.Name)
		}
	}
	slices.Sort(names)
	return names
}

// Two of four validators stop, one after the other. The quorum margin drops from 1 to 0 to -1 at every peer, and the
// alerts follow. A payment made then shows as accepted but not certified. After one validator restarts, all panels show
// it as certified.
func TestPrometheusShowsAStoppedQuorum(t *testing.T) {
	t.Parallel() // mostly waits for an alert
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	n, server := startScraped(t, ctx)
	overview := &watcher{t, server, panelsOf(t, "overview")}
	overview.margins(ctx, "1", running(n))
	overview.alert(ctx, "AllegroQuorumMarginZero", "pending", nil)

	require.NoError(t, n.Peer("edgar").Stop())
	overview.margins(ctx, "0", running(n))
	overview.alert(ctx, "AllegroQuorumMarginZero", "pending", running(n))
	overview.alert(ctx, "AllegroQuorumLost", "pending", nil)

	require.NoError(t, n.Peer("frank").Stop())
	overview.margins(ctx, "-1", running(n))
	alice, bob := n.Peer("alice"), n.Peer("bob")
	id, err := alice.Client.Pay(ctx, client.Order{To: bob.Client.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(testnet.Dollar)})
	require.NoError(t, err)
	accepted := func() string {
		if stages := overview.above0("Payments by stage", "stage"); !slices.Equal(stages, []string{"ACCEPTED"}) {
			return fmt.Sprintf("payments are %v, not ACCEPTED alone", stages)
		}
		return ""
	}
	until(t, ctx, accepted)
	overview.alert(ctx, "AllegroQuorumLost", "firing", running(n))
	overview.alert(ctx, "AllegroPeerDown", "pending", []string{"edgar", "frank"})
	require.Empty(t, accepted())
	require.Empty(t, overview.above0("Lead of QCs over the next block", "le"))
	for _, title := range certifiedPanels {
		require.Empty(t, overview.shows(title), title)
	}

	_, err = n.Restart(ctx, "edgar", vfs.Default)
	require.NoError(t, err)
	stage, err := bob.Client.Wait(ctx, id, fastpay.StageCertified)
	require.NoError(t, err, stage)
	until(t, ctx, func() string {
		if stages := overview.above0("Payments by stage", "stage"); !slices.Contains(stages, "CERTIFIED") {
			return fmt.Sprintf("payments are %v, none is CERTIFIED", stages)
		}
		if len(overview.above0("Lead of QCs over the next block", "le")) == 0 {
			return "no lead"
		}
		for _, title := range certifiedPanels {
			if len(overview.shows(title)) == 0 {
				return title + " has no data"
			}
		}
		return ""
	})
	overview.alert(ctx, "AllegroQuorumLost", "firing", nil)
}

// certifiedPanels are the panels that are empty until a payment is certified.
var certifiedPanels = []string{"QCs before the next block", "Lead, median", "Time to QC, 99th percentile", "Time to QC"}
