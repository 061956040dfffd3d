//go:build e2e

package testnet_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/testnet"
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// change names the scene that changes a series, and the roles, by their letters, at which it must change: those that
// export the series and take part in the scene.
type change struct {
	in scene
	at string
}

// changes lists every series of every role. Series about gossiped votes are checked at full peers only, because wallets
// receive their votes directly and do not join that gossip.
var changes = map[string]change{
	"allegro_build_info":                     {meeting, "V C A"},
	"allegro_peers":                          {meeting, "V C A"},
	"allegro_dials_total":                    {meeting, "V C A"},
	"allegro_hello_total":                    {meeting, "V C A"},
	"allegro_hello_served_total":             {meeting, "V C A"},
	"allegro_stream_seconds":                 {meeting, "V C A"},
	"allegro_committee_size":                 {meeting, "V C A"},
	"allegro_committee_threshold":            {meeting, "V C A"},
	"allegro_committee_reachable":            {meeting, "V C A"},
	"allegro_gossip_mesh_peers":              {meeting, "V C A"},
	"allegro_gossip_graft_total":             {meeting, "V C A"},
	"allegro_gossip_duplicate_delay_seconds": {meeting, "V C A"}, // later, wallets may receive each message only once
	"allegro_gossip_bytes_total":             {meeting, "V C A"},
	"allegro_chain_height":                   {meeting, "V C A"},
	"allegro_chain_finalized_height":         {meeting, "V C A"},
	"allegro_chain_rpc_requests_total":       {meeting, "V C A"},
	"allegro_chain_head_age_seconds":         {meeting, "V C A"},
	"allegro_validator_signing":              {meeting, "V"},
	"allegro_validator_pinned_height":        {meeting, "V"},
	"allegro_settle_sponsor_balance_units":   {meeting, "V"},

	"allegro_tx_stage_total":              {paying, "V C A"},
	"allegro_cert_received_total":         {paying, "V C A"},
	"allegro_cert_verify_seconds":         {paying, "V A"},
	"allegro_signature_checks_total":      {paying, "V C A"},
	"allegro_qc_formed_total":             {paying, "V C A"},
	"allegro_qc_latency_seconds":          {paying, "V C A"},
	"allegro_qc_lead_seconds":             {paying, "V C A"},
	"allegro_qc_depth":                    {paying, "V C A"},
	"allegro_board_payments":              {paying, "V C A"},
	"allegro_gossip_messages_total":       {paying, "V C A"},
	"allegro_gossip_validation_seconds":   {paying, "V C A"},
	"allegro_client_payments_total":       {paying, "C"},
	"allegro_client_open_payments":        {submitting, "C"},
	"allegro_client_submits_total":        {submitting, "C"},
	"allegro_client_answers_total":        {submitting, "C"},
	"allegro_submit_requests_total":       {submitting, "C"},
	"allegro_submit_served_total":         {submitting, "V"},
	"allegro_submit_items_total":          {submitting, "V"},
	"allegro_cert_issued_total":           {paying, "V"},
	"allegro_journal_sync_seconds":        {paying, "V"},
	"allegro_validator_batch_votes":       {paying, "V"},
	"allegro_validator_chain_reads_total": {paying, "V"},
	"allegro_settle_submissions_total":    {paying, "V"},
	"allegro_orders_total":                {paying, "C"},
	"allegro_orders_told_total":           {paying, "C"},
	"allegro_orders_untold":               {paying, "C"},
	"allegro_archive_payments":            {paying, "A"},
	"allegro_archive_bytes":               {paying, "A"},
	"allegro_archive_sync_seconds":        {paying, "A"},

	"allegro_tx_rejected_total":       {refusing, "V"},
	"allegro_validator_pool_payments": {refusing, "V"},
	"allegro_validator_dropped_total": {refusing, "V"},

	"allegro_sync_requests_total":        {returning, "V C A"},
	"allegro_sync_items_total":           {returning, "V C A"},
	"allegro_sync_fetches_total":         {returning, "V C A"},
	"allegro_sync_recovered_items_total": {returning, "V C A"},
	"allegro_sync_served_total":          {returning, "V"},

	"allegro_http_requests_total":       {reading, "A"},
	"allegro_http_request_seconds":      {reading, "A"},
	"allegro_http_refused_total":        {reading, "A"},
	"allegro_sse_clients":               {reading, "A"},
	"allegro_sse_events_total":          {reading, "A"},
	"allegro_sse_replayed_events_total": {reading, "A"},
	"allegro_sse_dropped_total":         {reading, "A"},

	"allegro_archive_dropped_total":         {forgetting, "A"},
	"allegro_archive_keys_dropped_total":    {forgetting, "A"},
	"allegro_client_requests_dropped_total": {asking, "C"},

	"allegro_notes_dropped_total":            {noting, "V A"},
	"allegro_client_notes_dropped_total":     {noting, "C"},
	"allegro_client_transfers_ignored_total": {transferring, "C"},

	"allegro_settle_fees_earned_units_total": {listing, "V"},
	"allegro_settle_gas_spent_units_total":   {listing, "V"},
	"allegro_settle_budget_remaining_units":  {listing, "V"},
	"allegro_settle_backlog_seconds":         {listing, "V"},
	"allegro_settle_tip_attodollars":         {listing, "V"},
	"allegro_settle_lists_total":             {listing, "V"},
	"allegro_settle_sponsor_dry":             {runningDry, "V"},

	"allegro_unsettled_payments":      {expiring, "V C A"},
	"allegro_unsettled_age_seconds":   {expiring, "V C A"},
	"allegro_certified_expired_total": {expiring, "V C A"},

	"allegro_client_throttled_seconds_total": {bursting, "C"},

	"allegro_client_qcs_pushed_total":             {settlingAlone, "C"},
	"allegro_client_self_settled_total":           {settlingAlone, "C"},
	"allegro_client_self_settle_fees_units_total": {settlingAlone, "C"},

	"allegro_followers":            {following, "V A"},
	"allegro_follow_accounts":      {following, "V A"},
	"allegro_follow_dropped_total": {following, "V A"},
	"allegro_news_dropped_total":   {following, "C"},

	"allegro_gossip_rejected_total": {vandalising, "V C A"},
	"allegro_cert_invalid_total":    {vandalising, "V A"},

	"allegro_equivocation_total": {equivocating, "V C A"},
	"allegro_gossip_prune_total": {leaving, "V"},

	"allegro_board_dropped_total":    {lying, "A"},
	"allegro_head_conflicts_total":   {lying, "V C A"},
	"allegro_sync_dropped_total":     {lying, "V C A"},
	"allegro_sync_turned_away_total": {lying, "V A"},
	"allegro_health_condition":       {lying, "V C A"},

	"allegro_gossip_drop_total":        {overloading, "C"},
	"allegro_gossip_rpc_dropped_total": {overloading, "C"},

	"allegro_throttled_total":           {crowding, "V"},
	"allegro_connections_refused_total": {crowding, "V"},

	"allegro_chain_node":                {failingOver, chainClient},
	"allegro_chain_node_switches_total": {failingOver, chainClient},
	"allegro_chain_reconnects_total":    {failingOver, chainClient},
	"allegro_chain_reorgs_total":        {failingOver, chainClient},

	"allegro_chain_skipped_blocks_total": {fallingBehind, chainClient},
}

// Every series that a role exports must change in some scene. A series that never changes would be a flat line on a
// dashboard, whatever goes wrong.
func TestEveryMetricChanges(t *testing.T) {
	t.Parallel()
	w := &recorder{seen: make(map[observation]bool), registered: make(map[string]map[string]bool)}
	for _, film := range []struct {
		name string
		play func(t *testing.T)
	}{
		{"a network where people pay", w.peaceful},
		{"a network under attack", w.attacked},
		{"a chain with two nodes", w.failover},
		{"a validator that is full", w.crowded},
		{"a wallet that pays a lot at once", w.burst},
		{"a network with a vault", w.listed},
		{"a sponsor without money", w.unfunded},
		{"a validator that cannot settle", w.stalling},
		{"a payee that settles", w.selfSettling},
	} {
		if !t.Run(film.name, film.play) {
			return // the scenes that did not run would be reported as unchanged
		}
	}
	for role, names := range w.registered {
		for name := range names {
			_, ok := changes[name]
			assert.True(t, ok, "no scene is expected to change %s of role %s", name, role)
		}
	}
	for name, c := range changes {
		assert.NotEmpty(t, c.at, "%s is not checked at any role", name)
		for _, role := range strings.Fields(c.at) {
			assert.True(t, w.registered[role][name], "%s is not a series of role %s", name, role)
			assert.True(t, w.seen[observation{c.in, role, name}], "%s of role %s did not change when %s", name, role, c.in)
		}
	}
}

// observation is a series that changed in a scene at a peer of a role.
type observation struct {
	in         scene
	role, name string
}

// recorder records which series exist and which change.
type recorder struct {
	seen       map[observation]bool
	registered map[string]map[string]bool // by role, then name
}

// recording observes one scene.
type recording struct {
	recorder *recorder
	scene    scene
	watched  []watched
}

// watched is a peer's registry with its values at the start of the scene.
type watched struct {
	role     string
	registry *prometheus.Registry
	before   map[string]string
}

// begin starts recording a scene at running peers.
func (w *recorder) begin(t *testing.T, s scene, peers ...*testnet.Peer) *recording {
	t.Helper()
	k := &recording{recorder: w, scene: s}
	for _, p := range peers {
		k.watch(t, letter(p.Role), p.Registry, seriesValues(t, p.Registry))
	}
	return k
}

// started adds peers that started during the scene.
func (k *recording) started(t *testing.T, peers ...*testnet.Peer) {
	t.Helper()
	for _, p := range peers {
		k.watch(t, letter(p.Role), p.Registry, nil)
	}
}

// watch adds a registry, and records its series.
func (k *recording) watch(t *testing.T, role string, registry *prometheus.Registry, before map[string]string) {
	t.Helper()
	k.watched = append(k.watched, watched{role, registry, before})
	if k.recorder.registered[role] == nil {
		k.recorder.registered[role] = make(map[string]bool)
	}
	for _, name := range registeredBy(t, registry) {
		k.recorder.registered[role][name] = true
	}
}

// observe records the series that have changed since the scene began.
func (k *recording) observe(t *testing.T) {
	t.Helper()
	for _, p := range k.watched {
		for name, now := range seriesValues(t, p.registry) {
			if now != p.before[name] {
				k.recorder.seen[observation{k.scene, p.role, name}] = true
			}
		}
	}
}

// await polls for up to two minutes of virtual time until all expected series have changed. The others are reported at
// the end of the test.
func (k *recording) await(t *testing.T) {
	t.Helper()
	for begun := time.Now(); time.Since(begun) < 2*time.Minute; time.Sleep(time.Second / 2) {
		k.observe(t)
		if k.complete() {
			return
		}
	}
}

// complete reports whether all series that the scene should change have changed.
func (k *recording) complete() bool {
	for name, c := range changes {
		for _, role := range strings.Fields(c.at) {
			if c.in == k.scene && !k.recorder.seen[observation{c.in, role, name}] {
				return false
			}
		}
	}
	return true
}

// seriesValues returns the values of a registry's Allegro series, by name. It omits zeros, because series with known
// labels are exported from the start.
func seriesValues(t *testing.T, registry *prometheus.Registry) map[string]string {
	t.Helper()
	families, err := registry.Gather()
	require.NoError(t, err)
	out := make(map[string]string)
	for _, f := range families {
		for _, m := range f.GetMetric() {
			// A histogram counts by its number of observations, because work takes no virtual time.
			if value := m.GetCounter().GetValue() + m.GetGauge().GetValue() + float64(m.GetHistogram().GetSampleCount()); value != 0 {
				out[f.GetName()] += fmt.Sprintln(labelText(m), value)
			}
		}
	}
	return out
}

// labelText formats the labels of a series, which a registry returns in order.
func labelText(m *dto.Metric) string {
	var pairs []string
	for _, l := range m.GetLabel() {
		pairs = append(pairs, l.GetName()+"="+l.GetValue())
	}
	return strings.Join(pairs, ",")
}
