// Package vitals implements allegro metrics. It scrapes peers and evaluates their key metrics, the vitals, as rates,
// quantiles and verdicts against thresholds.
package vitals

// vital is one key metric: an expression over a peer's series, with its unit and thresholds.
type vital struct {
	name string
	of   expression
	unit Unit
	warn *condition // optional
	bad  *condition // optional
}

// All lists the vitals in display order; a peer has about twenty of them. The thresholds assume a network on one
// continent. On a wider network, rely on the numbers instead of the verdicts.
var All = []vital{
	{"payments accepted", total("allegro_tx_stage_total").of("stage", "ACCEPTED"), unitCount, nil, nil},
	{"payments certified", total("allegro_tx_stage_total").of("stage", "CERTIFIED"), unitCount, nil, nil},
	{"payments included", total("allegro_tx_stage_total").of("stage", "INCLUDED"), unitCount, nil, nil},
	{"payments refused", total("allegro_tx_rejected_total"), unitCount, nil, nil},
	{"QC latency", histogram{name: "allegro_qc_latency_seconds"}, unitSeconds, above(ofTail, 0.1), above(ofTail, 1)},
	{"QC lead to the next block", histogram{name: "allegro_qc_lead_seconds", low: true}, unitSeconds, below(ofTail, 0), below(ofMedian, 0)},
	{"QCs before the next block", share{of: histogram{name: "allegro_qc_lead_seconds"}}, unitRatio, below(ofValue, 0.99), below(ofValue, 0.9)},
	{"votes received", total("allegro_cert_received_total"), unitCount, nil, nil},
	{"votes signed", total("allegro_cert_issued_total"), unitCount, nil, nil},
	{"invalid batches of votes", total("allegro_cert_invalid_total"), unitCount, above(ofValue, 0), above(ofRate, 0)},
	{"vote verification", histogram{name: "allegro_cert_verify_seconds"}, unitSeconds, above(ofTail, 0.01), above(ofTail, 0.05)},
	{"vote journal sync", histogram{name: "allegro_journal_sync_seconds"}, unitSeconds, above(ofTail, 0.05), above(ofTail, 0.25)},
	{"equivocations", total("allegro_equivocation_total").of("kind", "validator"), unitCount, nil, above(ofValue, 0)},
	{"quorum margin", margin{of: "allegro_committee_reachable", over: "allegro_committee_threshold"}, unitWeight, nil, nil},
	{"validator signs", gauge{"allegro_validator_signing"}, unitCount, nil, nil},
	{"sponsor cannot pay", gauge{"allegro_settle_sponsor_dry"}, unitCount, nil, nil},
	{"chain height", gauge{"allegro_chain_height"}, unitCount, nil, nil},
	{"chain head age", gauge{"allegro_chain_head_age_seconds"}, unitSeconds, nil, nil},
	{"backup chain node in use", gauge{"allegro_chain_node"}, unitCount, nil, nil},
	{"peers", gauge{"allegro_peers"}, unitCount, nil, nil},
	// 0 is normal for a client in a large network. allegro doctor reports when it matters.
	{"fewest mesh peers", least{of: "allegro_gossip_mesh_peers"}, unitCount, nil, nil},
	{"gossip delivered", total("allegro_gossip_messages_total").of("result", "delivered"), unitCount, nil, nil},
	{"copies per message", ratio{of: total("allegro_gossip_messages_total").of("result", "duplicate"),
		over: total("allegro_gossip_messages_total").of("result", "delivered")}, unitCount, above(ofValue, 12), nil},
	{"gossip rejected", total("allegro_gossip_messages_total").of("result", "rejected"), unitCount, above(ofValue, 0), above(ofRate, 0)},
	{"gossip checking", histogram{name: "allegro_gossip_validation_seconds"}, unitSeconds, above(ofTail, 0.05), above(ofTail, 0.5)},
	{"queues dropped", total("allegro_gossip_drop_total", "allegro_validator_dropped_total"), unitCount, above(ofValue, 0), above(ofRate, 0)},
	{"recovered by sync", total("allegro_sync_recovered_items_total"), unitCount, nil, nil},
	{"gossip bytes", total("allegro_gossip_bytes_total"), unitBytes, nil, nil},
}

// healthConditions maps vitals to the health condition of the peer that supplies their verdict.
var healthConditions = map[string]string{
	"quorum margin": "quorum", "peers": "quorum", "validator signs": "signing", "sponsor cannot pay": "sponsor",
	"chain head age": "chain", "backup chain node in use": "backup",
}

// Unit is the unit of a vital's values.
type Unit string

const (
	unitCount   Unit = "count"
	unitSeconds Unit = "seconds"
	unitWeight  Unit = "weight" // voting weight
	unitBytes   Unit = "bytes"
	unitRatio   Unit = "ratio" // 0 to 1
)
