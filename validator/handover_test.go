package validator

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// fullNode takes many transactions at once, but for as many as it has no room for.
type fullNode struct {
	*fakeChain
	refuse int      // of the next ones
	reason error    // for which it does
	slots  []uint64 // of the transactions that it took
}

func (n *fullNode) SendAll(_ context.Context, raws [][]byte) ([]common.Hash, []error) {
	errs := make([]error, len(raws))
	for i, raw := range raws {
		if n.refuse > 0 {
			n.refuse--
			errs[i] = n.reason
			continue
		}
		tx, err := tx76.Decode(raw)
		if err != nil {
			errs[i] = err
			continue
		}
		n.slots = append(n.slots, tx.Nonce)
	}
	return make([]common.Hash, len(raws)), errs
}

// took returns the slots of what was taken since the last time.
func (n *fullNode) took() []uint64 {
	slots := n.slots
	n.slots = nil
	return slots
}

// settling is a settler that tests call, and their clock.
type settling struct {
	*world
	*settler
	node *fullNode
	now  time.Time
}

func newSettling(t *testing.T) *settling {
	w := newWorld(t)
	s := &settling{world: w, node: &fullNode{fakeChain: w.chain, reason: tempo.ErrRefused}, now: time.Unix(1_000, 0)}
	cfg := w.config(w.store(vfs.NewMem()))
	cfg.Chain, cfg.Now = s.node, func() time.Time { return s.now }
	cfg.Settlement.InOrder, cfg.Settlement.BlockTime, cfg.Settlement.PerPayer = true, time.Minute, 100
	v, err := New(cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, v.node.Close()) })
	s.settler, err = newSettler(v)
	require.NoError(t, err)
	v.replica.Advance(fastpay.ChainView{Latest: at(1), Finalized: at(1)}, s.now)
	return s
}

// lane returns a payer's payments in the first slots of its lane.
func (s *settling) lane(payer, slots int) (txs []*fastpay.Tx) {
	s.t.Helper()
	for seq := range uint64(slots) {
		tx := s.tx(payer, seq, "")
		if seq > 0 {
			env := tx.Envelope()
			env.Prev = txs[seq-1].ID()
			var err error
			tx, err = s.rules.SignTx(env, s.key("payer", payer))
			require.NoError(s.t, err)
		}
		txs = append(txs, tx)
	}
	return txs
}

// certify shows the validator payments and their votes.
func (s *settling) certify(txs ...*fastpay.Tx) {
	s.t.Helper()
	require.NoError(s.t, s.v.replica.Update(func(b *fastpay.Board) {
		for _, tx := range txs {
			require.NoError(s.t, b.AddTx(tx))
			require.NoError(s.t, b.AddBatch(s.batch(tx.ID())))
		}
	}))
}

func (s *settling) stage(tx *fastpay.Tx) (stage fastpay.Stage) {
	s.v.replica.Read(func(b *fastpay.Board) { stage = b.Stage(tx.ID()) })
	return stage
}

// pass lets time pass and the settler look at what is due.
func (s *settling) pass(d time.Duration) {
	s.now = s.now.Add(d)
	s.settler.settle(s.t.Context(), s.due())
}

// TestWhatStandsOnRefusedGoesAgainWithIt: a node that gets room while it answers takes
// payments without the one below them in their lane. It may drop them for the gap, so they
// do not count as handed over.
func TestWhatStandsOnRefusedGoesAgainWithIt(t *testing.T) {
	s := newSettling(t)
	txs := s.lane(0, 3)
	s.certify(txs...)
	s.node.refuse = 1
	require.False(t, s.settler.settle(t.Context(), s.follow()))
	require.Equal(t, []uint64{1, 2}, s.node.took())
	for _, tx := range txs {
		require.Equal(t, fastpay.StageCertified, s.stage(tx))
		done, tried := s.v.Submission(tx.ID())
		require.True(t, tried)
		require.Equal(t, "error", done.Result)
		require.ErrorIs(t, done.Err, tempo.ErrRefused)
	}

	s.pass(settleInterval)
	require.Equal(t, []uint64{0, 1, 2}, s.node.took())
	for _, tx := range txs {
		require.Equal(t, fastpay.StageQueuedOnchain, s.stage(tx))
	}
	s.pass(s.patience() - time.Second)
	require.Empty(t, s.node.took(), "they are given time")
	s.pass(time.Second)
	require.Equal(t, []uint64{0, 1, 2}, s.node.took(), "the node may have lost them")
}

// TestParentIsFollowedToo: a parent that is certified while what stands on it is handed over
// goes with it, and goes again if the node loses it alone.
func TestParentIsFollowedToo(t *testing.T) {
	s := newSettling(t)
	env := s.tx(0, 0, "").Envelope()
	env.Recipient = s.tx(1, 0, "").Sender()
	parent, err := s.rules.SignTx(env, s.key("payer", 0))
	require.NoError(t, err)
	child := s.tx(1, 0, "", parent.ID())
	s.certify(child)
	fresh := s.follow()
	s.certify(parent)
	require.True(t, s.settler.settle(t.Context(), fresh))
	require.Len(t, s.node.took(), 2)

	s.v.replica.Advance(fastpay.ChainView{Latest: at(2), Outcomes: []tx76.Outcome{outcomeOf(s.committee, child, 2)}}, s.now)
	require.Empty(t, s.follow(), "the parent is known")
	s.pass(s.patience())
	require.Len(t, s.node.took(), 1)
}

// TestOutbidPaymentsGoAgain: a payment that the node refused for its price is not there. It is submitted
// again until the node takes it, and whoever watches the validator is told.
func TestOutbidPaymentsGoAgain(t *testing.T) {
	s := newSettling(t)
	txs := s.lane(0, 2)
	s.certify(txs...)
	s.node.refuse, s.node.reason = 4, fmt.Errorf("%w: node says \"transaction underpriced\"", tempo.ErrOutbid)
	s.settler.settle(t.Context(), s.follow())
	s.pass(settleInterval)
	require.Empty(t, s.node.took())
	finding := s.v.judgePrice(health.OK)
	require.Equal(t, health.Degraded, finding.Severity)
	require.Contains(t, finding.Text, "refused 2 certified payments")
	for _, tx := range txs {
		require.Equal(t, fastpay.StageCertified, s.stage(tx))
		done, _ := s.v.Submission(tx.ID())
		require.Equal(t, Submission{Attempts: 2, Last: s.now, Result: outbid, Err: s.node.reason}, done)
	}

	s.pass(settleInterval)
	require.Equal(t, []uint64{0, 1}, s.node.took())
	require.Equal(t, health.OK, s.v.judgePrice(health.Degraded).Severity)

	s.node.refuse = 2
	s.pass(s.patience())
	require.Equal(t, health.Degraded, s.v.judgePrice(health.OK).Severity, "others have pushed them out of the pool")
	s.v.submissions.end(txs[0].ID(), fastpay.StageIncluded)
	s.v.submissions.end(txs[1].ID(), fastpay.StageExpired)
	require.Equal(t, health.OK, s.v.judgePrice(health.Degraded).Severity, "another member has settled one, and one is over")
}
