package health

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"
)

// A check's result is visible immediately, with the time at which its severity changed.
func TestConditionsAreThoseOfTheirOwners(t *testing.T) {
	now := time.Unix(1_900_000_000, 0)
	metrics := prometheus.NewRegistry()
	r := New(func() time.Time { return now }, metrics)
	answer := Good("all is well")
	r.Register("chain", func(Severity) Finding { return answer })
	r.Register("store", func(Severity) Finding { return Bad(Degraded, "look", "slow") })
	require.Equal(t, OK, r.Conditions()[0].Severity)

	answer = Bad(Down, "fix it", "it broke")
	broken := now.Add(time.Minute)
	now = broken
	want := []Condition{{"chain", answer, broken}, {"store", Bad(Degraded, "look", "slow"), time.Unix(1_900_000_000, 0)}}
	require.Equal(t, want, Standing(r.Conditions()))
	now = now.Add(time.Minute)
	require.Equal(t, want, Standing(r.Conditions()), "Since does not change")
	require.Equal(t, Down, Worst(r.Conditions()))
	require.Equal(t, "it broke: fix it", want[0].String())
	require.NoError(t, testutil.GatherAndCompare(metrics, strings.NewReader(`# HELP allegro_health_condition 1 while the health condition is failing with this severity, otherwise 0. Use it for alerts.
# TYPE allegro_health_condition gauge
allegro_health_condition{name="chain",severity="degraded"} 0
allegro_health_condition{name="chain",severity="down"} 1
allegro_health_condition{name="store",severity="degraded"} 1
allegro_health_condition{name="store",severity="down"} 0
`)))

	answer = Good("again")
	require.Equal(t, Degraded, Worst(r.Conditions()))
	require.Equal(t, "again", r.Conditions()[0].String())
}

// The log has one line when a condition starts failing and one when it recovers. Flapping is not logged.
func TestConditionsAreLogged(t *testing.T) {
	core, lines := observer.New(zapcore.DebugLevel)
	defer func(was *zap.SugaredLogger) { logger.SugaredLogger = *was }(new(logger.SugaredLogger))
	logger.SugaredLogger = *zap.New(core).Sugar()
	synctest.Test(t, func(t *testing.T) {
		r := New(time.Now, nil)
		began := time.Now()
		bad := func(at time.Duration) bool { // fails every second check, and later for a whole minute
			return at < time.Minute && at%(10*time.Second) < 5*time.Second || at > 2*time.Minute && at < 3*time.Minute
		}
		r.Register("gossip", func(Severity) Finding {
			if bad(time.Since(began)) {
				return Bad(Degraded, "look", "silence")
			}
			return Good("heard")
		})
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
		defer cancel()
		require.ErrorIs(t, r.Run(ctx), context.DeadlineExceeded)
	})
	var logged []string
	for _, line := range lines.All() {
		logged = append(logged, line.Message+" "+line.ContextMap()["condition"].(string))
	}
	require.Equal(t, []string{"a condition stands gossip", "a condition has ended gossip"}, logged)
}
