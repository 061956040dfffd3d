// Package metric declares Prometheus metrics in one line each.
package metric

import "github.com/prometheus/client_golang/prometheus"

// Set collects the metrics that its methods create, so that they can be registered together.
type Set []prometheus.Collector

// Counter adds a counter with the given label names.
func (s *Set) Counter(name, help string, labels ...string) *prometheus.CounterVec {
	c := prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
	*s = append(*s, c)
	return c
}

// Gauge adds a gauge with the given label names.
func (s *Set) Gauge(name, help string, labels ...string) *prometheus.GaugeVec {
	g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, labels)
	*s = append(*s, g)
	return g
}

// Histogram adds a histogram that has both the given classic buckets and native buckets.
func (s *Set) Histogram(name, help string, buckets []float64, labels ...string) *prometheus.HistogramVec {
	h := prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help, Buckets: buckets, NativeHistogramBucketFactor: 1.1}, labels)
	*s = append(*s, h)
	return h
}

// MustRegister registers the metrics unless reg is nil. It panics on a duplicate.
func (s *Set) MustRegister(reg prometheus.Registerer) {
	if reg != nil {
		reg.MustRegister(*s...)
	}
}
