package grafana_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/testnet/grafana"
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
