package replica_test

import (
	"context"
	"crypto/ed25519"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// payee is the recipient of [world.tx].
var payee = common.HexToAddress("0xb0b")

// counting serves sync from a Replica and counts the names that it returns.
func counting(r *replica.Replica, names *atomic.Int64) func(context.Context, p2p.SyncRequest) (p2p.SyncResponse, error) {
	return func(ctx context.Context, req p2p.SyncRequest) (p2p.SyncResponse, error) {
		resp, err := r.Sync(ctx, "", req)
		names.Add(int64(len(resp.Names)))
		return resp, err
	}
}

// A restarted wallet lists only the payments that it has missed. It lists all if its accounts have changed or its peer
// has restarted.
func TestReturningWalletReceivesTheIDsOfMissedPayments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		disk := vfs.NewMem()
		txs := w.txs(12)
		source := w.replica(nil)
		add(t, source, txs[:10]...)
		n, names := newFakeNet(), new(atomic.Int64)
		peer := n.join("source", w.key(0), counting(source, names))
		// again runs the wallet once, and checks how many payments it lists and then holds.
		again := func(named int64, held int, accounts ...common.Address) {
			store := w.store(disk)
			r := w.replica(func(c *replica.Config) { c.Store = store })
			r.Watch(accounts...)
			names.Store(0)
			require.NoError(t, r.CatchUp(t.Context(), n, peer))
			require.Equal(t, named, names.Load())
			r.Read(func(b *fastpay.Board) { require.Equal(t, held, b.Len()) })
			require.NoError(t, store.Close())
		}
		again(10, 10, payee)
		again(0, 10, payee)
		add(t, source, txs[10])
		again(1, 11, payee)
		again(11, 11, payee, common.Address{1})
		again(0, 11, payee, common.Address{1})

		source = w.replica(func(c *replica.Config) { c.Boot = [8]byte{2} })
		add(t, source, txs...)
		peer = n.join("source", w.key(0), counting(source, names))
		again(12, 12, payee, common.Address{1})
	})
}

// A wallet advances its cursor while it receives updates, so a later catch-up lists few payments.
func TestWalletKeepsUpWithItsSubscriptions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		source, r := w.replica(nil), w.replica(nil)
		r.Watch(payee)
		n, names := newFakeNet(), new(atomic.Int64)
		peer := n.join("source", w.key(0), counting(source, names))
		stop := running(t, r, n)
		defer stop()
		require.NoError(t, r.CatchUp(t.Context(), n, peer))
		txs := w.txs(1100)
		for _, tx := range txs {
			add(t, source, tx)
			replica.Wallet{Replica: r}.News(peer, p2p.News{Payments: []*fastpay.Tx{tx}})
		}
		time.Sleep(time.Second) // wait for the response
		before := names.Load()
		require.NoError(t, r.CatchUp(t.Context(), n, peer))
		require.Less(t, names.Load()-before, int64(100))
	})
}

// A rate-limited request is retried. Otherwise a wallet with very many accounts could never catch up.
func TestRateLimitedCallerRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		source, r := w.replica(nil), w.replica(nil)
		add(t, source, w.txs(3)...)
		accounts := make([]common.Address, 3*p2p.MaxSyncAccounts)
		for i := range accounts {
			accounts[i] = common.Address{byte(i), byte(i >> 8), 1}
		}
		r.Watch(append(accounts, payee)...)
		n, asked := newFakeNet(), 0
		peer := n.join("source", w.key(0), func(ctx context.Context, req p2p.SyncRequest) (p2p.SyncResponse, error) {
			if asked++; asked == 3 {
				return p2p.SyncResponse{}, p2p.ErrRateLimited
			}
			return source.Sync(ctx, "", req)
		})
		require.NoError(t, r.CatchUp(t.Context(), n, peer))
		r.Read(func(b *fastpay.Board) { require.Equal(t, 3, b.Len()) })
	})
}

// A validator fetches only a wallet's open payments, not its whole history.
func TestValidatorRequestsAWalletsOpenPayments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		wallet := w.replica(nil)
		txs := w.txs(5)
		add(t, wallet, txs...)
		block := fastpay.Block{Number: 7, Hash: common.Hash{7}, Time: 100}
		var settled []tx76.Outcome
		for _, tx := range txs[:3] {
			settled = append(settled, w.settles(tx, block.Number))
		}
		wallet.Advance(fastpay.ChainView{Latest: block, Finalized: block, Outcomes: settled}, time.Now())
		n, names := newFakeNet(), new(atomic.Int64)
		peer := n.join("wallet", nil, counting(wallet, names))
		peer.Role = p2p.RoleClient
		r := w.replica(func(c *replica.Config) { c.VoteKey = w.key(0) })
		require.NoError(t, r.CatchUp(t.Context(), n, peer))
		require.Equal(t, int64(2), names.Load())
	})
}

// A sync drops the payments of an unknown committee, so its cursor is void once that committee is known.
func TestCommitteeThatArrivesDuringACatchUpVoidsItsCursor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, newKey := newWorldOf(t, 1), ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
		source, r := w.replica(nil), w.replica(nil)
		add(t, source, w.txs(3)...)
		r.Watch(payee)
		n, names := newFakeNet(), new(atomic.Int64)
		serve := counting(source, names)
		peer := n.join("source", w.key(0), func(ctx context.Context, req p2p.SyncRequest) (p2p.SyncResponse, error) {
			if req.Kind == p2p.SyncIDs {
				require.NoError(t, w.rules.Succeed(p2ptest.Succession(t, w.committee, w.keys[0], newKey)))
			}
			return serve(ctx, req)
		})
		for _, listed := range []int64{3, 3, 0} {
			require.NoError(t, r.CatchUp(t.Context(), n, peer))
			require.Equal(t, listed, names.Swap(0))
		}
	})
}

// When a wallet adds an account, it lists only that account's payments, and can wait for that catch-up.
func TestAdditionalAccountIsRequestedAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		txs := w.txs(10)
		source, r := w.replica(nil), w.replica(nil)
		add(t, source, txs...)
		n, names := newFakeNet(), new(atomic.Int64)
		stop := running(t, r, n)
		defer stop()
		r.Watch(payee)
		var members []p2p.PeerInfo
		for i := range w.committee.Quorum() {
			members = append(members, n.join(p2p.PeerID(rune('a'+i)), w.key(int(i)), counting(source, names)))
			r.PeerEvent(p2p.PeerEvent{Joined: true, Peer: members[i]})
		}
		require.NoError(t, r.AwaitAccount(t.Context(), payee))
		require.Equal(t, int64(10*len(members)), names.Swap(0))

		payer := txs[3].Sender()
		r.Watch(common.Address{1}, payer)
		soon, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.Error(t, r.AwaitAccount(soon, payer), "no catch-up has covered it")
		for _, m := range members {
			replica.Wallet{Replica: r}.News(m, p2p.News{Grown: true})
		}
		soon, cancel = context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.NoError(t, r.AwaitAccount(soon, payer))
		require.Equal(t, int64(len(members)), names.Load(), "its one payment")
	})
}
