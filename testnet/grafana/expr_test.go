//go:build e2e

package grafana_test

import (
	"context"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/VictoriaMetrics/metricsql"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/testnet/grafana"
)

// labels is a set of label names.
type labels map[string]bool

func setOf(names ...string) labels {
	s := make(labels)
	for _, n := range names {
		s[n] = true
	}
	return s
}

// metrics maps metric names to their labels, excluding le.
type metrics map[string]labels

// targetLabels are the labels that Prometheus adds to every series.
var targetLabels = []string{"instance", "job"}

// described parses the text form of a metric's descriptor, the only way to find a metric that has no sample yet.
var described = regexp.MustCompile(`^Desc\{fqName: "(\w+)", .*, variableLabels: \{([^}]*)\}\}$`)

// registered returns the metrics that peers of all roles register.
func registered(t *testing.T) metrics {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cfg := testnet.DefaultConfig()
	cfg.Dir = t.TempDir()
	n, err := testnet.Start(ctx, cfg)
	require.NoError(t, err)
	all := metrics{"up": setOf(targetLabels...)}
	for _, p := range n.Peers {
		descs := make(chan *prometheus.Desc)
		go func() {
			p.Registry.Describe(descs)
			close(descs)
		}()
		for d := range descs {
			match := described.FindStringSubmatch(d.String())
			require.NotNil(t, match, "%s", d)
			all[match[1]] = setOf(append(strings.FieldsFunc(match[2], func(r rune) bool { return r == ',' }), targetLabels...)...)
		}
	}
	require.NoError(t, n.Close())
	return all
}

// of returns the labels of a metric, or of a histogram's _bucket, _count or _sum series.
func (m metrics) of(name string) (found labels, ok bool) {
	if found, ok = m[name]; ok {
		return found, true
	}
	for _, part := range []string{"_bucket", "_count", "_sum"} {
		if base, isPart := strings.CutSuffix(name, part); isPart && m[base] != nil {
			found = maps.Clone(m[base])
			if part == "_bucket" {
				found["le"] = true
			}
			return found, true
		}
	}
	return nil, false
}

// check returns the labels of an expression's result. It returns an error if the expression uses a metric or label that
// no peer has.
func (m metrics) check(expr metricsql.Expr) (labels, error) {
	switch e := expr.(type) {
	case *metricsql.NumberExpr, *metricsql.StringExpr:
		return labels{}, nil
	case *metricsql.MetricExpr:
		return m.checkSeries(e)
	case *metricsql.RollupExpr:
		return m.check(e.Expr)
	case *metricsql.AggrFuncExpr:
		return m.checkAggregation(e)
	case *metricsql.BinaryOpExpr:
		return m.checkBinary(e)
	case *metricsql.FuncExpr:
		return m.checkCall(e)
	default:
		return nil, fmt.Errorf("%s: this test does not know %T", text(expr), expr)
	}
}

// text formats an expression.
func text(e metricsql.Expr) string { return string(e.AppendString(nil)) }

func (m metrics) checkSeries(e *metricsql.MetricExpr) (labels, error) {
	if len(e.LabelFilterss) != 1 || e.LabelFilterss[0][0].Label != "__name__" {
		return nil, fmt.Errorf("%s names no metric", text(e))
	}
	filters := e.LabelFilterss[0]
	found, ok := m.of(filters[0].Value)
	if !ok {
		return nil, fmt.Errorf("no peer has the metric %s", filters[0].Value)
	}
	for _, filter := range filters[1:] {
		if !found[filter.Label] {
			return nil, fmt.Errorf("%s has no label %s", filters[0].Value, filter.Label)
		}
	}
	return found, nil
}

func (m metrics) checkAggregation(e *metricsql.AggrFuncExpr) (labels, error) {
	inner, err := m.check(e.Args[len(e.Args)-1])
	if err != nil {
		return nil, err
	}
	for _, name := range e.Modifier.Args {
		if !inner[name] {
			return nil, fmt.Errorf("%s groups by %s, which the series do not have", text(e), name)
		}
	}
	if e.Modifier.Op != "without" {
		return setOf(e.Modifier.Args...), nil
	}
	inner = maps.Clone(inner)
	for _, name := range e.Modifier.Args {
		delete(inner, name)
	}
	return inner, nil
}

func (m metrics) checkBinary(e *metricsql.BinaryOpExpr) (labels, error) {
	left, err := m.check(e.Left)
	if err != nil {
		return nil, err
	}
	right, err := m.check(e.Right)
	if err != nil {
		return nil, err
	}
	if _, number := e.Left.(*metricsql.NumberExpr); number {
		return right, nil
	}
	if e.Op != "or" {
		return left, nil
	}
	both := make(labels) // a series may come from either side
	for name := range left {
		both[name] = right[name]
	}
	return both, nil
}

func (m metrics) checkCall(e *metricsql.FuncExpr) (labels, error) {
	found := labels{}
	for _, arg := range e.Args {
		inner, err := m.check(arg)
		if err != nil {
			return nil, err
		}
		maps.Copy(found, inner) // only one argument has series
	}
	switch e.Name {
	case "histogram_quantile":
		if !found["le"] {
			return nil, fmt.Errorf("%s has no buckets", text(e))
		}
		delete(found, "le")
	case "label_replace":
		found[e.Args[1].(*metricsql.StringExpr).S] = true
	}
	return found, nil
}

// expandVariables replaces Grafana's variables so that Prometheus can evaluate a query. The interval is longer than any
// test.
var expandVariables = strings.NewReplacer("$__rate_interval", "10m", "$instance", ".*")

// shownLabel matches a label in a legend or an alert annotation.
var shownLabel = regexp.MustCompile(`(?:\{\{|\$labels\.)(\w+)`)

// labelValues matches the query of a dashboard variable.
var labelValues = regexp.MustCompile(`^label_values\((\w+), (\w+)\)$`)

// rule is a recording or alerting rule.
type rule struct {
	Record, Alert, Expr string
	Annotations         map[string]string
}

// rules reads a Prometheus rule file.
func rules(t *testing.T, path string) (all []rule) {
	t.Helper()
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	var file struct{ Groups []struct{ Rules []rule } }
	require.NoError(t, yaml.Unmarshal(data, &file), path)
	for _, g := range file.Groups {
		all = append(all, g.Rules...)
	}
	require.NotEmpty(t, all)
	return all
}

// Every expression in the rules, alerts and dashboards parses. The metrics and labels that it, its legend and its
// annotations use exist in a peer or a recording rule. The test uses VictoriaMetrics' more permissive parser, because
// Prometheus's own would pull in three cloud SDKs.
func TestEveryExpressionUsesExistingMetrics(t *testing.T) {
	known := registered(t)
	check := func(where, expr string, legends ...string) labels {
		t.Helper()
		parsed, err := metricsql.Parse(expandVariables.Replace(expr))
		if err != nil {
			t.Errorf("%s: %v", where, err)
			return nil
		}
		found, err := known.check(parsed)
		if err != nil {
			t.Errorf("%s: %v", where, err)
		}
		for _, legend := range legends {
			for _, label := range shownLabel.FindAllStringSubmatch(legend, -1) {
				if err == nil && !found[label[1]] {
					t.Errorf("%s: %q shows the label %s, which the result does not have", where, legend, label[1])
				}
			}
		}
		return found
	}
	for _, r := range rules(t, "../prometheus/rules.yml") {
		known[r.Record] = check(r.Record, r.Expr)
	}
	for _, r := range rules(t, "../prometheus/alerts.yml") {
		check(r.Alert, r.Expr, slices.Collect(maps.Values(r.Annotations))...)
	}
	for _, d := range grafana.Dashboards() {
		for _, v := range load(t, d).Templating.List {
			if v.Type == "query" {
				values := labelValues.FindStringSubmatch(v.Query)
				require.NotNil(t, values, "%s: %s", d.Name, v.Query)
				if found := check(d.Name+": variable "+v.Name, values[1]); !found[values[2]] {
					t.Errorf("%s: %s has no label %s", d.Name, values[1], values[2])
				}
			}
		}
		for _, panel := range panels(d) {
			for _, q := range panel.Queries {
				check(d.Name+": "+panel.Title, q.Expr, q.Legend)
			}
		}
	}
}

func panels(d grafana.Dashboard) (all []grafana.Panel) {
	for _, row := range d.Rows {
		all = append(all, row.Panels...)
	}
	return all
}
