package vitals

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/internal/format"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
)

// Series is one labelled metric. A histogram or summary has a Distribution, the
// others have a Value.
type Series struct {
	Name         string            `json:"name"`
	Type         string            `json:"type"` // counter, gauge, histogram, summary or untyped
	Labels       map[string]string `json:"labels"`
	Value        *float64          `json:"value,omitempty"` // nil if it is not finite
	Distribution *distribution     `json:"distribution,omitempty"`
}

// distribution summarizes observations. Values that cannot be computed are nil.
type distribution struct {
	Count float64  `json:"count"`
	Sum   *float64 `json:"sum"`
	Mean  *float64 `json:"mean"`
	P50   *float64 `json:"p50"` // nil also if it lies above the highest bucket
	P99   *float64 `json:"p99"` // nil also if it lies above the highest bucket
	// Highest is the upper bound of a histogram's highest finite bucket, which a nil quantile exceeds.
	Highest *float64 `json:"highest_bucket,omitempty"`
}

// DecodeFamilies reads all metric families from a decoder.
func DecodeFamilies(d expfmt.Decoder) (all []*dto.MetricFamily, err error) {
	for {
		family := new(dto.MetricFamily)
		if err := d.Decode(family); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return nil, err
		}
		all = append(all, family)
	}
}

// SeriesIn returns all series, sorted by name and then labels.
func SeriesIn(families []*dto.MetricFamily) []Series {
	var all []Series
	for _, family := range families {
		for _, m := range family.GetMetric() {
			all = append(all, seriesOf(family, m))
		}
	}
	slices.SortFunc(all, func(a, b Series) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.LabelText(), b.LabelText()))
	})
	return all
}

// seriesOf converts one metric of a family.
func seriesOf(family *dto.MetricFamily, m *dto.Metric) Series {
	s := Series{Name: family.GetName(), Type: strings.ToLower(family.GetType().String()), Labels: make(map[string]string)}
	for _, l := range m.GetLabel() {
		s.Labels[l.GetName()] = l.GetValue()
	}
	switch {
	case m.Counter != nil:
		s.Value = number(m.Counter.GetValue())
	case m.Gauge != nil:
		s.Value = number(m.Gauge.GetValue())
	case m.Histogram != nil:
		s.Distribution = histogramOf(m.Histogram)
	case m.Summary != nil:
		s.Distribution = summaryOf(m.Summary)
	default:
		s.Value = number(m.GetUntyped().GetValue())
	}
	return s
}

// summaryOf converts a summary, using the quantiles that it reports.
func summaryOf(m *dto.Summary) *distribution {
	d := newDistribution(float64(m.GetSampleCount()), m.GetSampleSum())
	for _, q := range m.GetQuantile() {
		switch q.GetQuantile() {
		case 0.5:
			d.P50 = number(q.GetValue())
		case 0.99:
			d.P99 = number(q.GetValue())
		}
	}
	return d
}

func newDistribution(count, sum float64) *distribution {
	return &distribution{Count: count, Sum: number(sum), Mean: number(sum / count)}
}

// number returns a pointer to v, or nil if v is infinite or NaN, which JSON cannot represent.
func number(v float64) *float64 {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return nil
	}
	return &v
}

// LabelText formats the sorted labels as Prometheus does, or returns "" if there are none.
func (s Series) LabelText() string {
	if len(s.Labels) == 0 {
		return ""
	}
	var pairs []string
	for name, value := range s.Labels {
		pairs = append(pairs, format.Printable(name)+"="+strconv.Quote(value))
	}
	slices.Sort(pairs)
	return "{" + strings.Join(pairs, ",") + "}"
}

func (s Series) valueText() string {
	d := s.Distribution
	if d == nil {
		return s.quantityText(s.Value)
	}
	if d.Count == 0 {
		return "count 0"
	}
	return fmt.Sprintf("count %s  mean %s  p50 %s  p99 %s",
		format.Number(d.Count), s.quantityText(d.Mean), s.quantileText(d.P50, d.Highest), s.quantileText(d.P99, d.Highest))
}

// quantileText formats a quantile, or the highest bucket bound if the quantile exceeds it.
func (s Series) quantileText(v, highest *float64) string {
	if v == nil && highest != nil {
		return ">" + s.quantityText(highest)
	}
	return s.quantityText(v)
}

// quantityText formats a value in the unit that the metric's name ends in.
func (s Series) quantityText(v *float64) string {
	if strings.HasSuffix(s.Name, "_seconds") {
		return unitSeconds.text(v)
	}
	return unitCount.text(v)
}

// text formats a value in this unit, or returns "–" for nil.
func (u Unit) text(v *float64) string {
	const day = 86_400 // larger values are timestamps or ages, which read better as plain seconds
	switch {
	case v == nil:
		return "–"
	case u == unitBytes:
		return bytesText(*v)
	case u == unitRatio:
		return format.Number(*v*100) + "%"
	case u != unitSeconds || math.Abs(*v) > day:
		return format.Number(*v)
	}
	d := time.Duration(*v * float64(time.Second))
	for unit := time.Second; unit >= time.Microsecond; unit /= 1000 {
		if d.Abs() >= unit {
			return d.Round(unit / 100).String()
		}
	}
	return d.String()
}

// bytesText formats a number of bytes with three significant digits.
func bytesText(v float64) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB"}
	for v >= 999.5 && len(units) > 1 {
		v, units = v/1024, units[1:]
	}
	return strconv.FormatFloat(v, 'g', 3, 64) + " " + units[0]
}
