package vitals

import (
	"fmt"
	"maps"
	"slices"

	"github.com/allegro-p2p/allegro/p2p/health"
)

// Verdict rates a vital as ok, warn or bad.
type Verdict string

const (
	verdictOK   Verdict = "ok"
	verdictWarn Verdict = "warn"
	verdictBad  Verdict = "bad"
)

// conditionsIn returns a peer's health conditions as verdicts, by name. Older peers report none.
func conditionsIn(now Families) map[string]Verdict {
	all := make(map[string]Verdict)
	for _, m := range now["allegro_health_condition"] {
		labels := labelsOf(m)
		name := labels["name"]
		if all[name] == "" {
			all[name] = verdictOK
		}
		if valueOf(m) > 0 {
			all[name] = map[string]Verdict{string(health.Degraded): verdictWarn, string(health.Down): verdictBad}[labels["severity"]]
		}
	}
	return all
}

// Failing returns the names of a peer's failing health conditions, most severe first.
func Failing(now Families) []string {
	var out []string
	all := conditionsIn(now)
	for _, v := range []Verdict{verdictBad, verdictWarn} {
		for _, name := range slices.Sorted(maps.Keys(all)) {
			if all[name] == v {
				out = append(out, name)
			}
		}
	}
	return out
}

// quantity selects one number of a reading.
type quantity string

const (
	ofValue  quantity = "value"
	ofRate   quantity = "rate"
	ofMedian quantity = "p50"
	ofTail   quantity = "tail" // p99, or p1 where low values are bad
)

// condition is a threshold on one number of a reading.
type condition struct {
	of    quantity
	below bool
	bound float64
}

func above(of quantity, bound float64) *condition {
	return &condition{of: of, bound: bound}
}

func below(of quantity, bound float64) *condition {
	return &condition{of: of, below: true, bound: bound}
}

// holds reports whether a reading crosses the threshold. An unknown number does not, unless it is a quantile above all
// buckets.
func (c *condition) holds(r *reading) bool {
	if c == nil {
		return false
	}
	v := r.quantity(c.of)
	switch {
	case v == nil:
		return !c.below && r.exceeds(c.of, c.bound)
	case c.below:
		return *v < c.bound
	default:
		return *v > c.bound
	}
}

// applies reports whether a reading has the number that the condition tests.
func (c *condition) applies(r *reading) bool {
	return c != nil && (r.quantity(c.of) != nil || r.highest != nil)
}

// judge returns a reading's verdict, or "" if the vital has no threshold or no observations.
func (v *vital) judge(r *reading) Verdict {
	switch {
	case v.bad.holds(r):
		return verdictBad
	case v.warn.holds(r):
		return verdictWarn
	case v.bad.applies(r) || v.warn.applies(r):
		return verdictOK
	}
	return ""
}

// threshold describes the vital's thresholds, or returns "" if it has none.
func (v *vital) threshold() string {
	text := ""
	for _, c := range []struct {
		verdict Verdict
		*condition
	}{{verdictWarn, v.warn}, {verdictBad, v.bad}} {
		if c.condition == nil {
			continue
		}
		if text != "" {
			text += ", "
		}
		text += fmt.Sprintf("%s %s", c.verdict, v.conditionText(c.condition))
	}
	return text
}

func (v *vital) conditionText(c *condition) string {
	op := ">"
	if c.below {
		op = "<"
	}
	bound := v.unit.text(&c.bound)
	switch c.of {
	case ofValue:
		return op + " " + bound
	case ofRate:
		return op + " " + bound + "/s"
	case ofMedian:
		return "p50 " + op + " " + bound
	default:
		return v.of.tail() + " " + op + " " + bound
	}
}
