package replica_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/stretchr/testify/require"
)

// A wallet that has missed all updates fetches its account's payments with their QCs.
func TestAccountIsFetchedWithItsQCs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		source, r := w.replica(nil), w.replica(nil)
		paid, other := w.tx(0, 0, ""), w.tx(1, 0, "")
		add(t, source, paid, other)
		require.NoError(t, source.Update(func(b *fastpay.Board) { _ = b.AddQC(w.qc(paid)) }))
		n := newFakeNet()
		n.join("source", w.key(0), serve(source))
		require.NoError(t, r.FetchAccount(t.Context(), n, paid.Sender()))
		r.Read(func(b *fastpay.Board) {
			_, certified := b.QC(paid.ID())
			require.True(t, certified)
			_, known := b.Tx(other.ID())
			require.Equal(t, other.Recipient() == paid.Sender(), known)
		})
	})
}

// Only the fourth validator has the payment. The other peers answer at once, with nothing or with an error.
func TestLookupWaitsBrieflyAfterAQuorum(t *testing.T) {
	for name, tc := range map[string]struct {
		answering, failing []int // signer indexes
		delay              time.Duration
		fetched            bool
	}{
		"the fourth is slightly slower": {answering: []int{0, 1, 2}, delay: 250 * time.Millisecond, fetched: true},
		"the fourth is silent":          {answering: []int{0, 1, 2}, delay: time.Hour},
		"one validator is missing":      {answering: []int{0, 1}, delay: 2 * time.Second, fetched: true},
		"one request fails":             {answering: []int{0, 1}, failing: []int{2}, delay: 2 * time.Second, fetched: true},
		"two peers have the same key":   {answering: []int{0, 1, 1}, delay: 2 * time.Second, fetched: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, n := newWorld(t), newFakeNet()
				source, r, paid := w.replica(nil), w.replica(nil), w.tx(0, 0, "")
				add(t, source, paid)
				for i, signer := range tc.answering {
					n.join(p2p.PeerID(fmt.Sprint("empty", i)), w.key(signer), serve(w.replica(nil)))
				}
				for _, signer := range tc.failing {
					n.join("failing", w.key(signer), func(context.Context, p2p.SyncRequest) (p2p.SyncResponse, error) {
						return p2p.SyncResponse{}, errSilent
					})
				}
				n.join("slow", w.key(3), func(ctx context.Context, req p2p.SyncRequest) (p2p.SyncResponse, error) {
					if err := wake.Sleep(ctx, tc.delay); err != nil {
						return p2p.SyncResponse{}, err
					}
					return serve(source)(ctx, req)
				})
				began := time.Now()
				err := r.FetchAccount(t.Context(), n, paid.Sender())
				held, _ := holds(r, paid)
				require.Equal(t, tc.fetched, held)
				require.Equal(t, tc.fetched && tc.failing == nil, err == nil, "error: %v", err)
				if !tc.fetched {
					require.Less(t, time.Since(began), time.Second, "in virtual time")
				}
			})
		})
	}
}

// A validator can prove its vote key from any number of peers.
func TestValidatorWithSeveralPeersIsNoQuorum(t *testing.T) {
	for quorum, signers := range map[bool][]int{true: {0, 1, 2}, false: {0, 0, 0}} {
		synctest.Test(t, func(t *testing.T) {
			w, n := newWorld(t), newFakeNet()
			r := w.replica(nil)
			defer running(t, r, n)()
			for i, signer := range signers {
				r.PeerEvent(p2p.PeerEvent{Joined: true, Peer: n.join(p2p.PeerID(fmt.Sprint("peer", i)), w.key(signer), serve(w.replica(nil)))})
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			require.Equal(t, quorum, r.AwaitMembers(ctx, true) == nil)
			require.True(t, r.Heard(false))
		})
	}
}
