package grafana

// validator returns the dashboard for a validator's work: verifying, deciding, persisting, signing and settling.
func validator() Dashboard {
	return Dashboard{
		Name: "validator", Title: "Allegro validator",
		Description: "Signing, its cost, and the settlement of certified payments.",
		Rows: []Row{
			{Title: "Votes", Panels: []Panel{
				{
					Title: "Signing", Kind: Stat, Unit: Number, Width: 4,
					Description: "Minimum over the selected validators: 1 if signing, 0 if recovering or stopped.",
					Steps:       []Step{{0, Red}, {1, Green}},
					Queries:     []Query{{Expr: by("min", series("allegro_validator_signing"))}},
				},
				equivocations(4),
				{
					Title: "Votes signed", Kind: TimeSeries, Unit: PerSecond, Width: 8,
					Description: "Per validator. A validator that signs less than the others is slow, or rejects payments that they accept.",
					Queries:     []Query{grouped("sum", rate("allegro_cert_issued_total"), "instance")},
				},
				{
					Title: "Payments rejected", Kind: TimeSeries, Unit: PerSecond, Width: 8,
					Description: "By reject code. Validators that disagree read different chain states.",
					Queries:     []Query{{Expr: by("sum", rate("allegro_tx_rejected_total"), "instance", "code"), Legend: "{{instance}} {{code}}", Quiet: noRejections}},
				},
				{
					Title: "Evidence by offender", Kind: TimeSeries, Unit: Number, Width: 6,
					Description: "Payers, and validators by index, that signed two conflicting messages. Should be empty.",
					Queries:     []Query{{Expr: by("max", series("allegro_equivocation_total"), "kind", "validator"), Legend: "{{kind}} {{validator}}", Quiet: noEvidence}},
				},
				{
					Title: "Conflicting final blocks", Kind: TimeSeries, Unit: Number, Width: 6,
					Description: "Final blocks announced by validators that conflict with this peer's node. Should be 0; otherwise the chain has forked or a node is faulty.",
					Queries:     []Query{grouped("sum", series("allegro_head_conflicts_total"), "instance")},
				},
				{
					Title: "Invalid votes", Kind: TimeSeries, Unit: PerSecond, Width: 6,
					Description: "Gossiped vote batches that fail verification, by reason. A peer is sending invalid data.",
					Queries:     []Query{{Expr: by("sum", rate("allegro_cert_invalid_total"), "instance", "reason"), Legend: "{{instance}} {{reason}}", Quiet: noInvalidGossip}},
				},
				{
					Title: "Payments kept or dropped", Kind: TimeSeries, Unit: Number, Width: 6,
					Description: "Rejected payments that are kept because they may become valid, and payments dropped by full queues per second.",
					Queries: []Query{
						{Expr: by("sum", series("allegro_validator_pool_payments"), "instance"), Legend: "{{instance}} in the pool"},
						{Expr: by("sum", rate("allegro_validator_dropped_total"), "instance", "where"), Legend: "{{instance}} dropped by {{where}}", Quiet: noDrops},
					},
				},
			}},
			{Title: "Cost of voting", Panels: []Panel{
				{
					Title: "Time to verify certificates", Kind: TimeSeries, Unit: Seconds, Width: 8,
					Description: "Per gossiped batch of votes. Values in the milliseconds mean that the machine is overloaded.",
					Queries:     quantiles("allegro_cert_verify_seconds", "instance"),
				},
				{
					Title: "Time to sync the journal", Kind: TimeSeries, Unit: Seconds, Width: 8,
					Description: "Per synced commit of votes. Votes are sent only after the commit, so a slow disk slows the validator.",
					Queries:     quantiles("allegro_journal_sync_seconds", "instance"),
				},
				{
					Title: "Votes per signature", Kind: Heatmap, Unit: Number, Width: 8,
					Description: "Larger batches are normal under load: batching is how the validator keeps up.",
					Queries:     buckets("allegro_validator_batch_votes"),
				},
				{
					Title: "Reads of chain state", Kind: TimeSeries, Unit: PerSecond, Width: 12,
					Description: "Reads needed for voting decisions, by kind and result.",
					Queries:     []Query{grouped("sum", rate("allegro_validator_chain_reads_total"), "what", "result")},
				},
				{
					Title: "Blocks behind the newest one", Kind: TimeSeries, Unit: Number, Width: 12,
					Description: "Height of the latest block minus the height of the final block that voting decisions use.",
					Queries:     []Query{{Expr: series("allegro_chain_height") + " - " + series("allegro_validator_pinned_height"), Legend: "{{instance}}"}},
				},
			}},
			{Title: "Settlement", Panels: []Panel{
				{
					Title: "Payments submitted to the node", Kind: TimeSeries, Unit: PerSecond, Width: 8,
					Description: "By the node's response, or by the reason for not submitting.",
					Queries:     []Query{grouped("sum", rate("allegro_settle_submissions_total"), "instance", "result")},
				},
				{
					Title: "Sponsor's balance", Kind: TimeSeries, Unit: Number, Width: 8,
					Description: "In units of the fee token. A payment costs about a thousand.",
					Queries:     []Query{grouped("sum", series("allegro_settle_sponsor_balance_units"), "instance")},
				},
				{
					Title: "Sponsor cannot pay", Kind: TimeSeries, Unit: Number, Width: 8,
					Description: "1 while the sponsor cannot pay for settling a payment. The validator refuses to vote during that time.",
					Queries:     []Query{grouped("sum", series("allegro_settle_sponsor_dry"), "instance")},
				},
				{
					Title: "Fees earned and gas spent", Kind: TimeSeries, Unit: PerSecond, Width: 6,
					Description: "Token units per second, in final blocks. The validator loses money while gas exceeds fees.",
					Queries: []Query{
						{Expr: by("sum", rate("allegro_settle_fees_earned_units_total"), "instance"), Legend: "{{instance}} fees"},
						{Expr: by("sum", rate("allegro_settle_gas_spent_units_total"), "instance"), Legend: "{{instance}} gas"},
					},
				},
				{
					Title: "Remaining budget", Kind: TimeSeries, Unit: Number, Width: 6,
					Description: "Fee token units that new votes can reserve: the rest of the hourly budget, or of the sponsor's balance if that is less. The validator refuses to vote when it runs out.",
					Queries:     []Query{grouped("sum", series("allegro_settle_budget_remaining_units"), "instance")},
				},
				{
					Title: "Settlement backlog", Kind: TimeSeries, Unit: Seconds, Width: 6,
					Description: "Estimated time that the chain needs to settle the pending payments. See the health condition backlog.",
					Queries:     []Query{grouped("sum", series("allegro_settle_backlog_seconds"), "instance")},
				},
				{
					Title: "Tip per gas", Kind: TimeSeries, Unit: Number, Width: 6,
					Description: "Tip of the last settlement batch, in attodollars. It rises when other transactions displace batches. Always 0 without a vault.",
					Queries:     []Query{grouped("sum", series("allegro_settle_tip_attodollars"), "instance")},
				},
			}},
		},
	}
}
