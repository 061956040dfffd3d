package replica_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// completing is a running payee that has received only the last payment of each lane, and a validator that has the others.
type completing struct {
	*replica.Replica
	world     *world
	net       *fakeNet
	validator *replica.Replica
	payers    int
}

// slowNode is a chain node on which no lane is used.
type slowNode struct {
	replica.LaneReader
	delay time.Duration
}

func (n slowNode) NonceAt(context.Context, uint64, common.Hash, common.Address, uint256.Int) (uint64, error) {
	time.Sleep(n.delay)
	return 0, nil
}

func newCompleting(t *testing.T, node slowNode) (p *completing, stop func()) {
	w := newWorld(t)
	p = &completing{world: w, net: newFakeNet(), validator: w.replica(nil), Replica: w.replica(func(c *replica.Config) { c.Chain, c.Jitter = node, func() float64 { return 0.5 } })}
	p.net.join("validator", w.key(0), serve(p.validator))
	block := fastpay.Block{Hash: common.Hash{1}, Time: 1_000}
	p.Advance(fastpay.ChainView{Latest: block, Finalized: block}, time.Now())
	stop = running(t, p.Replica, p.net)
	synctest.Wait() // the read after that block must not race with the payments
	return p, stop
}

// receive adds a payment of a new payer to the payee, and its predecessors to the validator.
func (p *completing) receive(t *testing.T, predecessors int, parents ...fastpay.ID) fastpay.ID {
	p.payers++
	w, tx := p.world, p.world.tx(p.payers, 0, "", parents...)
	for range predecessors {
		require.NoError(t, p.validator.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(w.qc(tx))) }))
		env := tx.Envelope()
		env.Seq, env.Prev = env.Seq+1, tx.ID()
		var err error
		tx, err = w.rules.SignTx(env, w.payer(p.payers))
		require.NoError(t, err)
	}
	require.NoError(t, p.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(w.qc(tx))) }))
	return tx.ID()
}

// start passes payments to Complete under the Board's lock, as an order book does.
func (p *completing) start(ids []fastpay.ID) {
	p.Read(func(*fastpay.Board) {
		for _, id := range ids {
			p.Complete(id)
		}
	})
}

// complete passes payments to Complete, and returns the requests of the next half second by kind.
func (p *completing) complete(ids ...fastpay.ID) map[p2p.SyncKind]int {
	before := len(p.net.requests(""))
	p.start(ids)
	time.Sleep(490 * time.Millisecond) // in virtual time
	requests := make(map[p2p.SyncKind]int)
	for _, req := range p.net.requests("")[before:] {
		requests[req.Kind]++
	}
	return requests
}

func (p *completing) requireComplete(t *testing.T, ids []fastpay.ID) {
	t.Helper()
	p.Read(func(b *fastpay.Board) {
		for _, id := range ids {
			_, complete := b.PendingClosure(id)
			require.True(t, complete)
		}
	})
}

// read has the lanes of payments read from the chain node.
func (p *completing) read(t *testing.T, ids ...fastpay.ID) {
	p.AskNode()
	require.NoError(t, p.Wait(t.Context(), func(b *fastpay.Board) bool { return !slices.ContainsFunc(ids, b.Unread) }))
}

// await passes payments to Complete together, and returns the virtual time until they lack nothing.
func (p *completing) await(t *testing.T, ids ...fastpay.ID) time.Duration {
	began := time.Now()
	p.start(ids)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	require.NoError(t, p.Wait(ctx, func(b *fastpay.Board) bool {
		return !slices.ContainsFunc(ids, func(id fastpay.ID) bool { return !b.Lack(id).None() })
	}))
	return time.Since(began)
}

// Single predecessors are fetched together by id. Longer gaps take a request each, and more of them than fit into a batch
// are completed without a further call. A dependency that nobody has does not hold up the others.
func TestPaymentsAreCompletedTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, stop := newCompleting(t, slowNode{})
		defer stop()
		ids := []fastpay.ID{p.receive(t, 0, fastpay.ID{1})}
		for i := range 100 {
			ids = append(ids, p.receive(t, []int{3, 1, 1, 1, 1}[i%5]))
		}
		p.read(t, ids...)
		requests := p.complete(ids...)
		p.requireComplete(t, ids[1:])
		require.Equal(t, 20, requests[p2p.SyncLane])
		require.Less(t, requests[p2p.SyncIDs], 10)
	})
}

// Many gaps share one request per slot. A longer one among them still gets a request for its lane.
func TestManyGapsAreFetchedByID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, stop := newCompleting(t, slowNode{})
		defer stop()
		ids := []fastpay.ID{p.receive(t, 50)}
		for i := range 40 {
			ids = append(ids, p.receive(t, 11+i%2))
		}
		p.read(t, ids...)
		requests := p.complete(ids...)
		p.requireComplete(t, ids)
		require.Equal(t, map[p2p.SyncKind]int{p2p.SyncIDs: 12, p2p.SyncLane: 1}, requests)
	})
}

// 200 customers a second have each made two other payments.
func TestCompletionKeepsUpWithinTheValidatorsRateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, stop := newCompleting(t, slowNode{})
		defer stop()
		var ids []fastpay.ID
		for range 250 {
			ids = append(ids, p.receive(t, 2))
		}
		p.read(t, ids...)
		for _, id := range ids {
			p.Complete(id)
			time.Sleep(5 * time.Millisecond) // in virtual time
		}
		require.Less(t, p.await(t, ids...), 500*time.Millisecond)
		require.Less(t, len(p.net.requests("")), 120, "a validator accepts 100 at once, and 50 a second")
	})
}

func TestCompletionWaitsOnlyForRoundTrips(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const node = time.Millisecond
		p, stop := newCompleting(t, slowNode{delay: node})
		defer stop()
		for gap := 1; gap < 5; gap++ {
			p.Complete(p.receive(t, 1))
			time.Sleep(2 * node) // in virtual time, until its fetch is in progress
			require.Equal(t, node+roundTrip, p.await(t, p.receive(t, gap)))
			synctest.Wait()
		}
	})
}

func TestSilentValidatorDelaysOnlyOneCompletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, stop := newCompleting(t, slowNode{})
		defer stop()
		p.net.join("silent", p.world.key(1), silent)
		for range 2 {
			require.Greater(t, p.await(t, p.receive(t, 1)), 300*time.Millisecond)
			require.Equal(t, roundTrip, p.await(t, p.receive(t, 1)))
			time.Sleep(10 * time.Second) // in virtual time, until it gets another chance
		}
	})
}

func TestNewPayersAreReadAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, stop := newCompleting(t, slowNode{})
		defer stop()
		began := time.Now()
		for _, payers := range []int{1, 1, 300} {
			var ids []fastpay.ID
			for range payers {
				ids = append(ids, p.receive(t, 0))
			}
			p.read(t, ids...)
		}
		require.Zero(t, time.Since(began))
	})
}

func TestUnavailableDependencyIsRequestedOnceASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, stop := newCompleting(t, slowNode{})
		defer stop()
		p.validator = p.world.replica(nil) // not the one that is connected
		id := p.receive(t, 2)
		once := map[p2p.SyncKind]int{p2p.SyncLane: 1}
		require.Equal(t, once, p.complete(id, id, id))
		require.Empty(t, p.complete(id))
		time.Sleep(time.Second)
		require.Equal(t, once, p.complete(id))

		add(t, p.Replica, p.world.tx(p.payers, 0, ""))
		require.Equal(t, map[p2p.SyncKind]int{p2p.SyncIDs: 1}, p.complete(id), "a new request does not wait")
	})
}

// A payment and its eight parents lack nine lanes, which is more than a batch holds, and nobody has them.
func TestAttemptWithManyUnavailableLanesEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, stop := newCompleting(t, slowNode{})
		defer stop()
		w := p.world
		third := func(payer int, to common.Address, parents ...fastpay.ID) fastpay.ID {
			env := w.tx(payer, 0, "", parents...).Envelope()
			env.Seq, env.Prev, env.Recipient = 2, fastpay.ID{byte(payer), 1}, to
			tx, err := w.rules.SignTx(env, w.payer(payer))
			require.NoError(t, err)
			require.NoError(t, p.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(w.qc(tx))) }))
			return tx.ID()
		}
		var parents []fastpay.ID
		for i := range fastpay.MaxParents {
			parents = append(parents, third(1+i, w.tx(0, 0, "").Sender()))
		}
		slices.SortFunc(parents, fastpay.ID.Cmp)
		require.NotEmpty(t, p.complete(third(0, common.HexToAddress("0xb0b"), parents...)))
		require.Empty(t, p.complete())
	})
}

// A caller repeats its call once, when the lane has been read. That suffices even if the first attempt is just ending.
func TestCallAfterTheLaneIsReadIsNotLost(t *testing.T) {
	for delay := 5 * time.Millisecond; delay < 300*time.Millisecond; delay += 10 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			p, stop := newCompleting(t, slowNode{delay: delay})
			defer stop()
			id := p.receive(t, 1)
			p.Complete(id)
			require.NoError(t, p.Wait(t.Context(), func(b *fastpay.Board) bool { return !b.Unread(id) }))
			p.complete(id)
			p.requireComplete(t, []fastpay.ID{id})
		})
	}
}

func TestCompleteCreditsFetchesPredecessors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, stop := newCompleting(t, slowNode{})
		defer stop()
		var ids []fastpay.ID
		for i := range 20 {
			ids = append(ids, p.receive(t, i%4))
		}
		require.NoError(t, p.CompleteCredits(t.Context(), p.net, common.HexToAddress("0xb0b")))
		p.requireComplete(t, ids)
	})
}

// A deadline that is too near to wait for the rate limit ends the fetch.
func TestCompleteCreditsKeepsTheRateLimitBeforeADeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, stop := newCompleting(t, slowNode{})
		defer stop()
		var ids []fastpay.ID
		for payer := range 64 {
			tx := p.world.tx(payer, 0, "")
			env := tx.Envelope()
			env.Seq, env.Prev = 100, tx.ID() // too long a gap to fetch by id
			tx, err := p.world.rules.SignTx(env, p.world.payer(payer))
			require.NoError(t, err)
			require.NoError(t, p.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(p.world.qc(tx))) }))
			ids = append(ids, tx.ID())
		}
		p.read(t, ids...)
		ctx, cancel := context.WithTimeout(t.Context(), 11*roundTrip)
		defer cancel()
		require.Error(t, p.CompleteCredits(ctx, p.net, common.HexToAddress("0xb0b")))
		require.Less(t, len(p.net.requests("")), len(ids))
	})
}
