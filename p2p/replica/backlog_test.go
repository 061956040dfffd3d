package replica_test

import (
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// backlogPeer is a Replica whose clock and chain node a test controls.
type backlogPeer struct {
	*world
	*replica.Replica
	registry *prometheus.Registry
	now      int64
}

func newBacklogPeer(t *testing.T, now int64) *backlogPeer {
	p := &backlogPeer{world: newWorld(t), registry: prometheus.NewRegistry(), now: now}
	p.Replica = p.replica(func(cfg *replica.Config) {
		cfg.Registerer, cfg.Wall = p.registry, func() time.Time { return time.Unix(p.now, 0) }
		cfg.Now = func() time.Time { return time.Unix(p.now, 0).Add(2 * time.Hour) } // the backlog must not depend on it
		cfg.Limits.Settled = 1
	})
	return p
}

// block reports a finalized block whose number equals its time.
func (p *backlogPeer) block(at uint64, executes ...*fastpay.Tx) {
	var outcomes []tx76.Outcome
	for _, tx := range executes {
		outcomes = append(outcomes, p.settles(tx, at))
	}
	b := fastpay.Block{Number: at, Time: at}
	p.Advance(fastpay.ChainView{Latest: b, Finalized: b, Outcomes: outcomes}, time.Unix(p.now, 0))
}

func (p *backlogPeer) certify(txs ...*fastpay.Tx) {
	require.NoError(p.t, p.Update(func(b *fastpay.Board) {
		for _, tx := range txs {
			require.NoError(p.t, b.AddQC(p.qc(tx)))
		}
	}))
}

// readLanes reports that the lanes of payments are unused.
func (p *backlogPeer) readLanes(txs ...*fastpay.Tx) {
	require.NoError(p.t, p.Update(func(b *fastpay.Board) {
		for _, tx := range txs {
			b.NoteNonce(tx.Lane(), 0, b.Finalized())
		}
	}))
}

func TestBacklogFollowsTheOldestPayment(t *testing.T) {
	p := newBacklogPeer(t, 1_000)
	txs := p.txs(3)
	p.block(1_000)
	add(t, p.Replica, txs[2]) // without a QC it does not count
	p.certify(txs[0])
	p.now = 1_010
	p.certify(txs[1])
	p.readLanes(txs...)
	p.now = 1_030
	p.block(1_030)
	const s = time.Second
	require.Equal(t, health.Backlog{Payments: 2, Oldest: txs[0].ID().Hex(), Age: 30 * s, Left: 3_970 * s, Stalled: 30 * s}, p.Backlog())

	p.now = 1_031
	p.block(1_031, txs[0])
	require.Equal(t, health.Backlog{Payments: 1, Oldest: txs[1].ID().Hex(), Age: 21 * s, Left: 3_969 * s}, p.Backlog())

	p.now = 5_000
	p.block(5_000)
	p.readLanes(txs[1:]...)
	require.Zero(t, p.Backlog())
	require.Equal(t, 1.0, counter(t, p.registry, "allegro_certified_expired_total"))
}

func TestBacklogIsQuietWhileAPeerCatchesUp(t *testing.T) {
	t.Run("its chain node is behind", func(t *testing.T) {
		p := newBacklogPeer(t, 4_000)
		tx := p.tx(0, 0, "")
		p.block(1_000)
		p.certify(tx)
		p.readLanes(tx)
		p.now = 4_300
		p.block(3_000)
		require.Zero(t, p.Backlog().Age)
	})
	t.Run("the lane has not been read", func(t *testing.T) {
		p := newBacklogPeer(t, 1_000)
		p.block(1_000)
		p.certify(p.tx(0, 0, ""))
		p.now = 1_300
		p.block(1_300)
		require.Equal(t, health.Backlog{Payments: 1}, p.Backlog())
	})
	t.Run("the payment expired long ago", func(t *testing.T) {
		p := newBacklogPeer(t, 9_000)
		tx := p.tx(0, 0, "")
		p.block(9_000)
		p.certify(tx)
		p.readLanes(tx)
		require.Zero(t, p.Backlog())
		require.Zero(t, counter(t, p.registry, "allegro_certified_expired_total"))
	})
}

// The peer's chain node has failed for five minutes, and then reports that the payment is still not executed.
func TestBacklogCountsTheTimeBeforeALaneIsRead(t *testing.T) {
	p := newBacklogPeer(t, 1_000)
	tx := p.tx(0, 0, "")
	p.block(1_000)
	p.certify(tx)
	p.now = 1_300
	require.Empty(t, p.Backlog().Oldest)
	p.block(1_300)
	p.readLanes(tx)
	require.Equal(t, 5*time.Minute, p.Backlog().Age)
}

func TestBacklogKeepsTheOrderOfSkippedPayments(t *testing.T) {
	p := newBacklogPeer(t, 1_000)
	txs := p.txs(2)
	p.block(1_000)
	p.certify(txs...)
	p.readLanes(txs[1])
	require.Equal(t, txs[1].ID().Hex(), p.Backlog().Oldest)
	p.readLanes(txs[0])
	require.Equal(t, txs[0].ID().Hex(), p.Backlog().Oldest)
}
