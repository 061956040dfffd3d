package api

import (
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/prometheus/client_golang/prometheus"
)

// Snapshot is the state of a running peer at one moment, as allegro top shows it.
type Snapshot struct {
	Schema           string             `json:"schema"`
	Micros           string             `json:"unix_micros"` // when it was taken, on the peer's clock
	Self             Self               `json:"self"`
	BlockTimeSeconds uint64             `json:"block_time_seconds"` // from the network file
	Peers            []document.Peer    `json:"peers"`
	Topics           []document.Topic   `json:"topics"`
	Payments         []document.Payment `json:"payments"` // most recently changed first, at most SnapshotPayments
	// Counts since the peer started: payments by the stage that they reached, refused payments and rejected gossip
	// messages by reject code, and items that full queues dropped, by queue.
	Stages          map[string]uint64 `json:"stages"`
	RefusedPayments map[string]uint64 `json:"refused_payments"`
	RefusedMessages map[string]uint64 `json:"refused_messages"`
	Dropped         map[string]uint64 `json:"dropped"`
}

const (
	// SnapshotSchema names the format of Snapshot.
	SnapshotSchema = "allegro.snapshot/v1"
	// SnapshotPayments limits the payments in a snapshot. It exceeds the height of a terminal.
	SnapshotPayments = 100
)

// ReadCounters fills in the counts from the peer's metrics, so that a snapshot always agrees with them. Counts of zero
// are left out.
func (s *Snapshot) ReadCounters(metrics prometheus.Gatherer) error {
	families, err := metrics.Gather()
	if err != nil {
		return fmt.Errorf("reading the peer's counters: %w", err)
	}
	sumBy := func(label string, names ...string) map[string]uint64 {
		sums := make(map[string]uint64)
		for _, family := range families {
			if !slices.Contains(names, family.GetName()) {
				continue
			}
			for _, m := range family.GetMetric() {
				for _, l := range m.GetLabel() {
					if n := uint64(m.GetCounter().GetValue()); l.GetName() == label && n > 0 {
						sums[l.GetValue()] += n
					}
				}
			}
		}
		return sums
	}
	s.Stages = sumBy("stage", "allegro_tx_stage_total")
	s.RefusedPayments = sumBy("code", "allegro_tx_rejected_total")
	s.RefusedMessages = sumBy("code", "allegro_gossip_rejected_total")
	s.Dropped = sumBy("where", "allegro_gossip_drop_total", "allegro_validator_dropped_total")
	return nil
}
