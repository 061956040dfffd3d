package grafana

import (
	"fmt"
	"strings"
)

// Helpers that build PromQL. All expressions are limited to the peers selected in the dashboard's variable. Rates use
// Grafana's $__rate_interval, which spans several scrapes.

// series selects the series of a metric.
func series(metric string, matchers ...string) string {
	return metric + "{" + strings.Join(append([]string{`instance=~"$instance"`}, matchers...), ", ") + "}"
}

// rate returns a counter's increase per second.
func rate(metric string, matchers ...string) string {
	return "rate(" + series(metric, matchers...) + "[$__rate_interval])"
}

// by aggregates expr with an operator such as sum, grouped by labels.
func by(operator, expr string, labels ...string) string {
	if len(labels) == 0 {
		return operator + "(" + expr + ")"
	}
	return operator + " by (" + strings.Join(labels, ", ") + ") (" + expr + ")"
}

// quantile estimates a quantile of a histogram from its classic buckets.
func quantile(q float64, histogram string, labels ...string) string {
	return fmt.Sprintf("histogram_quantile(%g, %s)", q, by("sum", rate(histogram+"_bucket"), append([]string{"le"}, labels...)...))
}

// quantiles returns queries for the median and the 99th percentile of a histogram, grouped by labels.
func quantiles(histogram string, labels ...string) []Query {
	var legend string
	for _, l := range labels {
		legend += "{{" + l + "}} "
	}
	return []Query{
		{Expr: quantile(.5, histogram, labels...), Legend: legend + "p50"},
		{Expr: quantile(.99, histogram, labels...), Legend: legend + "p99"},
	}
}

// buckets returns the query for a histogram's heat map: the increase of each bucket.
func buckets(histogram string) []Query {
	return []Query{{Expr: "sum by (le) (increase(" + series(histogram+"_bucket") + "[$__rate_interval]))", Legend: "{{le}}"}}
}

// grouped returns a query that aggregates expr by labels and uses their values as the legend.
func grouped(operator, expr string, labels ...string) Query {
	return Query{Expr: by(operator, expr, labels...), Legend: "{{" + strings.Join(labels, "}} {{") + "}}"}
}
