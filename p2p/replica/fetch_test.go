package replica_test

import (
	"context"
	"crypto/ed25519"
	"encoding/binary"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

func (w *world) key(signer int) ed25519.PublicKey { return w.committee.Key(signer) }

// holds reports whether a Replica holds a payment, and its QC.
func holds(r *replica.Replica, tx *fastpay.Tx) (held, certified bool) {
	r.Read(func(b *fastpay.Board) {
		_, held = b.Tx(tx.ID())
		_, certified = b.QC(tx.ID())
	})
	return held, certified
}

// equal waits until two Replicas hold the same payments and QCs.
func equal(t *testing.T, r, like *replica.Replica) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	want := syncOf(t, like, p2p.SyncRequest{Kind: p2p.SyncDigests}).Digests
	err := r.Wait(ctx, func(b *fastpay.Board) bool {
		got := b.Digests()
		return slices.Equal(got[:], want)
	})
	require.NoError(t, err, "the Replicas do not agree")
}

// A catch-up reads all of a peer's pages, with votes and QCs.
func TestCatchUpTakesEverything(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		source, r := w.replica(nil), w.replica(nil)
		txs := w.txs(600)
		add(t, source, txs...)
		require.NoError(t, source.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(w.qc(txs[599]))) }))
		n := newFakeNet()
		peer := n.join("source", w.key(0), serve(source))
		require.NoError(t, r.CatchUp(t.Context(), n, peer))
		equal(t, r, source)
		require.Len(t, n.requests("source"), 4, "one request for names, and three for payments")
	})
}

// A response does not report that its size limit has cut it. The catch-up would then move its cursor past the omitted payments.
func TestCatchUpInALargeCommitteeOmitsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, n := newWorldOf(t, 20), newFakeNet()
		source, r := w.replica(nil), w.replica(nil)
		txs := w.txs(p2p.MaxSyncItems)
		add(t, source, txs...)
		var ids []fastpay.ID
		for _, tx := range txs {
			ids = append(ids, tx.ID())
		}
		require.NoError(t, source.Update(func(b *fastpay.Board) {
			for signer := range w.committee.Len() {
				require.NoError(t, b.AddBatch(w.batch(signer, ids...)))
			}
		}))
		cut := syncOf(t, source, p2p.SyncRequest{Kind: p2p.SyncIDs, IDs: ids})
		require.Less(t, len(cut.Items), len(ids), "the payments must not fit into one response")

		require.NoError(t, r.CatchUp(t.Context(), n, n.join("source", w.key(0), serve(source))))
		for i, tx := range txs {
			_, certified := holds(r, tx)
			require.True(t, certified, "payment %d", i)
		}
	})
}

// One validator rejoins repeatedly and sends endless pages, as do many other peers, and one never responds. An honest
// validator that joins last is still caught up with immediately. Each endless peer gets one request at a time, and none
// delays shutdown.
func TestEndlessPeerDoesNotBlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		source, r := w.replica(nil), w.replica(nil)
		add(t, source, w.txs(3)...)
		n := newFakeNet()
		decoy := w.tx(50, 0, "")
		endless := func(_ context.Context, req p2p.SyncRequest) (p2p.SyncResponse, error) {
			page := uint64(1)
			if len(req.Cursor) == 8 {
				page += binary.BigEndian.Uint64(req.Cursor)
			}
			return p2p.SyncResponse{Items: []p2p.SyncItem{{Tx: decoy}}, Next: binary.BigEndian.AppendUint64(nil, page), More: true}, nil
		}
		stop := running(t, r, n)
		member := n.join("endless", w.key(0), endless)
		for range 30 {
			r.PeerEvent(p2p.PeerEvent{Joined: true, Peer: member})
		}
		r.PeerEvent(p2p.PeerEvent{Joined: true, Peer: n.join("silent", w.key(1), silent)})
		for i := range 20 {
			r.PeerEvent(p2p.PeerEvent{Joined: true, Peer: n.join(p2p.PeerID(fmt.Sprint("stranger", i)), nil, endless)})
		}
		began := time.Now()
		r.PeerEvent(p2p.PeerEvent{Joined: true, Peer: n.join("honest", w.key(2), serve(source))})
		require.NoError(t, r.Wait(t.Context(), func(b *fastpay.Board) bool { return b.Len() == 4 }))
		require.Less(t, time.Since(began), time.Second)
		before := len(n.requests("endless"))
		time.Sleep(time.Second)
		require.LessOrEqual(t, len(n.requests("endless"))-before, 51, "a request takes 20 ms")
		stop()
	})
}

// A sync ends if a peer reports more data but repeats its cursor.
func TestRepeatedCursorEndsASync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		n := newFakeNet()
		peer := n.join("stuck", nil, func(context.Context, p2p.SyncRequest) (p2p.SyncResponse, error) {
			return p2p.SyncResponse{Next: []byte{1}, More: true}, nil
		})
		require.NoError(t, w.replica(nil).CatchUp(t.Context(), n, peer))
		require.Len(t, n.requests(""), 2)
	})
}

// After a short delay for gossip, the Replica fetches the unknown payments in a vote batch. It queries validators first
// and skips an unresponsive one. Uncertified payments go to OnPayment, and known ones are not requested.
func TestVotedPaymentsAreFetched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		source := w.replica(nil)
		received := make(chan fastpay.ID, 10)
		r := w.replica(func(cfg *replica.Config) {
			cfg.OnPayment = func(_ context.Context, tx *fastpay.Tx) { received <- tx.ID() }
		})
		txs := w.txs(3)
		add(t, source, txs...)
		require.NoError(t, source.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(w.qc(txs[2]))) }))
		add(t, r, txs[0])
		n := newFakeNet()
		n.join("mirror", nil, silent)
		n.join("silent", w.key(1), silent)
		n.join("source", w.key(2), serve(source))
		stop := running(t, r, n)
		require.NoError(t, r.GossipBatch("peer", w.batch(0, txs[0].ID(), txs[1].ID(), txs[2].ID())))
		require.NoError(t, r.Wait(t.Context(), func(b *fastpay.Board) bool { return b.Len() == 3 }))
		require.Equal(t, txs[1].ID(), <-received, "a payment without a QC is to be decided on")
		require.Empty(t, received)
		for _, req := range n.requests("") {
			require.Equal(t, p2p.SyncIDs, req.Kind)
			require.NotContains(t, req.IDs, txs[0].ID())
		}
		require.Empty(t, n.requests("mirror"), "validators are queried first")
		r.Read(func(b *fastpay.Board) {
			for _, tx := range txs {
				_, voted := b.Certificate(tx.ID(), 0)
				require.True(t, voted, "the vote that came first counts")
			}
		})
		stop()
	})
}

// A payment that arrives just after its vote is not requested.
func TestGossipInTimeIsNotFetched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.replica(nil)
		n := newFakeNet()
		n.join("member", w.key(0), silent)
		stop := running(t, r, n)
		tx := w.tx(0, 0, "")
		require.NoError(t, r.GossipBatch("peer", w.batch(0, tx.ID())))
		time.Sleep(20 * time.Millisecond)
		require.NoError(t, r.GossipPayment("peer", fastpay.Payment{Tx: tx}))
		time.Sleep(time.Second)
		require.Empty(t, n.requests(""))
		stop()
	})
}

// A validator that has voted for a payment has it, and is queried first. If no peer forwards payments, the request is
// sent immediately, but at most once per missingDelay.
func TestVotersAreAskedFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		source := w.replica(nil)
		txs := w.txs(3)
		add(t, source, txs...)
		r, n := w.replica(nil), newFakeNet()
		n.join("other", w.key(0), silent)
		n.join("voter", w.key(1), serve(source))
		defer running(t, r, n)()

		held := func(tx *fastpay.Tx) time.Duration {
			begin := time.Now()
			require.NoError(t, r.GossipBatch("peer", w.batch(1, tx.ID())))
			require.NoError(t, r.Wait(t.Context(), func(b *fastpay.Board) bool { _, ok := b.Tx(tx.ID()); return ok }))
			return time.Since(begin)
		}
		const trip, delay = 20 * time.Millisecond, 50 * time.Millisecond
		require.Equal(t, delay+trip, held(txs[0]), "gossip has its moment")
		n.unmeshed = true
		time.Sleep(delay)
		require.Equal(t, trip, held(txs[1]))
		require.Equal(t, delay, held(txs[2]), "the request before was a round trip ago")
		require.Empty(t, n.requests("other"))
	})
}

// A validator votes for nonexistent payments and does not respond. Payments that others vote for still arrive
// immediately, and those that it voted for first arrive after the hedge delay.
func TestSilentVoterDoesNotBlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		source := w.replica(nil)
		txs := w.txs(3)
		add(t, source, txs...)
		r, n := w.replica(nil), newFakeNet()
		n.unmeshed = true
		n.join("silent", w.key(0), silent)
		n.join("honest", w.key(1), serve(source))
		defer running(t, r, n)()
		vote := func(signer int, id fastpay.ID) {
			require.NoError(t, r.GossipBatch("peer", w.batch(signer, id)))
		}
		held := func(tx *fastpay.Tx, within time.Duration) {
			ctx, cancel := context.WithTimeout(t.Context(), within)
			defer cancel()
			require.NoError(t, r.Wait(ctx, func(b *fastpay.Board) bool { _, ok := b.Tx(tx.ID()); return ok }))
		}
		for i := range 3 {
			vote(0, fastpay.ID{byte(i)})
			time.Sleep(time.Second)
			vote(1, txs[i].ID())
			held(txs[i], 71*time.Millisecond) // 50 ms after the previous scan, plus a round trip
		}
		time.Sleep(20 * time.Second) // all requests to the silent validator have timed out
		late := w.tx(3, 0, "")
		add(t, source, late)
		vote(0, late.ID())
		vote(1, late.ID())
		held(late, 321*time.Millisecond)
	})
}

// A dishonest validator votes for nonexistent payments as fast as it can. Requests stay within its quota and the rest
// are counted. An honest validator's payment is still fetched promptly.
func TestInventedVotesCostLittle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		source, registry := w.replica(nil), prometheus.NewRegistry()
		r := w.replica(func(cfg *replica.Config) { cfg.Registerer = registry })
		n := newFakeNet()
		n.join("source", w.key(1), serve(source))
		n.join("mirror", nil, serve(w.replica(nil)))
		defer running(t, r, n)()

		const rounds, seconds = 60, 6
		invented := 0
		for round := range rounds {
			ids := make([]fastpay.ID, fastpay.MaxBatch)
			for i := range ids {
				invented++
				binary.BigEndian.PutUint64(ids[i][:], uint64(invented))
			}
			require.NoError(t, r.GossipBatch("peer", w.batch(0, ids...)))
			if round == rounds/2 {
				lost := w.tx(0, 0, "")
				add(t, source, lost)
				require.NoError(t, r.GossipBatch("peer", w.batch(2, lost.ID())))
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				require.NoError(t, r.Wait(ctx, func(b *fastpay.Board) bool { _, ok := b.Tx(lost.ID()); return ok }))
				cancel()
			}
			time.Sleep(seconds * time.Second / rounds)
		}
		for _, peer := range []p2p.PeerID{"source", "mirror"} {
			asked := 0
			for _, req := range n.requests(peer) {
				asked += len(req.IDs)
			}
			// Its quota is a quarter of the total.
			require.LessOrEqual(t, asked, 1024+(seconds+1)*640+1, peer)
			require.Greater(t, asked, 1024, "vacuous: %s was not asked", peer)
		}
		require.Greater(t, counter(t, registry, "allegro_sync_turned_away_total"), float64(invented)/2)
	})
}

// Most validators vote for nonexistent payments, slowly enough to stay within their quotas. Each peer gets no more
// requests than one such validator could cause.
func TestManyInventorsCostNoMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r, n := w.replica(nil), newFakeNet()
		n.unmeshed = true
		n.join("honest", w.key(3), serve(w.replica(nil)))
		n.join("stranger", nil, silent)
		defer running(t, r, n)()

		const seconds = 10
		invented := 0
		for range seconds * 100 {
			for signer := range 3 {
				invented++
				var id fastpay.ID
				binary.BigEndian.PutUint64(id[:], uint64(invented))
				require.NoError(t, r.GossipBatch("peer", w.batch(signer, id)))
			}
			time.Sleep(10 * time.Millisecond)
		}
		wanted := 0
		for _, req := range n.requests("honest") {
			if req.Kind == p2p.SyncIDs {
				wanted++
			}
		}
		require.LessOrEqual(t, wanted, 20*seconds)
		require.NotZero(t, wanted, "vacuous: it was not asked")
	})
}

// A payment is requested if any of its voters has quota left. Otherwise it is counted once as dropped.
func TestSharesAreOfPayments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		registry := prometheus.NewRegistry()
		r := w.replica(func(cfg *replica.Config) { cfg.Registerer = registry })
		n := newFakeNet()
		n.join("honest", w.key(3), serve(w.replica(nil)))
		defer running(t, r, n)()
		overQuota := func() float64 { return counter(t, registry, "allegro_sync_turned_away_total") }
		spend := func(signer int, salt byte) {
			ids := make([]fastpay.ID, fastpay.MaxBatch)
			for i := range ids {
				binary.BigEndian.PutUint64(ids[i][:], uint64(i))
				ids[i][31] = salt
			}
			require.NoError(t, r.GossipBatch("peer", w.batch(signer, ids...)))
		}
		// both makes the first two validators vote for a nonexistent payment.
		both := func(salt byte) {
			for signer := range 2 {
				require.NoError(t, r.GossipBatch("peer", w.batch(signer, fastpay.ID{31: salt})))
			}
			time.Sleep(100 * time.Millisecond)
		}
		spend(0, 1) // its whole quota
		time.Sleep(100 * time.Millisecond)
		both(2)
		require.Zero(t, overQuota(), "the other validator has quota left")
		spend(1, 3)
		time.Sleep(100 * time.Millisecond)
		before := overQuota()
		both(4)
		require.Equal(t, before+1, overQuota())
	})
}

// Refresh queries all connected validators and no other peers. An unresponsive validator does not delay the others.
func TestRefreshAsksMembersAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		tx := w.tx(0, 0, "")
		r := w.replica(nil)
		add(t, r, tx)
		n := newFakeNet()
		n.join("mirror", nil, silent)
		n.join("silent", w.key(0), silent)
		for i := range 3 {
			source := w.replica(nil)
			add(t, source, tx)
			require.NoError(t, source.GossipBatch("peer", w.batch(i, tx.ID())))
			n.join(p2p.PeerID(fmt.Sprint("member", i)), w.key(i), serve(source))
		}
		began := time.Now()
		go func() {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			_ = r.Wait(ctx, func(b *fastpay.Board) bool { _, ok := b.QC(tx.ID()); return ok })
			if time.Since(began) > time.Second {
				t.Errorf("the QC took %s", time.Since(began))
			}
		}()
		require.ErrorIs(t, r.Refresh(t.Context(), n, []fastpay.ID{tx.ID()}), errSilent)
		require.LessOrEqual(t, time.Since(began), 5*time.Second)
		require.Empty(t, n.requests("mirror"))
		_, certified := holds(r, tx)
		require.True(t, certified)
		synctest.Wait()
	})
}

func TestLackingVotesAreFetchedFromAsFewValidatorsAsNecessary(t *testing.T) {
	for _, tc := range []struct {
		name     string
		votes    [][]int // that each validator holds; nil for a silent one
		requests int
	}{
		{"all hold the QC", [][]int{{0, 1, 2}, {0, 1, 2}, {0, 1, 2}, {0, 1, 2}}, 1},
		{"each holds its own vote", [][]int{{0}, {1}, {2}, {3}}, 3},
		{"the first is silent", [][]int{nil, {0, 1, 2}, {0, 1, 2}, {0, 1, 2}}, 2},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, n := newWorld(t), newFakeNet()
				tx := w.tx(0, 0, "")
				r, err := replica.New(replica.Config{Rules: w.rules, Limits: fastpay.DefaultBoardLimits(), Jitter: func() float64 { return 0 }})
				require.NoError(t, err)
				for i, signers := range tc.votes {
					source := w.replica(nil)
					add(t, source, tx)
					for _, signer := range signers {
						require.NoError(t, source.GossipBatch("peer", w.batch(signer, tx.ID())))
					}
					respond := serve(source)
					if signers == nil {
						respond = silent
					}
					n.join(p2p.PeerID(fmt.Sprint(i)), w.key(i), respond)
				}
				require.NoError(t, r.FetchLacking(t.Context(), n, func() (lack fastpay.Lack) {
					if _, certified := holds(r, tx); !certified {
						lack.IDs = []fastpay.ID{tx.ID()}
					}
					return lack
				}))
				_, certified := holds(r, tx)
				require.True(t, certified)
				requests := 0
				for i := range tc.votes {
					requests += len(n.requests(p2p.PeerID(fmt.Sprint(i))))
				}
				require.Equal(t, tc.requests, requests)
			})
		})
	}
}

// Each response reveals another parent. The validator that responds is asked again, and the silent one only once. The
// first payment of the chain is held by nobody, which must end the fetch.
func TestChainOfParentsIsFetchedFromOneValidator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, n := newWorld(t), newFakeNet()
		source, r := w.replica(nil), w.replica(nil)
		chain := []*fastpay.Tx{w.tx(0, 0, "")}
		for i := range 12 {
			chain = append(chain, w.tx(i+1, 0, "", chain[i].ID()))
			require.NoError(t, source.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(w.qc(chain[i+1]))) }))
		}
		n.join("silent", w.key(0), silent)
		n.join("source", w.key(1), serve(source))
		err := r.FetchLacking(t.Context(), n, func() fastpay.Lack {
			top := len(chain) - 1
			for _, certified := holds(r, chain[top]); certified; _, certified = holds(r, chain[top]) {
				top--
			}
			return fastpay.Lack{IDs: []fastpay.ID{chain[top].ID()}}
		})
		require.ErrorContains(t, err, "no answer")
		require.Len(t, n.requests("source"), len(chain))
		require.Len(t, n.requests("silent"), 1)
	})
}

func TestFailedLaneRequestDoesNotSkipParents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, n := newWorld(t), newFakeNet()
		source, r, parent := w.replica(nil), w.replica(nil), w.tx(0, 0, "")
		require.NoError(t, source.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(w.qc(parent))) }))
		n.join("source", w.key(0), func(ctx context.Context, req p2p.SyncRequest) (p2p.SyncResponse, error) {
			if req.Kind == p2p.SyncLane {
				return silent(ctx, req)
			}
			if err := ctx.Err(); err != nil {
				return p2p.SyncResponse{}, err
			}
			return serve(source)(ctx, req)
		})
		lack := fastpay.Lack{IDs: []fastpay.ID{parent.ID()}, Lanes: map[common.Hash]uint64{{1}: 0}}
		require.ErrorContains(t, r.FetchLacking(t.Context(), n, func() fastpay.Lack { return lack }), "no answer")
		_, certified := holds(r, parent)
		require.True(t, certified)
	})
}

// A lane that does not fit into one response is fetched page by page.
func TestLaneIsFetchedToItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		source, r := w.replica(nil), w.replica(nil)
		for seq := range uint64(300) {
			add(t, source, w.tx(0, seq, ""))
		}
		add(t, source, w.tx(0, 255, "again"), w.tx(0, 255, "and again"))
		n := newFakeNet()
		n.join("source", w.key(0), serve(source))
		require.NoError(t, r.FetchLane(t.Context(), n, w.tx(0, 0, "").LaneID(), 10))
		r.Read(func(b *fastpay.Board) { require.Equal(t, 292, b.Len()) })
	})
}

// A rejection in a sync response is recorded only if the peer is a validator.
func TestRefusalsCountFromMembersOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		tx := w.tx(0, 0, "")
		reject := fastpay.Reject{Code: fastpay.Equivocation, Text: "no"}
		answer := func(context.Context, p2p.SyncRequest) (p2p.SyncResponse, error) {
			return p2p.SyncResponse{Items: []p2p.SyncItem{{Tx: tx, Rejects: []fastpay.Reject{reject}, Stage: fastpay.StageFinalized}}}, nil
		}
		r := w.replica(nil)
		n := newFakeNet()
		for i := range 5 {
			peer := n.join(p2p.PeerID(fmt.Sprint("stranger", i)), nil, answer)
			require.NoError(t, r.CatchUp(t.Context(), n, peer))
		}
		r.Read(func(b *fastpay.Board) {
			require.Empty(t, b.Rejects(tx.ID()))
			require.Equal(t, fastpay.StageUnknown, b.Stage(tx.ID()), "a stage is never taken from others")
		})
		for i := range 2 {
			peer := n.join(p2p.PeerID(fmt.Sprint("member", i)), w.key(i), answer)
			require.NoError(t, r.CatchUp(t.Context(), n, peer))
		}
		r.Read(func(b *fastpay.Board) {
			require.Equal(t, map[int]fastpay.Reject{0: reject, 1: reject}, b.Rejects(tx.ID()))
			require.Equal(t, fastpay.StageRejected, b.Stage(tx.ID()))
		})
	})
}

// Peers compare digests periodically and fetch the differing buckets, whether payments or votes were lost.
func TestRepairFindsDifferences(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		source, r := w.replica(nil), w.replica(nil)
		txs := w.txs(40)
		add(t, source, txs...)
		add(t, r, txs[:39]...)
		require.NoError(t, source.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(w.qc(txs[0]))) }))
		n := newFakeNet()
		n.join("source", nil, serve(source))
		stop := running(t, r, n)
		equal(t, r, source)
		stop()
		buckets := 0
		for _, req := range n.requests("source") {
			buckets += len(req.Buckets)
		}
		require.NotZero(t, buckets)
		require.LessOrEqual(t, buckets, 2, "buckets that agree were fetched")
	})
}

// Buckets whose digests never agree do not prevent the repair of the others.
func TestRepairReachesEveryBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		source := w.replica(nil)
		var turn atomic.Uint64
		r := w.replica(func(cfg *replica.Config) {
			cfg.Jitter = func() float64 { return float64(turn.Add(37)%256) / 256 }
		})
		add(t, source, w.txs(60)...)
		n := newFakeNet()
		n.join("source", nil, func(ctx context.Context, req p2p.SyncRequest) (p2p.SyncResponse, error) {
			resp, err := source.Sync(ctx, "", req)
			for i := range resp.Digests[:len(resp.Digests)/2] {
				resp.Digests[i][0] ^= 1 // these never agree
			}
			return resp, err
		})
		stop := running(t, r, n)
		equal(t, r, source)
		stop()
	})
}

// Wallets that never answer do not delay the comparison with a validator.
func TestRepairVisitsValidatorsAmongManyWallets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, n := newWorld(t), newFakeNet()
		n.join("member", w.key(0), serve(w.replica(nil)))
		for i := range 5_000 {
			n.join(p2p.PeerID(fmt.Sprint("wallet", i)), nil, silent)
		}
		stop := running(t, w.replica(nil), n)
		time.Sleep(61 * time.Second)
		stop()
		require.GreaterOrEqual(t, len(n.requests("member")), 10)
	})
}
