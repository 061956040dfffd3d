package health_test

import (
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/p2p/health"
)

func TestUnsettled(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		age, left, stalled time.Duration
		want               health.Severity
	}{
		"on its way":                      {14 * s, time.Hour, 14 * s, health.OK},
		"late":                            {15 * s, time.Hour, 15 * s, health.Degraded},
		"nothing settles":                 {30 * s, time.Hour, 30 * s, health.Down},
		"a backlog drains":                {5 * time.Minute, 55 * time.Minute, s, health.Degraded},
		"a quarter of its time is gone":   {15 * time.Minute, 45 * time.Minute, s, health.Down},
		"short-lived and on its way":      {4 * s, 6 * s, 4 * s, health.OK},
		"short-lived and about to expire": {5 * s, 5 * s, 5 * s, health.Down},
		"past its deadline":               {time.Minute, -s, s, health.Down},
	} {
		got := health.Unsettled(health.Backlog{Payments: 1, Oldest: "0x1d", Age: c.age, Left: c.left, Stalled: c.stalled}, s)
		if got.Severity != c.want {
			t.Errorf("%s: %s (%s), want %s", name, got.Severity, got, c.want)
		}
	}
	if got := health.Unsettled(health.Backlog{}, s); got.Severity != health.OK {
		t.Errorf("no backlog: %s", got)
	}
}
