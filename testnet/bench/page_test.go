//go:build e2e

package bench

import (
	"bytes"
	"encoding/xml"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The page contains all measurements and charts, and loads no other resources.
func TestPage(t *testing.T) {
	l := newLatencies([]time.Duration{3 * time.Millisecond, 5 * time.Millisecond, 40 * time.Millisecond}).document()
	run := RunDocument{
		Kind: kindQuiet, PerSecond: 6012.3, Ceiling: 7500, OfCeiling: 0.8, Paid: 60_123, QC: l, Told: l, After: l,
		Refusal: "<script>", Curve: []float64{100, 6000, 6100},
	}
	settled := run
	settled.Kind = kindSettled
	floor := (&Floor{Validators: 4, Steady: newLatencies([]time.Duration{time.Millisecond})}).document(64)
	doc := newDocument("dev")
	doc.Floor, doc.Runs = floor, []RunDocument{run, settled}
	doc.Rows = []RowDocument{{Name: "a row", Value: 0.81, Target: "≥ 0.8", Met: true}}
	var page bytes.Buffer
	require.NoError(t, doc.WritePage(&page))
	text := page.String()
	for _, want := range []string{"6,012 payments a second", "within 5 ms", "80 % of the 7,500", "of 60,123", "Every payment settles", "&lt;script&gt;", "a row", "0.81"} {
		require.Contains(t, text, want)
	}
	for _, never := range []string{"<script", "http://", "https://", "url(", "NaN", "ZgotmplZ"} {
		require.NotContains(t, text, never)
	}
	drawings := regexp.MustCompile(`(?s)<svg.*?</svg>`).FindAllString(text, -1)
	require.Greater(t, len(drawings), 4)
	for _, drawing := range drawings {
		d := xml.NewDecoder(strings.NewReader(drawing))
		var err error
		for err == nil {
			_, err = d.Token()
		}
		require.ErrorIs(t, err, io.EOF, drawing)
	}
}

func TestTicks(t *testing.T) {
	for v, want := range map[float64]float64{0.9: 1, 1: 1, 1.1: 2, 3: 5, 7: 10, 1500: 2000, 0.13: 0.2} {
		require.InDelta(t, want, niceStep(v), 1e-9)
	}
	chart := latencyChart([]series{{"", "qc", [][2]float64{{0, 2}, {0.5, 4}, {1, 80}}}})
	require.Equal(t, "2 ms", chart.Across[0].Text)
	require.Equal(t, "100 ms", chart.Across[len(chart.Across)-1].Text)
	require.Len(t, chart.Lines[0].Marks, 1)
	require.Empty(t, latencyChart(nil).Lines)
	require.Empty(t, throughputChart(nil, 0).Lines)
}
