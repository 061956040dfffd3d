//go:build e2e

package vitals

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/testnet"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"
	"github.com/stretchr/testify/require"
)

// Two consecutive scrapes of one peer.
var (
	//go:embed testdata/first.txt
	firstScrape string
	//go:embed testdata/second.txt
	secondScrape string
)

// parse decodes metrics in the text format.
func parse(t *testing.T, text string) Families {
	t.Helper()
	all, err := DecodeFamilies(expfmt.NewDecoder(strings.NewReader(text), expfmt.NewFormat(expfmt.TypeTextPlain)))
	require.NoError(t, err)
	return FamiliesOf(all)
}

// vitalIn finds a line by its name.
func vitalIn(t *testing.T, lines []Line, name string) Line {
	t.Helper()
	for _, l := range lines {
		if l.Name == name {
			return l
		}
	}
	t.Fatalf("there is no %s", name)
	return Line{}
}

// Every metric that a vital reads is registered by some role.
func TestVitalsReadSeriesThatExist(t *testing.T) {
	cfg := testnet.DefaultConfig()
	cfg.Dir, cfg.Version = t.TempDir(), "test"
	n, err := testnet.Start(t.Context(), cfg)
	require.NoError(t, err)
	defer func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	}()
	names := make(map[string]bool)
	for i := range All {
		v := &All[i]
		if names[v.name] {
			t.Errorf("two lines are called %s", v.name)
		}
		names[v.name] = true
		for _, name := range v.of.series() {
			exists := false
			for _, p := range n.Peers {
				// Registering fails if the name is taken, even if the metric has no series yet.
				probe := prometheus.NewGauge(prometheus.GaugeOpts{Name: name, Help: "Whether the name is taken."})
				if err := p.Registry.Register(probe); err != nil {
					exists = true
					break
				}
				p.Registry.Unregister(probe)
			}
			if !exists {
				t.Errorf("%s reads %s, which no role has", v.name, name)
			}
		}
		if s, ok := v.of.(share); ok {
			for _, p := range n.Peers {
				families, err := p.Registry.Gather()
				require.NoError(t, err)
				all, _ := FamiliesOf(families).histogram(s.of.name)
				if !slices.ContainsFunc(all.buckets, func(b bucket) bool { return b.upper == 0 }) {
					t.Errorf("%s reads %s, of which no bucket ends at 0", v.name, s.of.name)
				}
			}
		}
		for _, c := range []*condition{v.warn, v.bad} {
			if c != nil && (c.of == ofTail || c.of == ofMedian) != (v.of.tail() != "") {
				t.Errorf("the threshold of %s tests a number that it does not have", v.name)
			}
		}
	}
}

func TestVitals(t *testing.T) {
	once := Read(nil, parse(t, firstScrape), 0)
	twice := Read(parse(t, firstScrape), parse(t, secondScrape), 2*time.Second)
	text := func(v *float64) string { return unitCount.text(v) }
	for _, c := range []struct {
		lines   []Line
		name    string
		value   string
		rate    string
		verdict Verdict
	}{
		{once, "payments accepted", "10", "–", ""},
		{twice, "payments accepted", "30", "10", ""},
		{twice, "payments certified", "4", "2", ""}, // the peer restarted
		{once, "payments included", "–", "–", ""},
		{once, "QC latency", "100", "–", verdictOK},
		{twice, "QC latency", "120", "10", verdictWarn}, // above the highest bucket, which is 100ms
		{once, "gossip rejected", "3", "–", verdictWarn},
		{twice, "gossip rejected", "3", "0", verdictWarn},
		{once, "queues dropped", "0", "–", verdictOK},
		{twice, "queues dropped", "6", "3", verdictBad}, // the validator's drops plus gossip's
		{once, "gossip bytes", "400", "–", ""},
		{once, "fewest mesh peers", "0", "–", ""},
		{once, "quorum margin", "0", "–", verdictWarn}, // epoch 3 is not joined, so none of its weight is reachable
		{twice, "quorum margin", "–", "–", ""},
		{once, "chain head age", "31", "–", verdictBad},
		{twice, "chain head age", "2", "–", ""}, // a peer that reports no health conditions
		{once, "invalid batches of votes", "2", "–", verdictWarn},
		{twice, "invalid batches of votes", "3", "0.5", verdictBad},
		{once, "vote verification", "10", "–", verdictOK},
		{twice, "vote verification", "20", "5", verdictBad},
		{once, "copies per message", "3", "–", verdictOK},
		{twice, "copies per message", "0.5", "–", verdictOK},
		{once, "peers", "4", "–", verdictWarn},
	} {
		l := vitalIn(t, c.lines, c.name)
		got := Verdict("")
		if l.Verdict != nil {
			got = *l.Verdict
		}
		if text(l.Value) != c.value || text(l.Rate) != c.rate || got != c.verdict {
			t.Errorf("%s is %s, %s/s, %q, want %s, %s/s, %q", c.name, text(l.Value), text(l.Rate), got, c.value, c.rate, c.verdict)
		}
		if l.Present != (c.value != "–") {
			t.Errorf("%s: present is %v", c.name, l.Present)
		}
	}
	if l := vitalIn(t, once, "QC latency"); l.Over != overInterval || *l.P50 > .01 || *l.Tail < .09 || *l.Tail > .1 {
		t.Errorf("QC latency is %s and %s over %s", text(l.P50), text(l.Tail), l.Over)
	}
	// Without observations in the interval, the quantiles cover the time since startup.
	quiet := vitalIn(t, Read(parse(t, firstScrape), parse(t, firstScrape), time.Second), "QC latency")
	if quiet.Over != overLife || quiet.P50 == nil || text(quiet.Rate) != "0" {
		t.Errorf("QC latency without observations is %+v", quiet)
	}
}

// A peer's health conditions are reported unchanged, most severe first.
func TestConditionsAreThePeersOwn(t *testing.T) {
	if got := strings.Join(Failing(parse(t, firstScrape)), " "); got != "chain quorum" {
		t.Errorf("conditions are %q", got)
	}
	if got := vitalIn(t, Read(nil, parse(t, firstScrape), 0), "chain head age").Threshold; got != "condition chain" {
		t.Errorf("the chain is judged by %q", got)
	}
}

// The table has a row for each vital that the peer has, and names the others.
func TestVitalsInATable(t *testing.T) {
	var out strings.Builder
	all := Read(nil, parse(t, secondScrape), 0)
	require.NoError(t, printVitals(&out, all))
	lines := strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
	none := lines[len(lines)-1]
	if !strings.HasPrefix(none, "  no data: payments included, ") {
		t.Errorf("the last line is %q", none)
	}
	shown := 0
	for _, l := range all {
		named := slices.Contains(strings.Split(strings.TrimPrefix(none, "  no data: "), ", "), l.Name)
		if l.Present {
			shown++
		}
		if l.Present == named || l.Present != strings.Contains(out.String(), "\n  "+l.Name+" ") {
			t.Errorf("%s: present is %v, listed as absent %v, in\n%s", l.Name, l.Present, named, out.String())
		}
	}
	if want := 1 + shown + 1; len(lines) != want {
		t.Errorf("%d lines, want %d:\n%s", len(lines), want, out.String())
	}
}

// Only a negative lead is bad, because a QC forms at any time between two blocks.
func TestVitalsOfALead(t *testing.T) {
	lead := func(short, all int) Line {
		return vitalIn(t, Read(nil, parse(t, fmt.Sprintf(`# TYPE allegro_qc_lead_seconds histogram
allegro_qc_lead_seconds_bucket{le="-0.1"} %d
allegro_qc_lead_seconds_bucket{le="0"} %d
allegro_qc_lead_seconds_bucket{le="0.25"} %d
allegro_qc_lead_seconds_bucket{le="+Inf"} %d
allegro_qc_lead_seconds_sum 1
allegro_qc_lead_seconds_count %d
`, short, short, all, all, all)), 0), "QC lead to the next block")
	}
	for _, c := range []struct {
		short, all int
		want       Verdict
	}{{0, 100, verdictOK}, {10, 100, verdictWarn}, {60, 100, verdictBad}} {
		if l := lead(c.short, c.all); l.Verdict == nil || *l.Verdict != c.want {
			t.Errorf("%d of %d leads are negative: %+v, want %s", c.short, c.all, l.Verdict, c.want)
		}
	}
	if l := lead(0, 0); l.Verdict != nil || !l.Present {
		t.Errorf("no lead at all is %+v", l)
	}
}

// The share of QCs before the next block covers the last interval, or the time since startup if the interval had no QC.
// Without any QC there is no verdict.
func TestVitalsOfAShare(t *testing.T) {
	leads := func(late, all int) Families {
		return parse(t, fmt.Sprintf(`# TYPE allegro_qc_lead_seconds histogram
allegro_qc_lead_seconds_bucket{le="-0.1"} %d
allegro_qc_lead_seconds_bucket{le="0"} %d
allegro_qc_lead_seconds_bucket{le="1"} %d
allegro_qc_lead_seconds_bucket{le="+Inf"} %d
allegro_qc_lead_seconds_sum 1
allegro_qc_lead_seconds_count %d
`, late/2, late, all, all, all))
	}
	for _, c := range []struct {
		before, now Families
		value, over string
		verdict     Verdict
	}{
		{nil, leads(0, 0), "–", overLife, ""},
		{nil, leads(0, 7), "100%", overInterval, verdictOK},
		{leads(20, 100), leads(20, 300), "100%", overInterval, verdictOK},
		{leads(0, 100), leads(2, 150), "96%", overInterval, verdictWarn},
		{leads(0, 100), leads(20, 140), "50%", overInterval, verdictBad},
		{leads(50, 200), leads(50, 200), "75%", overLife, verdictBad},
		{leads(50, 200), leads(0, 100), "100%", overInterval, verdictOK}, // the peer restarted
	} {
		l := vitalIn(t, Read(c.before, c.now, time.Second), "QCs before the next block")
		got := Verdict("")
		if l.Verdict != nil {
			got = *l.Verdict
		}
		if l.Unit.text(l.Value) != c.value || l.Over != c.over || got != c.verdict || !l.Present {
			t.Errorf("share is %s over %s, %q, want %s over %s, %q", l.Unit.text(l.Value), l.Over, got, c.value, c.over, c.verdict)
		}
	}
	if l := vitalIn(t, Read(nil, Families{}, 0), "QCs before the next block"); l.Present {
		t.Errorf("a peer without leads has %+v", l)
	}
	for v, want := range map[float64]string{0: "0%", 0.996: "99.6%", 0.99996: "100%", 1: "100%"} {
		if got := unitRatio.text(&v); got != want {
			t.Errorf("%v is written %s, want %s", v, got, want)
		}
	}
}

func TestBytesText(t *testing.T) {
	for v, want := range map[float64]string{0: "0 B", 999: "999 B", 1000: "0.977 KiB", 1536: "1.5 KiB", 5 << 20: "5 MiB", 3e18: "2.73e+06 TiB"} {
		if got := unitBytes.text(&v); got != want {
			t.Errorf("%v bytes are written %s, want %s", v, got, want)
		}
	}
}
