package vitals

import (
	"fmt"
	"maps"
	"slices"

	"github.com/allegro-p2p/allegro/p2p/health"
)

// Verdict judges a vital.
type Verdict string

const (
	verdictOK   Verdict = "ok"
	verdictWarn Verdict = "warn"
	verdictBad  Verdict = "bad"
)

// conditionsIn are a peer's own conditions as verdicts, by name. A peer of an older version tells
// none.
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

// Failing says which of a peer's conditions stand, the worst first; empty if none does.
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

// quantity is which number of a reading is judged.
type quantity string

const (
	ofValue  quantity = "value"
	ofRate   quantity = "rate"
	ofMedian quantity = "p50"
	ofTail   quantity = "tail" // p99, or p1 where little is bad
)

// condition holds for a reading one of whose numbers is beyond a bound.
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

// holds reports whether a reading meets the condition. A number that is not known meets
// none, but for a quantile that is known to be above all buckets.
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

// canTell reports whether a reading has the number that the condition is about.
func (c *condition) applies(r *reading) bool {
	return c != nil && (r.quantity(c.of) != nil || r.highest != nil)
}

// judge returns a reading's verdict; empty if the vital has no threshold, or nothing has
// been observed.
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

// threshold says when a vital is not ok; empty if it always is.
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

// conditionText writes a condition for people.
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
