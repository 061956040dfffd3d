//go:build e2e

package bench

import (
	"errors"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/stretchr/testify/require"
)

// Throughput counts the payments certified in the measured period, and latency those started in it.
func TestResult(t *testing.T) {
	const s = time.Second
	r := &run{load: Load{For: 2 * s}, ramp: s, refused: 2, refusal: errors.New("no money"), records: []record{
		{id: fastpay.ID{1}, begun: 0, certified: s / 2},                         // before
		{id: fastpay.ID{2}, begun: s / 2, certified: 3 * s / 2, notified: true}, // begun before
		{id: fastpay.ID{3}, begun: s, certified: 2 * s},                         // within
		{id: fastpay.ID{4}, begun: s, certified: 3*s - 1, dependent: true},      // within
		{id: fastpay.ID{5}, begun: 2 * s, certified: 9 * s / 2},                 // certified after it
		{id: fastpay.ID{6}, begun: 2 * s},                                       // never
	}}
	out := r.result(3*s, Usage{CPU: 1}, map[fastpay.ID]time.Duration{{3}: 3 * s, {4}: 2 * s})
	require.Equal(t, 3, out.Certified)
	require.InDelta(t, 1.5, out.PerSecond(), 1e-9)
	require.Equal(t, 1, out.Completed, "payment 2 is never delivered, and payment 3 too late")
	require.Equal(t, 1, out.Unnotified)
	require.Equal(t, 1, out.drained)
	require.Equal(t, 3, out.Begun)
	require.Equal(t, 1, out.Lost)
	require.Equal(t, 2, out.Refused)
	require.Equal(t, Latencies{s, 5 * s / 2}, out.QC)
	require.Equal(t, Latencies{2*s - 1}, out.Standing)
	require.Equal(t, Latencies{s, 2 * s}, out.Told)
	require.Equal(t, Latencies{0, s}, out.After, "a notification before the payer's QC counts as 0")
	require.Len(t, out.Curve, 30)
	require.Equal(t, 1, out.Curve[20])
}

func TestLateSettlementLowersTheRate(t *testing.T) {
	for name, tc := range map[string]struct {
		late    time.Duration
		drained int
		want    float64
	}{
		"the next blocks":         {settleGrace, 50, 100},
		"a backlog":               {settleGrace + 10*time.Second, 0, 50},
		"many payments in flight": {settleGrace + 10*time.Second, 1000, 100},
		"both":                    {settleGrace + 20*time.Second, 500, 50},
	} {
		m := measured{Result: &Result{For: 10 * time.Second, Completed: 1000, Late: tc.late, drained: tc.drained}}
		require.InDelta(t, tc.want, m.perSecond(), 1e-9, name)
	}
}

func TestUnmeasurableConfigurationsAreRefused(t *testing.T) {
	for want, change := range map[string]func(*Config){
		"0 validators":         func(c *Config) { c.Validators = 0 },
		"0 clients":            func(c *Config) { c.Clients = 0 },
		"to leave a quorum":    func(c *Config) { c.Down = 2 },
		"-1 of 4 validators":   func(c *Config) { c.Down = -1 },
		"stopped validators":   func(c *Config) { c.Down, c.Program = 1, "allegro" },
		"4 payees per account": func(c *Config) { c.Payees = 4 },
		"a multiple of":        func(c *Config) { c.Accounts = 6 },
		"must be at least 2":   func(c *Config) { c.Clients, c.Accounts = 1, 1 },
		"must not be negative": func(c *Config) { c.RoundTrip = -1 },
	} {
		cfg := DefaultConfig()
		require.NoError(t, cfg.Validate())
		change(&cfg)
		require.ErrorContains(t, cfg.Validate(), want)
	}
	for want, load := range map[string]Load{
		"a run of 0s":      {Rate: 1},
		"-1 payments":      {Rate: 1, For: 1, Most: -1},
		"positive rate":    {For: 1},
		"a chain depth of": {For: 1, Rate: 1, Depth: 32},
		"9 of 8 accounts":  {For: 1, Rate: 1, Payers: 9},
		"at least 5":       {For: 1, Rate: 1, Payers: 4, Depth: 4},
	} {
		require.ErrorContains(t, load.Validate(8), want)
	}
}
