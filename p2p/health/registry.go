package health

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	log "github.com/ipfs/go-log/v2"
	"github.com/prometheus/client_golang/prometheus"
)

var logger = log.Logger("allegro/health")

// Severity says how bad a condition is.
type Severity string

const (
	OK       Severity = "ok"       // it is as it should be
	Degraded Severity = "degraded" // payments go on, and somebody should look
	Down     Severity = "down"     // nobody can pay here, or the peer does not do its work
)

// Finding is what a look at a fact came to.
type Finding struct {
	Severity Severity
	Text     string // what was measured
	Remedy   string // what to do; empty if the severity is OK
}

// String is the finding as one sentence for people.
func (f Finding) String() string {
	if f.Remedy == "" {
		return f.Text
	}
	return f.Text + ": " + f.Remedy
}

// Good is a finding that all is as it should be.
func Good(format string, args ...any) Finding {
	return Finding{Severity: OK, Text: fmt.Sprintf(format, args...)}
}

// Bad is a finding that somebody has to act on.
func Bad(severity Severity, remedy, format string, args ...any) Finding {
	return Finding{Severity: severity, Text: fmt.Sprintf(format, args...), Remedy: remedy}
}

// Condition is how a part of the peer is.
type Condition struct {
	Name string // stable: lower-case words with dashes
	Finding
	Since time.Time // since when it has this severity
}

const (
	// interval is how often the conditions are looked at while nobody asks.
	interval = 5 * time.Second
	// settled is how long a severity lasts before it is logged, so that what changes all the
	// time does not fill the log.
	logDelay = 10 * time.Second
)

// Registry has the conditions of one peer. Safe for concurrent use.
type Registry struct {
	now func() time.Time

	mu      sync.Mutex // guards what follows, and is held while facts are judged
	entries []*entry   // in the order in which they were registered
}

// watched is a registered condition.
type entry struct {
	Condition
	check  func(Severity) Finding
	logged Severity // what the log has said last
}

// New returns a registry that shows its conditions as a metric too; registerer may be nil.
func New(now func() time.Time, registerer prometheus.Registerer) *Registry {
	r := &Registry{now: now}
	if registerer != nil {
		registerer.MustRegister(metric{r})
	}
	return r
}

// Register adds a condition. judge is called every few seconds and whenever somebody asks, one
// call at a time. It must not block, nor call the registry. It is given the severity that it
// found the last time: what is near a threshold stays on its side of it.
func (r *Registry) Register(name string, check func(was Severity) Finding) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.entries = append(r.entries, &entry{Condition: Condition{Name: name, Finding: Finding{Severity: OK}, Since: r.now()}, check: check, logged: OK})
}

// Conditions judges all conditions and returns them, those that are as they should be too.
func (r *Registry) Conditions() []Condition {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.now()
	out := make([]Condition, len(r.entries))
	for i, w := range r.entries {
		was := w.Severity
		if w.Finding = w.check(was); w.Severity != was {
			w.Since = now
		}
		out[i] = w.Condition
	}
	return out
}

// Standing returns those of the conditions that somebody has to act on, the worst first.
func Standing(all []Condition) []Condition {
	out := slices.DeleteFunc(slices.Clone(all), func(c Condition) bool { return c.Severity == OK })
	slices.SortStableFunc(out, func(a, b Condition) int { return rank(b.Severity) - rank(a.Severity) })
	return out
}

// Worst is the worst severity of conditions.
func Worst(all []Condition) Severity {
	worst := OK
	for _, c := range all {
		if rank(c.Severity) > rank(worst) {
			worst = c.Severity
		}
	}
	return worst
}

// rank is higher for what is worse.
func rank(s Severity) int { return slices.Index([]Severity{OK, Degraded, Down}, s) }

// Run judges the conditions every few seconds and logs which begin and end, until ctx ends.
func (r *Registry) Run(ctx context.Context) error {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
			r.Conditions()
			r.log()
		}
	}
}

// log writes a line for each condition whose severity is another one than the log has said.
func (r *Registry) log() {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.now()
	for _, w := range r.entries {
		if w.Severity == w.logged || now.Sub(w.Since) < logDelay {
			continue
		}
		fields := []any{"condition", w.Name, "severity", w.Severity, "since", w.Since, "text", w.Text}
		if w.logged = w.Severity; w.Severity == OK {
			logger.Infow("health check recovered", fields...)
		} else {
			logger.Warnw("health check failing", append(fields, "remedy", w.Remedy)...)
		}
	}
}

// metric tells Prometheus which conditions stand.
type metric struct{ registry *Registry }

var description = prometheus.NewDesc("allegro_health_condition", "1 while the health condition is failing with this severity, otherwise 0. Use it for alerts.", []string{"name", "severity"}, nil)

// Describe implements [prometheus.Collector].
func (m metric) Describe(out chan<- *prometheus.Desc) { out <- description }

// Collect implements [prometheus.Collector].
func (m metric) Collect(out chan<- prometheus.Metric) {
	for _, c := range m.registry.Conditions() {
		for _, s := range []Severity{Degraded, Down} {
			value := 0.0
			if c.Severity == s {
				value = 1
			}
			out <- prometheus.MustNewConstMetric(description, prometheus.GaugeValue, value, c.Name, string(s))
		}
	}
}
