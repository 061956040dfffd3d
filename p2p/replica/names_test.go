package replica_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// syncHandler answers the sync requests to a peer of a fakeNet.
type syncHandler = func(context.Context, p2p.SyncRequest) (p2p.SyncResponse, error)

// listing returns a peer that lists the payments of source, and leaves the requests for them to items.
func listing(source *replica.Replica, items syncHandler) syncHandler {
	return func(ctx context.Context, req p2p.SyncRequest) (p2p.SyncResponse, error) {
		if req.Kind == p2p.SyncIDs {
			return items(ctx, req)
		}
		return source.Sync(ctx, "", req)
	}
}

// certifiedSource returns a Replica with n certified payments.
func (w *world) certifiedSource(n int) *replica.Replica {
	source := w.replica(nil)
	add(w.t, source, w.txs(n)...)
	ids := arrivalOrder(source)
	require.NoError(w.t, source.Update(func(b *fastpay.Board) {
		for signer := range 3 {
			require.NoError(w.t, b.AddBatch(w.batch(signer, ids...)))
		}
	}))
	return source
}

// arrivalOrder returns a Replica's payments, the earliest change first.
func arrivalOrder(r *replica.Replica) (ids []fastpay.ID) {
	r.Read(func(b *fastpay.Board) { ids, _ = b.Since(0, b.Len()) })
	return ids
}

// The validator that is asked first responds last, but its payments still arrive before the later ones.
func TestConcurrentCatchUpsDivideTheRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, n := newWorld(t), newFakeNet()
		source, r := w.certifiedSource(1_000), w.replica(nil)
		var catchUps errgroup.Group
		for i := range 4 {
			peer := n.join(p2p.PeerID(fmt.Sprint(i)), w.key(i), listing(source, func(ctx context.Context, req p2p.SyncRequest) (p2p.SyncResponse, error) {
				time.Sleep(time.Duration(4-i) * roundTrip)
				return source.Sync(ctx, "", req)
			}))
			catchUps.Go(func() error { return r.CatchUp(t.Context(), n, peer) })
			time.Sleep(time.Millisecond)
		}
		require.NoError(t, catchUps.Wait())
		require.Equal(t, arrivalOrder(source), arrivalOrder(r))
		require.Equal(t, arrivalOrder(source), requestedIDs(n), "each payment is requested once")
		for _, peer := range n.Peers() {
			require.Greater(t, len(n.requests(peer.ID)), 1, "validator %s has only listed the payments", peer.ID)
		}
	})
}

func TestCatchUpDoesNotDependOnAnotherPeer(t *testing.T) {
	for name, items := range map[string]func(source *replica.Replica) syncHandler{
		"silent": func(*replica.Replica) syncHandler { return silent },
		"failing": func(*replica.Replica) syncHandler {
			return func(context.Context, p2p.SyncRequest) (p2p.SyncResponse, error) { return p2p.SyncResponse{}, errSilent }
		},
		"empty": func(*replica.Replica) syncHandler {
			return func(context.Context, p2p.SyncRequest) (p2p.SyncResponse, error) { return p2p.SyncResponse{}, nil }
		},
		"without votes": func(source *replica.Replica) syncHandler {
			return func(ctx context.Context, req p2p.SyncRequest) (p2p.SyncResponse, error) {
				resp, err := source.Sync(ctx, "", req)
				for i := range resp.Items {
					resp.Items[i].Certificates = nil
				}
				return resp, err
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, n := newWorld(t), newFakeNet()
				source, r := w.certifiedSource(500), w.replica(nil)
				defer running(t, r, n)()
				r.PeerEvent(p2p.PeerEvent{Joined: true, Peer: n.join("faulty", w.key(0), listing(source, items(source)))})
				time.Sleep(time.Millisecond)

				began := time.Now()
				require.NoError(t, r.CatchUp(t.Context(), n, n.join("honest", w.key(1), serve(source))))
				require.Less(t, time.Since(began), 500*time.Millisecond)
				require.NotEmpty(t, n.requests("faulty")[1].IDs, "the faulty peer was asked first")
				ids := arrivalOrder(source)
				r.Read(func(b *fastpay.Board) { require.Empty(t, slices.DeleteFunc(ids, b.Proved)) })
			})
		})
	}
}

func TestCatchUpDoesNotWaitForAStranger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, n := newWorld(t), newFakeNet()
		source, r := w.certifiedSource(10), w.replica(nil)
		defer running(t, r, n)()
		r.PeerEvent(p2p.PeerEvent{Joined: true, Peer: n.join("stranger", nil, listing(source, silent))})
		time.Sleep(time.Millisecond)

		began := time.Now()
		require.NoError(t, r.CatchUp(t.Context(), n, n.join("validator", w.key(0), serve(source))))
		require.Equal(t, 2*roundTrip, time.Since(began))
		require.Len(t, n.requests("stranger")[1].IDs, 10)
		require.Equal(t, arrivalOrder(source), arrivalOrder(r))
	})
}

// A wallet that has lost all connections stops waiting for missing predecessors. A gap would let a payment overtake them.
func TestInterruptedCatchUpsLeaveNoGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, n := newWorld(t), newFakeNet()
		source, r := w.certifiedSource(500), w.replica(nil)
		var catchUps errgroup.Group
		for i := range 2 {
			responses := i // before the connection fails
			peer := n.join(p2p.PeerID(fmt.Sprint(i)), w.key(i), listing(source, func(ctx context.Context, req p2p.SyncRequest) (p2p.SyncResponse, error) {
				if responses--; responses < 0 {
					return p2p.SyncResponse{}, errSilent
				}
				return source.Sync(ctx, "", req)
			}))
			catchUps.Go(func() error { return r.CatchUp(t.Context(), n, peer) })
			time.Sleep(time.Millisecond)
		}
		require.ErrorIs(t, catchUps.Wait(), errSilent)
		require.NotEqual(t, n.requests("0")[1].IDs, n.requests("1")[1].IDs, "the second peer has sent a later part")
		require.Empty(t, arrivalOrder(r))
	})
}
