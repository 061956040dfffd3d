package settle

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	submitted, lists     *prometheus.CounterVec
	feesEarned, gasSpent prometheus.Counter

	sponsorBalance, sponsorDry, budget, backlog, tip prometheus.Gauge
}

func newMetrics(reg prometheus.Registerer) *metrics {
	f := promauto.With(reg)
	gauge := func(name, help string) prometheus.Gauge {
		return f.NewGauge(prometheus.GaugeOpts{Name: name, Help: help})
	}
	return &metrics{
		submitted: f.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_settle_submissions_total", Help: "Attempts to submit a payment to the chain node, by result.",
		}, []string{"result"}),
		lists: f.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_settle_lists_total", Help: "Vault settlement batches that the node accepted, by kind of proof.",
		}, []string{"votes"}),
		sponsorBalance: gauge("allegro_settle_sponsor_balance_units",
			"The sponsor's balance at the last read, in units of the fee token."),
		sponsorDry: gauge("allegro_settle_sponsor_dry",
			"1 while the sponsor's account cannot pay for a payment, so this validator does not vote. Alert on it."),
		feesEarned: f.NewCounter(prometheus.CounterOpts{
			Name: "allegro_settle_fees_earned_units_total", Help: "Token units that payments in final blocks have paid to the sponsor.",
		}),
		gasSpent: f.NewCounter(prometheus.CounterOpts{
			Name: "allegro_settle_gas_spent_units_total", Help: "Fee token units that the sponsor has paid for gas in final blocks.",
		}),
		budget: gauge("allegro_settle_budget_remaining_units",
			"Fee token units that further votes may reserve: the rest of the hourly budget, or of the sponsor's balance if that is less."),
		backlog: gauge("allegro_settle_backlog_seconds",
			"Estimated time that the chain needs for the payments that are voted for or certified but not yet in a block."),
		tip: gauge("allegro_settle_tip_attodollars",
			"Tip per gas of this validator's last settlement batch."),
	}
}
