package p2p

import (
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
)

func TestGossipParams(t *testing.T) {
	for _, c := range []struct{ n, d, dlo, dhi, dout, dscore, dlazy int }{
		{1, 2, 1, 6, 0, 2, 6},
		{2, 2, 1, 6, 0, 2, 6},
		{3, 2, 1, 6, 0, 2, 6},
		{4, 3, 2, 7, 0, 3, 6},
		{5, 4, 3, 8, 1, 4, 6},
		{20, 4, 3, 8, 1, 4, 6},
		{50, 4, 3, 8, 1, 4, 6},
		{51, 8, 6, 12, 3, 6, 12},
		{1024, 8, 6, 12, 3, 6, 12},
	} {
		p := gossip.Params(c.n)
		got := []int{p.D, p.Dlo, p.Dhi, p.Dout, p.Dscore, p.Dlazy}
		if want := []int{c.d, c.dlo, c.dhi, c.dout, c.dscore, c.dlazy}; !slices.Equal(got, want) {
			t.Errorf("n = %d: D, Dlo, Dhi, Dout, Dscore, Dlazy = %v, want %v", c.n, got, want)
		}
		if p.HeartbeatInterval != 500*time.Millisecond || p.HeartbeatInitialDelay != 50*time.Millisecond || p.HistoryLength != 10 || p.HistoryGossip != 3 {
			t.Errorf("n = %d: heartbeat %s, first %s, history %d, gossip %d", c.n, p.HeartbeatInterval, p.HeartbeatInitialDelay, p.HistoryLength, p.HistoryGossip)
		}
	}
	for n := range fastpay.MaxMembers + 1 {
		// Pubsub refuses to start if these constraints are violated.
		if p := gossip.Params(n); p.Dout >= p.Dlo || p.Dout >= p.D/2 || p.Dlo > p.D || p.D > p.Dhi || p.Dscore > p.Dhi {
			t.Errorf("n = %d: pubsub refuses %+v", n, p)
		}
	}
}

// This checks the numbers in the comments of internal/gossip/score.go.
func TestScoresOfOffences(t *testing.T) {
	offence := func(kind gossip.Kind, rejected float64) float64 {
		p := gossip.TopicScoreParams(kind)
		return p.TopicWeight * p.InvalidMessageDeliveriesWeight * rejected * rejected
	}
	if s := offence(gossip.Cert, 1); s != gossip.GossipThreshold {
		t.Errorf("one rejected CertBatch costs %v, want %v", s, gossip.GossipThreshold)
	}
	if s := offence(gossip.Tx, 5); s != gossip.GossipThreshold {
		t.Errorf("five rejected tx messages cost %v, want %v", s, gossip.GossipThreshold)
	}
	if s := offence(gossip.Cert, 3); s >= gossip.GraylistThreshold {
		t.Errorf("three rejected CertBatches cost %v, want less than the graylist threshold %v", s, gossip.GraylistThreshold)
	}
	if s := offence(gossip.Cert, 2) + gossip.ValidatorScore; s != 0 {
		t.Errorf("a validator has %v after two rejected CertBatches, want 0", s)
	}
	misbehaved := func(times float64) float64 {
		excess := max(times-gossip.BehaviourThreshold, 0)
		return gossip.BehaviourWeight * excess * excess
	}
	const restart = 2 * gossip.Kinds // a graft within 10 s of a prune counts twice
	if s := misbehaved(8 * restart); s != 0 {
		t.Errorf("eight restarts at once cost %v, want nothing", s)
	}
	if s := misbehaved(8*restart + 16); s >= gossip.GraylistThreshold {
		t.Errorf("a flood of grafts costs %v, want less than the graylist threshold %v", s, gossip.GraylistThreshold)
	}
	decay := gossip.ScoreParams(nil).BehaviourPenaltyDecay
	if peak := restart / (1 - decay*decay); peak > gossip.BehaviourThreshold {
		t.Errorf("restarts two seconds apart add up to %v, above the threshold of %v", peak, gossip.BehaviourThreshold)
	}
	for kind := range gossip.Kind(gossip.Kinds) {
		p := gossip.TopicScoreParams(kind)
		if p.FirstMessageDeliveriesWeight != 0 || p.MeshMessageDeliveriesWeight != 0 || p.TimeInMeshWeight != 0 {
			t.Errorf("topic %s scores deliveries: a small network would prune its own mesh", kind)
		}
	}
}
