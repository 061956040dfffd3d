//go:build e2e

package bench

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A row reports its median, or the worse of the two middle values. A row without samples is omitted.
func TestRows(t *testing.T) {
	tab := &table{samples: make(map[*target][]sample)}
	for _, value := range []float64{0.9, 0.7, 0.85, 0.75} {
		tab.add(manyOfFew, value, "%g", value)
		tab.add(aloneOfTrip, 1+value/10, "%g", value)
	}
	tab.add(notifiedAfter, 25, "all")
	require.Equal(t, []RowDocument{
		{Name: aloneOfTrip.name, Value: 1.085, Values: []float64{1.07, 1.075, 1.085, 1.09}, Target: "≤ 1.1", Met: true, Figures: "0.85"},
		{Name: notifiedAfter.name, Value: 25, Values: []float64{25}, Unit: "ms", Target: "≤ 25 ms", Met: true, Figures: "all"},
		{Name: manyOfFew.name, Value: 0.75, Values: []float64{0.7, 0.75, 0.85, 0.9}, Target: "≥ 0.8", Met: false, Figures: "0.75"},
	}, tab.document())
}

// No row is listed twice, and an unknown part is refused.
func TestEveryRowIsShown(t *testing.T) {
	seen := make(map[string]bool)
	for _, row := range rows {
		require.False(t, seen[row.name], row.name)
		seen[row.name] = true
	}
	_, err := Table(t.Context(), TableConfig{Parts: []string{"throughput", "weather"}})
	require.ErrorContains(t, err, `no part "weather": it has throughput, settled`)
}

// The number of confirmation orders in FastPay's log is the number of certified payments.
func TestFastPaysLog(t *testing.T) {
	moment := time.Unix(0, 0)
	clock := func() time.Time {
		moment = moment.Add(2 * time.Second)
		return moment
	}
	perSecond, err := certifiedByFastPay(strings.NewReader(`
[2026-12-20T02:00:00Z WARN  client] Starting benchmark phase 1 (transfer orders)
[2026-12-20T02:00:00Z INFO  client] Broadcasting 5000 transfer orders
[2026-12-20T02:00:02Z WARN  client] Starting benchmark phase 2 (confirmation orders)
[2026-12-20T02:00:02Z INFO  client] Broadcasting 4990 confirmation orders
`), clock)
	require.NoError(t, err)
	require.EqualValues(t, 2495, perSecond)
	_, err = certifiedByFastPay(strings.NewReader("Broadcasting 5 confirmation orders\n"), clock)
	require.ErrorContains(t, err, "no certificates")
}

func TestFastPaysPrograms(t *testing.T) {
	dir := t.TempDir()
	release := filepath.Join(dir, "target", "release")
	require.NoError(t, os.MkdirAll(release, 0o700))
	install := func(dir, name string) string {
		path := filepath.Join(dir, name)
		if runtime.GOOS == "windows" {
			path += ".exe"
		}
		require.NoError(t, os.WriteFile(path, nil, 0o700))
		return path
	}

	server := install(release, "server")
	_, err := Table(t.Context(), TableConfig{FastPay: dir})
	require.ErrorContains(t, err, "server and client are not both in "+dir+" or in "+release)

	client := install(release, "client")
	found, err := findFastPay(dir)
	require.NoError(t, err)
	require.Equal(t, &fastPay{client, server}, found)

	want := &fastPay{install(dir, "client"), install(dir, "server")}
	t.Chdir(dir)
	found, err = findFastPay(".")
	require.NoError(t, err)
	require.Equal(t, want, found)
}
