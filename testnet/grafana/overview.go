package grafana

// Reasons why a query may have no data on a healthy network.
const (
	noConditions    = "all peers are healthy"
	noRejections    = "no payment is rejected"
	noEvidence      = "no signer equivocates"
	noDrops         = "no queue is full"
	noInvalidGossip = "no peer sends invalid gossip"
	noFetches       = "gossip loses no messages, so nothing is fetched"
	noSubmits       = "votes arrive by gossip, so none is requested"
)

// overview returns the dashboard that shows whether payments are certified before the next block.
func overview() Dashboard {
	margin := by("min", series("allegro_committee_reachable")+" - "+series("allegro_committee_threshold"), "instance", "epoch")
	return Dashboard{
		Name: "overview", Title: "Allegro overview",
		Description: "Whether payments are certified before the next block. Each peer reports its own observations.",
		Rows: []Row{
			{Title: "Certification", Panels: []Panel{
				{
					Title: "QCs before the next block", Kind: Stat, Unit: Ratio, Width: 5,
					Description: "Share of QCs in the last five minutes that formed before the next block, at the selected peer with the lowest share. Payments without a QC are not counted: see Quorum margin.",
					Steps:       []Step{{0, Red}, {.95, Amber}, {.99, Green}},
					Queries:     []Query{{Expr: by("min", series("allegro_qc_before_block_ratio"))}},
				},
				{
					Title: "Lead, median", Kind: Stat, Unit: Seconds, Width: 4,
					Description: "Time from a QC to the next block. Negative if the block came first.",
					Steps:       []Step{{-1, Red}, {0, Green}},
					Queries:     []Query{{Expr: quantile(.5, "allegro_qc_lead_seconds")}},
				},
				{
					Title: "Time to QC, 99th percentile", Kind: Stat, Unit: Seconds, Width: 4,
					Description: "Time from when a peer first receives a payment until it has the QC.",
					Steps:       []Step{{0, Green}, {.25, Amber}, {1, Red}},
					Queries:     []Query{{Expr: quantile(.99, "allegro_qc_latency_seconds")}},
				},
				{
					Title: "Quorum margin", Kind: Stat, Unit: Number, Width: 4,
					Description: "Voting weight that can be lost before QCs stop forming, at the selected peer that reaches the least weight. If negative, no QC can form.",
					Steps:       []Step{{-1, Red}, {0, Green}},
					Queries:     []Query{{Expr: by("min", margin)}},
				},
				{
					Title: "Conditions", Kind: Stat, Unit: Number, Width: 4,
					Description: "Failing health conditions at the selected peers. See Conditions by peer, and run allegro doctor on the peer.",
					Steps:       []Step{{0, Green}, {1, Amber}},
					Queries:     []Query{{Expr: by("sum", series("allegro_health_condition"))}},
				},
				equivocations(3),
				{
					Title: "Lead of QCs over the next block", Kind: Heatmap, Unit: Seconds, Width: 12,
					Description: "How long before the next block each QC formed, at each selected peer.",
					Queries:     buckets("allegro_qc_lead_seconds"),
				},
				{
					Title: "Time to QC", Kind: TimeSeries, Unit: Seconds, Width: 12,
					Description: "Time from when a peer first receives a payment until it has the QC.",
					Queries:     quantiles("allegro_qc_latency_seconds", "instance"),
				},
			}},
			{Title: "Payments", Panels: []Panel{
				{
					Title: "Payments by stage", Kind: TimeSeries, Unit: PerSecond, Width: 6, Stacked: true,
					Description: "Payments that reach a stage, at the selected peer with the highest rate.",
					Queries:     []Query{{Expr: by("max", by("sum", rate("allegro_tx_stage_total"), "instance", "stage"), "stage"), Legend: "{{stage}}"}},
				},
				{
					Title: "Payments rejected by validators", Kind: TimeSeries, Unit: PerSecond, Width: 6,
					Description: "Rejected payments, by reject code.",
					Queries:     []Query{{Expr: by("sum", rate("allegro_tx_rejected_total"), "code"), Legend: "{{code}}", Quiet: noRejections}},
				},
				{
					Title: "Certificates received", Kind: TimeSeries, Unit: PerSecond, Width: 6,
					Description: "Valid votes per validator, at the selected peer with the highest rate. A validator with a lower rate than the others is slow, unreachable or down.",
					Queries:     []Query{grouped("max", rate("allegro_cert_received_total"), "validator")},
				},
				{
					Title: "Unsettled payments that a QC depends on", Kind: Heatmap, Unit: Number, Width: 6,
					Description: "Length of the chain of unsettled payments under each new QC. Validators sign up to a depth of 32.",
					Queries:     buckets("allegro_qc_depth"),
				},
				{
					Title: "Certified payments without a block", Kind: TimeSeries, Unit: Number, Width: 8,
					Description: "Normally the payments of the last one or two blocks.",
					Queries:     []Query{grouped("max", series("allegro_unsettled_payments"), "instance")},
				},
				{
					Title: "Age of the oldest unsettled payment", Kind: TimeSeries, Unit: Seconds, Width: 8,
					Description: "The condition unsettled fails after 15 block times.",
					Queries:     []Query{grouped("max", series("allegro_unsettled_age_seconds"), "instance")},
				},
				{
					Title: "Certified payments that expired", Kind: TimeSeries, Unit: Number, Width: 8,
					Description: "Since the peer started. A payee may have delivered for each of them.",
					Queries:     []Query{grouped("max", series("allegro_certified_expired_total"), "instance")},
				},
			}},
			{Title: "Committee and chain", Panels: []Panel{
				{
					Title: "Conditions by peer", Kind: TimeSeries, Unit: Number, Width: 24,
					Description: "Each failing health condition. docs/metrics.md explains them.",
					Queries:     []Query{{Expr: series("allegro_health_condition") + " > 0", Legend: "{{instance}}: {{name}} is {{severity}}", Quiet: noConditions}},
				},
				{
					Title: "Quorum margin by peer", Kind: TimeSeries, Unit: Number, Width: 6,
					Description: "Voting weight that a peer can lose contact with before it stops forming QCs.",
					Queries:     []Query{{Expr: margin, Legend: "{{instance}}, epoch {{epoch}}"}},
				},
				{
					Title: "Chain height", Kind: TimeSeries, Unit: Number, Width: 6,
					Description: "The latest block and the latest final block. A peer that lags behind the others has a faulty chain node.",
					Queries: []Query{
						{Expr: series("allegro_chain_height"), Legend: "{{instance}} newest"},
						{Expr: series("allegro_chain_finalized_height"), Legend: "{{instance}} final"},
					},
				},
				{
					Title: "Requests to chain nodes", Kind: TimeSeries, Unit: PerSecond, Width: 6,
					Description: "By result. Results other than ok mean that a node is unreachable or faulty.",
					Queries:     []Query{grouped("sum", rate("allegro_chain_rpc_requests_total"), "instance", "result")},
				},
				{
					Title: "Peers by version", Kind: TimeSeries, Unit: Number, Width: 6,
					Description: "More than one version means that an upgrade is under way.",
					Queries:     []Query{grouped("count", series("allegro_build_info"), "role", "version")},
				},
			}},
		},
	}
}

func equivocations(width int) Panel {
	return Panel{
		Title: "Equivocations", Kind: Stat, Unit: Number, Width: width,
		Description: "Equivocations of validators, proven by evidence since the peers started. Should be 0.",
		Steps:       []Step{{0, Green}, {1, Red}},
		Queries:     []Query{{Expr: by("max", series("allegro_equivocation_total", `kind="validator"`)) + " or vector(0)"}},
	}
}
