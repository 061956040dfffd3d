package vitals

import (
	"slices"
	"time"

	dto "github.com/prometheus/client_model/go"
)

// expression computes a vital from two scrapes of a peer.
type expression interface {
	// series returns the names of the metrics that it reads.
	series() []string
	// read returns nil if the peer does not have those metrics.
	read(before, now Families, elapsed time.Duration) *reading
	// tail returns the name of the quantile at the bad end of a distribution, or "" for other expressions.
	tail() string
}

// labels maps label names to values.
type labels map[string]string

// counter is a sum of counters. It yields the total since startup and the rate.
type counter struct {
	names  []string
	labels labels
}

// total returns the sum of all series of the named counters.
func total(names ...string) counter { return counter{names: names} }

// of restricts the sum to series with a label value.
func (c counter) of(label, value string) counter {
	c.labels = labels{label: value}
	return c
}

func (c counter) series() []string { return c.names }

func (c counter) tail() string { return "" }

func (c counter) read(before, now Families, elapsed time.Duration) *reading {
	v, ok := c.sum(now)
	if !ok {
		return nil
	}
	return &reading{Value: &v, Rate: perSecond(c.increase(before, v), elapsed)}
}

// sum returns the value in one scrape; ok is false if the peer has none of the series.
func (c counter) sum(at Families) (sum float64, ok bool) {
	for _, name := range c.names {
		if v, has := at.sum(name, c.labels); has {
			sum, ok = sum+v, true
		}
	}
	return sum, ok
}

// increase returns the growth from the earlier scrape to v. A lower value means that the peer has restarted.
func (c counter) increase(before Families, v float64) float64 {
	if old, ok := c.sum(before); ok && old <= v {
		return v - old
	}
	return v
}

// perSecond returns a rate, or nil if no time has elapsed.
func perSecond(n float64, elapsed time.Duration) *float64 {
	if elapsed <= 0 {
		return nil
	}
	return number(n / elapsed.Seconds())
}

// gauge is the sum of a gauge's series.
type gauge struct{ name string }

func (g gauge) series() []string { return []string{g.name} }

func (g gauge) tail() string { return "" }

func (g gauge) read(_, now Families, _ time.Duration) *reading {
	v, ok := now.sum(g.name, nil)
	if !ok {
		return nil
	}
	return &reading{Value: &v}
}

// least is the lowest of a gauge's series.
type least struct{ of string }

func (l least) series() []string { return []string{l.of} }

func (l least) tail() string { return "" }

func (l least) read(_, now Families, _ time.Duration) *reading {
	all := now[l.of]
	if len(all) == 0 {
		return nil
	}
	lowest := valueOf(all[0])
	for _, s := range all[1:] {
		lowest = min(lowest, valueOf(s))
	}
	return &reading{Value: &lowest}
}

// ratio is the increase of one counter divided by that of another. If the second did not increase, it is the ratio of
// their totals.
type ratio struct{ of, over counter }

func (r ratio) series() []string { return slices.Concat(r.of.names, r.over.names) }

func (r ratio) tail() string { return "" }

func (r ratio) read(before, now Families, _ time.Duration) *reading {
	of, ok := r.of.sum(now)
	over, also := r.over.sum(now)
	if !ok || !also {
		return nil
	}
	if recent := r.over.increase(before, over); recent > 0 {
		return &reading{Value: number(r.of.increase(before, of) / recent), Over: overInterval}
	}
	return &reading{Value: number(of / over), Over: overLife}
}

// margin is the smallest difference between two gauges' series with the same labels.
type margin struct{ of, over string }

func (m margin) series() []string { return []string{m.of, m.over} }

func (m margin) tail() string { return "" }

func (m margin) read(_, now Families, _ time.Duration) *reading {
	var least *float64
	for _, s := range now[m.of] {
		for _, other := range now[m.over] {
			if labelsOf(s).equal(labelsOf(other)) {
				if d := valueOf(s) - valueOf(other); least == nil || d < *least {
					least = &d
				}
			}
		}
	}
	if least == nil {
		return nil
	}
	return &reading{Value: least}
}

// histogram is the distribution of a metric's observations between the scrapes, or since startup if there were none.
type histogram struct {
	name string
	low  bool // low values are bad, instead of high ones
}

func (h histogram) series() []string { return []string{h.name} }

func (h histogram) tail() string {
	if h.low {
		return "p1"
	}
	return "p99"
}

func (h histogram) read(before, now Families, elapsed time.Duration) *reading {
	all, recent, ok := h.observations(before, now)
	if !ok {
		return nil
	}
	r := &reading{Value: number(all.count), Rate: perSecond(recent.count, elapsed)}
	recent, r.Over = recent.or(all)
	q := 0.99
	if h.low {
		q = 0.01
	}
	r.P50, r.Tail = quantile(0.5, recent.buckets, recent.count), quantile(q, recent.buckets, recent.count)
	if n := len(recent.buckets); n > 0 && recent.count > 0 {
		r.highest = number(recent.buckets[n-1].upper)
	}
	return r
}

// observations returns the observations since startup and between the scrapes; ok is false if the peer lacks the
// histogram.
func (h histogram) observations(before, now Families) (all, recent histogramSum, ok bool) {
	if all, ok = now.histogram(h.name); !ok {
		return all, all, false
	}
	if old, ok := before.histogram(h.name); ok && old.count <= all.count {
		return all, all.minus(old), true
	}
	return all, all, true
}

// share is the fraction of a histogram's observations that are above 0, over the same period as for [histogram]. The
// histogram must have a bucket that ends at 0.
type share struct{ of histogram }

func (s share) series() []string { return s.of.series() }

func (s share) tail() string { return "" }

func (s share) read(before, now Families, _ time.Duration) *reading {
	all, recent, ok := s.of.observations(before, now)
	if !ok {
		return nil
	}
	r := &reading{}
	recent, r.Over = recent.or(all)
	for _, b := range recent.buckets {
		if b.upper == 0 && recent.count > 0 {
			r.Value = number(1 - b.cumulative/recent.count)
		}
	}
	return r
}

// Families holds the series of one scrape, by metric name.
type Families map[string][]*dto.Metric

// sum adds up the series that have the given labels; ok is false if there are none.
func (f Families) sum(name string, want labels) (sum float64, ok bool) {
	for _, m := range f[name] {
		if labelsOf(m).have(want) {
			sum, ok = sum+valueOf(m), true
		}
	}
	return sum, ok
}

// histogramSum is the sum of histograms with the same buckets.
type histogramSum struct {
	buckets []bucket // finite, ascending
	count   float64
}

// histogram adds up all series of a histogram.
func (f Families) histogram(name string) (sum histogramSum, ok bool) {
	for _, m := range f[name] {
		if m.Histogram == nil {
			continue
		}
		one := histogramSum{finiteBuckets(m.Histogram), countOf(m.Histogram)}
		if !ok {
			sum, ok = one, true
			continue
		}
		sum.count += one.count
		for i := range min(len(sum.buckets), len(one.buckets)) {
			sum.buckets[i].cumulative += one.buckets[i].cumulative
		}
	}
	return sum, ok
}

// minus returns the observations made since an earlier scrape.
func (c histogramSum) minus(old histogramSum) histogramSum {
	out := histogramSum{slices.Clone(c.buckets), c.count - old.count}
	for i := range min(len(out.buckets), len(old.buckets)) {
		out.buckets[i].cumulative -= old.buckets[i].cumulative
	}
	return out
}

// or returns c, or all if c is empty, and the name of the period that the result covers.
func (c histogramSum) or(all histogramSum) (histogramSum, string) {
	if c.count == 0 {
		return all, overLife
	}
	return c, overInterval
}

// valueOf returns the value of a counter, gauge or untyped series.
func valueOf(m *dto.Metric) float64 {
	switch {
	case m.Counter != nil:
		return m.Counter.GetValue()
	case m.Gauge != nil:
		return m.Gauge.GetValue()
	default:
		return m.Untyped.GetValue()
	}
}

func labelsOf(m *dto.Metric) labels {
	l := make(labels, len(m.GetLabel()))
	for _, pair := range m.GetLabel() {
		l[pair.GetName()] = pair.GetValue()
	}
	return l
}

func (l labels) have(want labels) bool {
	for name, value := range want {
		if l[name] != value {
			return false
		}
	}
	return true
}

func (l labels) equal(other labels) bool { return len(l) == len(other) && l.have(other) }
