package client

import "github.com/prometheus/client_golang/prometheus"

type metrics struct {
	paid             prometheus.Counter
	requestsDropped  prometheus.Counter
	transfersIgnored prometheus.Counter
	qcsPushed        prometheus.Counter
	selfSettled      prometheus.Counter
	selfSettleFees   prometheus.Counter
}

func newMetrics(reg prometheus.Registerer) *metrics {
	m := &metrics{
		paid: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "allegro_client_payments_total", Help: "Payments signed and journaled.",
		}),
		requestsDropped: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "allegro_client_requests_dropped_total", Help: "Expired payment requests that were evicted to make room for new ones.",
		}),
		transfersIgnored: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "allegro_client_transfers_ignored_total", Help: "Transfers that did not become orders: below the minimum amount, or between the wallet's own accounts.",
		}),
		qcsPushed: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "allegro_client_qcs_pushed_total", Help: "Certified payments sent to a validator because no block had included an accepted payment.",
		}),
		selfSettled: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "allegro_client_self_settled_total", Help: "Payments that this wallet settled at its own cost.",
		}),
		selfSettleFees: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "allegro_client_self_settle_fees_units_total", Help: "Chain fees that this wallet paid to settle payments, in units of the fee token.",
		}),
	}
	if reg != nil {
		reg.MustRegister(m.paid, m.requestsDropped, m.transfersIgnored, m.qcsPushed, m.selfSettled, m.selfSettleFees)
	}
	return m
}
