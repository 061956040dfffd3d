package client

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	paid             prometheus.Counter
	throttled        prometheus.Counter
	requestsDropped  prometheus.Counter
	transfersIgnored prometheus.Counter
	qcsPushed        prometheus.Counter
	selfSettled      prometheus.Counter
	selfSettleFees   prometheus.Counter
}

func newMetrics(reg prometheus.Registerer) *metrics {
	counter := func(name, help string) prometheus.Counter {
		return promauto.With(reg).NewCounter(prometheus.CounterOpts{Name: name, Help: help})
	}
	return &metrics{
		paid:             counter("allegro_client_payments_total", "Payments signed and journaled."),
		throttled:        counter("allegro_client_throttled_seconds_total", "Time in which new payments waited because too many earlier ones had no QC yet."),
		requestsDropped:  counter("allegro_client_requests_dropped_total", "Expired payment requests that were evicted to make room for new ones."),
		transfersIgnored: counter("allegro_client_transfers_ignored_total", "Transfers that did not become orders: below the minimum amount, or between the wallet's own accounts."),
		qcsPushed:        counter("allegro_client_qcs_pushed_total", "Certified payments sent to a validator because a vote was missing or settlement was late."),
		selfSettled:      counter("allegro_client_self_settled_total", "Payments that this wallet settled at its own cost."),
		selfSettleFees:   counter("allegro_client_self_settle_fees_units_total", "Chain fees that this wallet paid to settle payments, in units of the fee token."),
	}
}
