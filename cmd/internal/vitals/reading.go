package vitals

import (
	"time"

	dto "github.com/prometheus/client_model/go"
)

// The periods that quantiles and ratios can cover.
const (
	overInterval = "interval" // between the two scrapes
	overLife     = "life"     // since startup, because nothing happened in the interval
)

// reading is the result of evaluating a vital. Values that are unknown or do not apply are nil.
type reading struct {
	Value *float64 `json:"value"`      // a total since startup, a level, or a distribution's count
	Rate  *float64 `json:"per_second"` // growth of a total
	P50   *float64 `json:"p50"`
	Tail  *float64 `json:"tail"` // see Line.TailQuantile
	Over  string   `json:"over,omitempty"`

	highest *float64 // upper bound of the highest bucket, which a nil quantile exceeds
}

// quantity returns one of the reading's numbers.
func (r *reading) quantity(of quantity) *float64 {
	switch of {
	case ofValue:
		return r.Value
	case ofRate:
		return r.Rate
	case ofMedian:
		return r.P50
	default:
		return r.Tail
	}
}

// exceeds reports whether a nil quantile is known to exceed bound, because it is above the highest bucket.
func (r *reading) exceeds(of quantity, bound float64) bool {
	return (of == ofMedian || of == ofTail) && r.highest != nil && *r.highest >= bound
}

// Line is a vital with its reading and verdict.
type Line struct {
	Name         string   `json:"name"`
	Series       []string `json:"series"` // the metrics that it is computed from
	Unit         Unit     `json:"unit"`
	Present      bool     `json:"present"` // the peer has the series
	TailQuantile string   `json:"tail_quantile,omitempty"`
	reading
	Verdict   *Verdict `json:"verdict"` // null without a threshold or data
	Threshold string   `json:"threshold,omitempty"`
}

// Read evaluates all vitals from two scrapes of a peer.
func Read(before, now Families, elapsed time.Duration) []Line {
	lines, health := []Line{}, conditionsIn(now)
	for i := range All {
		v := &All[i]
		line := Line{Name: v.name, Series: v.of.series(), Unit: v.unit, TailQuantile: v.of.tail(), Threshold: v.threshold()}
		if r := v.of.read(before, now, elapsed); r != nil {
			line.Present, line.reading = true, *r
			if verdict := v.judge(r); verdict != "" {
				line.Verdict = &verdict
			}
			if reported, known := health[healthConditions[v.name]]; known {
				line.Verdict, line.Threshold = &reported, "condition "+healthConditions[v.name]
			}
		}
		lines = append(lines, line)
	}
	return lines
}

// FamiliesOf indexes metric families by name.
func FamiliesOf(families []*dto.MetricFamily) Families {
	f := make(Families, len(families))
	for _, family := range families {
		f[family.GetName()] = family.GetMetric()
	}
	return f
}
