package vitals

import (
	"cmp"
	"slices"

	dto "github.com/prometheus/client_model/go"
)

// bucket counts the observations that are at most upper.
type bucket struct {
	upper      float64
	cumulative float64
}

// finiteBuckets returns a classic histogram's buckets in ascending order, without the +Inf bucket.
func finiteBuckets(m *dto.Histogram) []bucket {
	var finite []bucket
	for _, b := range m.GetBucket() {
		if upper := b.GetUpperBound(); number(upper) != nil {
			finite = append(finite, bucket{upper, max(float64(b.GetCumulativeCount()), b.GetCumulativeCountFloat())})
		}
	}
	slices.SortFunc(finite, func(a, b bucket) int { return cmp.Compare(a.upper, b.upper) })
	return finite
}

// countOf returns a histogram's number of observations.
func countOf(m *dto.Histogram) float64 {
	return max(float64(m.GetSampleCount()), m.GetSampleCountFloat())
}

// histogramOf summarizes a classic histogram.
func histogramOf(m *dto.Histogram) *distribution {
	finite := finiteBuckets(m)
	d := newDistribution(countOf(m), m.GetSampleSum())
	if len(finite) > 0 {
		d.Highest = number(finite[len(finite)-1].upper)
	}
	d.P50, d.P99 = quantile(0.5, finite, d.Count), quantile(0.99, finite, d.Count)
	return d
}

// quantile estimates the q-quantile of count observations from ascending finite buckets. Like Prometheus's
// histogram_quantile, it interpolates linearly within a bucket. The first bucket starts at 0; if its upper bound is not
// positive, that bound is the result. quantile returns nil if there are no observations or the quantile is above the
// highest bucket.
func quantile(q float64, finite []bucket, count float64) *float64 {
	if !(count > 0) {
		return nil
	}
	rank := q * count
	i := slices.IndexFunc(finite, func(b bucket) bool { return b.cumulative >= rank })
	if i < 0 {
		return nil
	}
	var below bucket
	if i > 0 {
		below = finite[i-1]
	} else if finite[0].upper <= 0 {
		return number(finite[0].upper)
	}
	share := (rank - below.cumulative) / (finite[i].cumulative - below.cumulative)
	return number(below.upper + (finite[i].upper-below.upper)*share)
}
