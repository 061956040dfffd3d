package validator

import (
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// pinNext pins the next block, which has the changes in u.
func (w *fixture) pinNext(e *engine, u tempo.Update) {
	u.Finalized, u.FinalizedSeen = w.chain.block(e.header.Number+1, 0), time.Now()
	u.Latest = u.Finalized
	e.pin(u)
}

func TestUnfundedBurstCostsOneReadEach(t *testing.T) {
	const burst = 200
	w := newFixture(t)
	e := w.openEngine(w.validator(w.store(vfs.NewMem())))
	charged := make(map[p2p.PeerID]int)
	w.chain.broke, e.charge = true, func(from p2p.PeerID) { charged[from]++ }
	for payer := range burst {
		e.decide([]request{{tx: w.tx(payer, 0, ""), received: time.Now(), from: "stranger"}})
	}
	for range 3 {
		w.serveReads(e)
		w.pinNext(e, tempo.Update{Followed: tx76.NewAccounts()}) // the snapshot forgets all accounts
	}
	require.Equal(t, float64(burst), testutil.ToFloat64(e.metrics.reads.WithLabelValues("lane", "ok")))
	require.LessOrEqual(t, testutil.ToFloat64(e.metrics.reads.WithLabelValues("policy", "ok")), float64(maxEagerReads))
	require.Equal(t, map[p2p.PeerID]int{"stranger": burst}, charged)

	w.chain.broke = false
	lucky := w.tx(7, 0, "")
	w.pinNext(e, tempo.Update{Touched: []common.Address{lucky.Sender()}})
	w.serveReads(e)
	require.Len(t, e.outbox, 1)
	require.Equal(t, lucky.ID(), e.outbox[0].Tx.ID())
}

func TestDormantPaymentsAreEvictedFirstAndExpire(t *testing.T) {
	w, p := newFixture(t), newPool(2)
	honest := w.tx(0, 0, "")
	p.add(honest)
	for payer := range 5 {
		tx := w.tx(1+payer, 0, "")
		p.add(tx)
		p.setDormant(tx, true)
	}
	require.Equal(t, []*fastpay.Tx{honest}, p.all())
	p.wake(nil, honest.Envelope().ValidBefore)
	require.Equal(t, 1, p.len())
}

// Every answer of the node arrives one block late.
func TestLateReadsAreBroughtUpToDate(t *testing.T) {
	for spent, votes := range map[uint64]int{95: 1, 96: 0} {
		w := newFixture(t)
		e := w.openEngine(w.validator(w.store(vfs.NewMem())))
		tx := w.tx(0, 0, "") // 5 of 100
		e.decide([]request{{tx: tx, received: time.Now()}})
		change := tempo.Update{Balances: []tx76.BalanceChange{{Account: tx.Sender(), Token: asset, Out: *uint256.NewInt(spent)}}}
		for reads := 0; len(e.reads) > 0; reads++ {
			require.Less(t, reads, 8, "the results are discarded")
			results := e.read(t.Context(), <-e.reads)
			w.pinNext(e, change)
			change = tempo.Update{}
			e.takeReads(results)
		}
		require.Len(t, e.outbox, votes)
	}
}

func TestSettlementDoesNotWaitForAnEvictedPredecessor(t *testing.T) {
	w := newFixture(t)
	e, tx := w.openEngine(w.validator(w.store(vfs.NewMem()))), w.tx(0, 3, "")
	e.snap.SetAccount(tx.Lane(), fastpay.Account{Nonce: 3, Tip: tx.Envelope().Prev, Balance: *uint256.NewInt(100)})
	e.decide([]request{{tx: tx, received: time.Now()}})
	w.serveReads(e)
	require.NoError(t, e.replica.Update(func(b *fastpay.Board) {
		require.NoError(t, b.AddBatch(w.batch(tx.ID())))
		_, complete := b.PendingClosure(tx.ID())
		require.True(t, complete)
	}))
}

// Rule 1 repeats a stored vote at any nonce.
func TestStoredVoteDoesNotRaiseTheNonce(t *testing.T) {
	w := newFixture(t)
	e, tx := w.openEngine(w.validator(w.store(vfs.NewMem()))), w.tx(0, 3, "")
	require.NoError(t, e.replica.Update(func(*fastpay.Board) { e.seats.of(w.committee.ID()).ledger.Record(&fastpay.Promise{Tx: tx}) }))
	e.decide([]request{{tx: tx}})
	w.serveReads(e)
	require.Len(t, e.outbox, 1)
	require.NoError(t, e.replica.Update(func(b *fastpay.Board) {
		require.NoError(t, b.AddBatch(w.batch(tx.ID())))
		_, complete := b.PendingClosure(tx.ID())
		require.False(t, complete)
	}))
}

// The first payment of a lane arrives last, and each payment has another payee.
func TestSuccessorsAreReadAheadOnlyForAFundedPayer(t *testing.T) {
	const successors = 5
	for _, broke := range []bool{false, true} {
		w := newFixture(t)
		e := w.openEngine(w.validator(w.store(vfs.NewMem())))
		w.chain.broke = broke
		lane := []*fastpay.Tx{w.tx(0, 0, "")}
		for i := range successors {
			env := lane[i].Envelope()
			env.Seq, env.Prev, env.Recipient = env.Seq+1, lane[i].ID(), common.Address{1, byte(i)}
			tx, err := w.rules.SignTx(env, w.key("payer", 0))
			require.NoError(t, err)
			lane = append(lane, tx)
			e.pool.add(tx)
		}
		require.Equal(t, lane[1:], e.pool.successors(lane[0]))
		keys := func() (keys []readKey) {
			e.replica.Read(func(b *fastpay.Board) { keys = e.keysAhead(b, e.seats.of(w.committee.ID()), lane[0]) })
			return keys
		}
		require.Empty(t, keys(), "the payer's balance is unknown")
		e.decide([]request{{tx: lane[0], received: time.Now()}})
		e.takeReads(e.read(t.Context(), <-e.reads)[:1])
		if broke {
			require.Empty(t, keys())
		} else {
			require.Len(t, keys(), successors)
		}
	}
}
