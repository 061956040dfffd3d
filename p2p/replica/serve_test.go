package replica_test

import (
	"context"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// syncOf sends a sync request to a Replica and requires a response.
func syncOf(t *testing.T, r *replica.Replica, req p2p.SyncRequest) p2p.SyncResponse {
	t.Helper()
	resp, err := r.Sync(t.Context(), "peer", req)
	require.NoError(t, err)
	return resp
}

// Paging returns every payment once, in the order of its last change. A payment that changes later is returned again.
func TestSincePagesThroughAllChanges(t *testing.T) {
	w := newWorld(t)
	r := w.replica(nil)
	txs := w.txs(7)
	add(t, r, txs...)

	var got []fastpay.ID
	req := p2p.SyncRequest{Kind: p2p.SyncSince, Limit: 3}
	for _, want := range []struct {
		items int
		more  bool
	}{{3, true}, {3, true}, {1, false}, {0, false}} {
		resp := syncOf(t, r, req)
		require.Len(t, resp.Items, want.items)
		require.Equal(t, want.more, resp.More)
		got = append(got, idsOf(resp.Items)...)
		req.Cursor = resp.Next
	}
	var ids []fastpay.ID
	for _, tx := range txs {
		ids = append(ids, tx.ID())
	}
	require.Equal(t, ids, got)

	require.NoError(t, r.GossipBatch("peer", w.batch(0, txs[2].ID())))
	resp := syncOf(t, r, req)
	require.Equal(t, []fastpay.ID{txs[2].ID()}, idsOf(resp.Items))
	require.Len(t, resp.Items[0].Certificates, 1)
	require.Equal(t, fastpay.StageAccepted, resp.Items[0].Stage)
}

// Board versions are meaningless after a restart.
func TestCursorOfAnotherRunStartsOver(t *testing.T) {
	w := newWorld(t)
	txs := w.txs(3)
	before := w.replica(nil)
	add(t, before, txs...)
	cursor := syncOf(t, before, p2p.SyncRequest{Kind: p2p.SyncSince, Limit: 10}).Next

	after := w.replica(func(cfg *replica.Config) { cfg.Boot = [8]byte{2} })
	add(t, after, txs...)
	for name, c := range map[string][]byte{"another run": cursor, "nonsense": {1, 2, 3}, "none": nil} {
		resp := syncOf(t, after, p2p.SyncRequest{Kind: p2p.SyncSince, Limit: 10, Cursor: c})
		require.Len(t, resp.Items, 3, name)
	}
	ahead := slices.Clone(cursor)
	ahead[8] = 0xff
	require.Empty(t, syncOf(t, before, p2p.SyncRequest{Kind: p2p.SyncSince, Limit: 10, Cursor: ahead}).Items)
}

// A waiting request ends at the first change, at its timeout, or with its context.
func TestWaitingSyncWakesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.replica(nil)
		tx := w.tx(0, 0, "")
		req := p2p.SyncRequest{Kind: p2p.SyncSince, Limit: 10, Wait: 30 * time.Second}

		began := time.Now()
		time.AfterFunc(7*time.Second, func() { add(t, r, tx) })
		resp := syncOf(t, r, req)
		require.Equal(t, []fastpay.ID{tx.ID()}, idsOf(resp.Items))
		require.Equal(t, 7*time.Second, time.Since(began))

		began = time.Now()
		req.Cursor = resp.Next
		resp = syncOf(t, r, req)
		require.Empty(t, resp.Items)
		require.Equal(t, req.Cursor, resp.Next)
		require.Equal(t, 30*time.Second, time.Since(began))

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := r.Sync(ctx, "peer", req)
		require.ErrorIs(t, err, context.DeadlineExceeded)
	})
}

// A lane is served in order from a slot up to the limit, and More is set if payments remain.
func TestLaneIsServedBySlot(t *testing.T) {
	w := newWorld(t)
	r := w.replica(nil)
	var ids []fastpay.ID
	for seq := range uint64(6) {
		tx := w.tx(0, seq, "")
		add(t, r, tx)
		ids = append(ids, tx.ID())
	}
	add(t, r, w.tx(1, 0, ""))
	lane := w.tx(0, 0, "").LaneID()

	resp := syncOf(t, r, p2p.SyncRequest{Kind: p2p.SyncLane, Lane: lane, FromSeq: 2, Limit: 3})
	require.Equal(t, ids[2:5], idsOf(resp.Items))
	require.True(t, resp.More)
	resp = syncOf(t, r, p2p.SyncRequest{Kind: p2p.SyncLane, Lane: lane, FromSeq: 3, Limit: 3})
	require.Equal(t, ids[3:], idsOf(resp.Items))
	require.False(t, resp.More)
	require.Empty(t, syncOf(t, r, p2p.SyncRequest{Kind: p2p.SyncLane, Lane: common.Hash{1}, Limit: 3}).Items)
}

// A response to SyncIDs has only the known payments.
func TestUnknownIDsAreLeftOut(t *testing.T) {
	w := newWorld(t)
	r := w.replica(nil)
	txs := w.txs(2)
	add(t, r, txs...)
	resp := syncOf(t, r, p2p.SyncRequest{Kind: p2p.SyncIDs, IDs: []fastpay.ID{{1}, txs[1].ID(), {2}, txs[0].ID()}})
	require.Equal(t, []fastpay.ID{txs[1].ID(), txs[0].ID()}, idsOf(resp.Items))
	require.False(t, resp.More)
}

// A response counts a Merkle tree only if it had to build it.
func TestResponseCountsTheTreesThatItBuilds(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	w := newWorld(t)
	r, txs := w.replica(nil), w.txs(10)
	add(t, r, txs...)
	var ids []fastpay.ID
	for _, tx := range txs {
		ids = append(ids, tx.ID())
	}
	slices.SortFunc(ids, fastpay.ID.Cmp)
	require.NoError(t, r.Update(func(b *fastpay.Board) {
		require.NoError(t, b.AddBatch(w.batch(0, ids...)))
		require.NoError(t, b.AddExcerpt(w.batch(1, ids...).Excerpt([]int{0, 1, 2, 3})))
	}))
	leaves := func(ids []fastpay.ID) int { return syncOf(t, r, p2p.SyncRequest{Kind: p2p.SyncIDs, IDs: ids}).Leaves }
	for range 2 {
		runtime.GC()
		require.Equal(t, len(ids)+4+2, leaves(ids[:3]), "the batch, and the excerpt with the two hashes of its proof")
		require.Zero(t, leaves(ids[3:]))
	}
}

// Each payment appears once across the pages.
func TestAccountAndBucketArePaged(t *testing.T) {
	w := newWorld(t)
	r := w.replica(nil)
	txs := w.txs(10)
	add(t, r, txs...)
	buckets := make(map[byte]int)
	for _, tx := range txs {
		buckets[tx.LaneID()[0]]++
	}
	count := func(req p2p.SyncRequest) int {
		seen := make(map[fastpay.ID]bool)
		for range 20 {
			resp := syncOf(t, r, req)
			require.LessOrEqual(t, len(resp.Items), req.Limit)
			for _, id := range idsOf(resp.Items) {
				require.False(t, seen[id], "a payment came twice")
				seen[id] = true
			}
			if !resp.More {
				break
			}
			req.Cursor = resp.Next
		}
		return len(seen)
	}
	payee := common.HexToAddress("0xb0b")
	require.Equal(t, 10, count(p2p.SyncRequest{Kind: p2p.SyncAccount, Account: payee, Limit: 3}))
	require.Equal(t, 1, count(p2p.SyncRequest{Kind: p2p.SyncAccount, Account: txs[4].Sender(), Limit: 3}))
	for b := range 256 {
		require.Equal(t, buckets[byte(b)], count(p2p.SyncRequest{Kind: p2p.SyncBucket, Bucket: byte(b), Limit: 1}), "bucket %d", b)
	}
	unknown := syncOf(t, r, p2p.SyncRequest{Kind: p2p.SyncAccount, Account: payee, Limit: 3, Cursor: []byte{0xff, 0, 0, 0, 0, 0, 0, 0}})
	require.Equal(t, txs[9].ID(), unknown.Items[0].Tx.ID(), "an unknown cursor starts from the beginning")
}

// Items that do not fit go onto the next page, and none is lost.
func TestAnswersFitIntoAMessage(t *testing.T) {
	// A vote in a large batch has a long Merkle path. Payments with twelve such votes fill a message before the item
	// limit.
	const n, members = 400, 12
	w := newWorldOf(t, members)
	r := w.replica(nil)
	txs := w.txs(n)
	add(t, r, txs...)
	ids := make([]fastpay.ID, 0, fastpay.MaxBatch)
	for _, tx := range txs {
		ids = append(ids, tx.ID())
	}
	for i := len(ids); i < fastpay.MaxBatch; i++ {
		ids = append(ids, fastpay.ID{0xff, byte(i >> 8), byte(i)})
	}
	for signer := range members {
		require.NoError(t, r.GossipBatch("peer", w.batch(signer, ids...)))
	}
	for name, req := range map[string]p2p.SyncRequest{
		"since":   {Kind: p2p.SyncSince, Limit: p2p.MaxSyncItems},
		"account": {Kind: p2p.SyncAccount, Account: common.HexToAddress("0xb0b"), Limit: p2p.MaxSyncItems},
	} {
		seen := make(map[fastpay.ID]bool)
		for pages := 0; ; pages++ {
			require.Less(t, pages, 10, name)
			resp := syncOf(t, r, req)
			require.Equal(t, len(resp.Items), p2p.FitSync(resp.Items), name)
			for _, item := range resp.Items {
				require.Len(t, item.Certificates, members, name)
				seen[item.Tx.ID()] = true
			}
			if !resp.More {
				break
			}
			require.Less(t, len(resp.Items), p2p.MaxSyncItems, "%s: the number of items was the limit", name)
			req.Cursor = resp.Next
		}
		require.Len(t, seen, n, name)
	}
}

// Equal Boards have equal digests. An additional QC changes only its bucket.
func TestDigestsRevealDifferences(t *testing.T) {
	w := newWorld(t)
	a, b := w.replica(nil), w.replica(nil)
	txs := w.txs(5)
	add(t, a, txs...)
	slices.Reverse(txs)
	add(t, b, txs...)
	digests := func(r *replica.Replica) []common.Hash {
		resp := syncOf(t, r, p2p.SyncRequest{Kind: p2p.SyncDigests})
		require.Len(t, resp.Digests, p2p.SyncBuckets)
		return resp.Digests
	}
	require.Equal(t, digests(a), digests(b))
	require.NoError(t, a.Update(func(b *fastpay.Board) { _ = b.AddQC(w.qc(txs[3])) }))
	da, db := digests(a), digests(b)
	for i := range da {
		require.Equal(t, i == int(txs[3].LaneID()[0]), da[i] != db[i], "bucket %d", i)
	}
}

// A validator serves its own permanent rejection until it votes. It does not serve other validators' rejections, and a
// peer without a vote key serves none.
func TestOwnRefusalsAreServed(t *testing.T) {
	w := newWorld(t)
	tx := w.tx(0, 0, "")
	own := fastpay.Reject{Code: fastpay.Equivocation, Text: "the slot is taken"}
	served := func(r *replica.Replica) []fastpay.Reject {
		return syncOf(t, r, p2p.SyncRequest{Kind: p2p.SyncIDs, IDs: []fastpay.ID{tx.ID()}}).Items[0].Rejects
	}
	member := w.replica(func(cfg *replica.Config) { cfg.VoteKey = w.key(1) })
	for _, r := range []*replica.Replica{member, w.replica(nil)} {
		add(t, r, tx)
		require.NoError(t, r.Update(func(b *fastpay.Board) { b.NoteReject(tx.ID(), 2, fastpay.Reject{Code: fastpay.Expired}) }))
		require.Empty(t, served(r), "another validator's rejection")
		require.NoError(t, r.Update(func(b *fastpay.Board) {
			b.NoteReject(tx.ID(), 1, fastpay.Reject{Code: fastpay.InsufficientFunds, Retryable: true})
		}))
		require.Empty(t, served(r), "a temporary rejection")
		require.NoError(t, r.Update(func(b *fastpay.Board) { b.NoteReject(tx.ID(), 1, own) }))
	}
	require.Equal(t, []fastpay.Reject{own}, served(member))
	require.NoError(t, member.GossipBatch("peer", w.batch(1, tx.ID())))
	require.Empty(t, served(member), "it votes all the same")

	mirror := w.replica(nil)
	add(t, mirror, tx)
	require.NoError(t, mirror.Update(func(b *fastpay.Board) { b.NoteReject(tx.ID(), 1, own) }))
	require.Empty(t, served(mirror), "it is not a validator")
}

// Only validators vote.
func TestSubmitsToAMirrorAreRefused(t *testing.T) {
	w := newWorld(t)
	r := w.replica(nil)
	txs := w.txs(2)
	results := r.Submit(t.Context(), "peer", []fastpay.Payment{{Tx: txs[0]}, {Tx: txs[1]}})
	require.Len(t, results, 2)
	for i, res := range results {
		require.Equal(t, txs[i].ID(), res.ID)
		require.Equal(t, fastpay.TemporaryUnavailable, res.Reject.Code)
		require.True(t, res.Reject.Retryable)
	}
}
