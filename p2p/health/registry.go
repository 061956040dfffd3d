package health

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	log "github.com/ipfs/go-log/v2"
	"github.com/prometheus/client_golang/prometheus"
)

var logger = log.Logger("allegro/health")

// Severity is how serious a condition is.
type Severity string

const (
	OK       Severity = "ok"       // healthy
	Degraded Severity = "degraded" // payments still work, but an operator should investigate
	Down     Severity = "down"     // payments do not work here, or the peer cannot perform its role
)

// MaxStall is the time after which a write or a signature that is still in progress counts as a failure.
const MaxStall = 10 * time.Second

// Finding is the result of a health check.
type Finding struct {
	Severity Severity
	Text     string // the measurement
	Remedy   string // the recommended action; empty if the severity is OK
}

// String formats the finding as one sentence.
func (f Finding) String() string {
	if f.Remedy == "" {
		return f.Text
	}
	return f.Text + ": " + f.Remedy
}

// Good returns a healthy finding.
func Good(format string, args ...any) Finding {
	return Finding{Severity: OK, Text: fmt.Sprintf(format, args...)}
}

// Bad returns a finding that requires action.
func Bad(severity Severity, remedy, format string, args ...any) Finding {
	return Finding{Severity: severity, Text: fmt.Sprintf(format, args...), Remedy: remedy}
}

// Condition is the current state of a named health check.
type Condition struct {
	Name string // stable identifier: lower-case words with dashes
	Finding
	Since time.Time // when the severity last changed
}

const (
	// interval is how often Run checks the conditions.
	interval = 5 * time.Second
	// logDelay is how long a severity must last before it is logged, so that a flapping condition does not fill the
	// log.
	logDelay = 10 * time.Second
)

// Registry holds the conditions of one peer. It is safe for concurrent use.
type Registry struct {
	now func() time.Time

	mu      wake.Mutex // guards entries, and is held while checks run
	entries []*entry   // in order of registration
}

type entry struct {
	Condition
	check  func(Severity) Finding
	logged Severity // the last severity that was logged
}

// New returns a registry that also exports its conditions as a metric, unless registerer is nil.
func New(now func() time.Time, registerer prometheus.Registerer) *Registry {
	r := &Registry{now: now}
	if registerer != nil {
		registerer.MustRegister(metric{r})
	}
	return r
}

// Register adds a condition. check is called every few seconds and on demand, never concurrently. It must not block or
// call the registry. It receives its previous severity, so that it can apply hysteresis near a threshold.
func (r *Registry) Register(name string, check func(was Severity) Finding) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.entries = append(r.entries, &entry{Condition: Condition{Name: name, Finding: Finding{Severity: OK}, Since: r.now()}, check: check, logged: OK})
}

// Conditions runs all checks and returns all conditions, including the healthy ones.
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

// Standing returns the failing conditions, most severe first.
func Standing(all []Condition) []Condition {
	out := slices.DeleteFunc(slices.Clone(all), func(c Condition) bool { return c.Severity == OK })
	slices.SortStableFunc(out, func(a, b Condition) int { return rank(b.Severity) - rank(a.Severity) })
	return out
}

// Worst returns the highest severity among the conditions.
func Worst(all []Condition) Severity {
	worst := OK
	for _, c := range all {
		if rank(c.Severity) > rank(worst) {
			worst = c.Severity
		}
	}
	return worst
}

func rank(s Severity) int { return slices.Index([]Severity{OK, Degraded, Down}, s) }

// Run checks the conditions every few seconds and logs changes of severity, until ctx ends.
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

// log logs each condition whose severity has differed from the last logged one for logDelay.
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
			logger.Infow("a condition has ended", fields...)
		} else {
			logger.Warnw("a condition stands", append(fields, "remedy", w.Remedy)...)
		}
	}
}

// metric exports the conditions to Prometheus.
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
