package replica_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"
)

// wallet is a replica for the payee of all of a world's payments, on a disk that can crash.
type wallet struct {
	*replica.Replica
	w      *world
	disk   *vfs.MemFS
	store  *replica.Store
	limits fastpay.BoardLimits
	height uint64
}

func newWallet(w *world, limits fastpay.BoardLimits) *wallet {
	w.t.Helper()
	wallet := &wallet{w: w, disk: vfs.NewCrashableMem(), limits: limits}
	wallet.open(payee)
	return wallet
}

func (a *wallet) open(accounts ...common.Address) {
	a.w.t.Helper()
	a.store = a.w.store(a.disk)
	a.Replica = a.w.replica(func(cfg *replica.Config) { cfg.Store, cfg.Limits = a.store, a.limits })
	a.Watch(accounts...)
}

// restart stops and starts the peer, with a power cut if crash is set.
func (a *wallet) restart(crash bool) {
	a.w.t.Helper()
	left := a.disk
	if crash {
		left = a.disk.CrashClone(vfs.CrashCloneCfg{})
	}
	require.NoError(a.w.t, a.store.Close())
	a.disk = left
	time.Sleep(time.Hour)
	a.open(payee)
}

// pay adds a new payment with its QC.
func (a *wallet) pay(payer int, seq uint64) *fastpay.Tx {
	a.w.t.Helper()
	time.Sleep(time.Second)
	tx := a.made(payer, seq)
	add(a.w.t, a.Replica, tx)
	time.Sleep(1500 * time.Microsecond)
	require.NoError(a.w.t, a.Update(func(b *fastpay.Board) { require.NoError(a.w.t, b.AddQC(a.w.qc(tx))) }))
	return tx
}

// made returns a payment that is created now.
func (a *wallet) made(payer int, seq uint64) *fastpay.Tx {
	a.w.t.Helper()
	env := a.w.tx(payer, seq, "").Envelope()
	env.ValidBefore = uint64(time.Now().Unix()) + a.w.rules.DefaultLife()
	tx, err := a.w.rules.SignTx(env, a.w.payer(payer))
	require.NoError(a.w.t, err)
	return tx
}

// block reports the next block, which is final immediately and settles payments.
func (a *wallet) block(txs ...*fastpay.Tx) {
	a.height++
	at := fastpay.Block{Number: a.height, Hash: common.Hash{byte(a.height)}, Time: uint64(time.Now().Unix())}
	v := fastpay.ChainView{Latest: at, Finalized: at}
	for _, tx := range txs {
		o := a.w.settles(tx, a.height)
		o.BlockHash, o.BlockTime, o.TxHash = at.Hash, at.Time, common.Hash{9, byte(a.height)}
		v.Outcomes = append(v.Outcomes, o)
	}
	a.Advance(v, time.Now())
}

// all returns all pages of a list.
func (a *wallet) all(f replica.Filter) (records []replica.Record) {
	a.w.t.Helper()
	f.Limit = 2
	for {
		page, err := a.Records(f)
		require.NoError(a.w.t, err)
		require.LessOrEqual(a.w.t, len(page.Records), f.Limit)
		records = append(records, page.Records...)
		if f.Before = page.Next; f.Before == 0 {
			return records
		}
	}
}

func idsOfRecords(records []replica.Record) (ids []fastpay.ID) {
	for _, r := range records {
		ids = append(ids, r.Tx.ID())
	}
	return ids
}

// summaries returns the comparable fields of records.
func summaries(records []replica.Record) (out []any) {
	for _, r := range records {
		var qc []byte
		if r.QC != nil {
			qc = r.QC.Encode()
		}
		events := r.Timeline.Events
		for i := range events {
			events[i].At = time.UnixMicro(events[i].At.UnixMicro()) // drops the monotonic clock reading
		}
		lead, known := r.Timeline.Lead()
		out = append(out, []any{r.Tx.ID(), r.Stage, r.Final, qc, r.Evidence, events, r.Timeline.HeightAtQC, lead, known})
	}
	return out
}

// A wallet's list keeps its order (newest first) and its times after a restart, and after a power cut that follows the
// last commit.
func TestWalletPaymentListIsUnchanged(t *testing.T) {
	for _, crash := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			a := newWallet(newWorld(t), fastpay.DefaultBoardLimits())
			a.block()
			first, second := a.pay(1, 0), a.pay(2, 0)
			time.Sleep(time.Second)
			a.block(second)
			a.block(first)
			third, fourth := a.pay(3, 0), a.pay(4, 0)
			time.Sleep(time.Second)
			require.NoError(t, a.Commit(nil))
			want := a.all(replica.Filter{})
			require.Equal(t, []fastpay.ID{fourth.ID(), third.ID(), second.ID(), first.ID()}, idsOfRecords(want))
			lead, known := want[3].Timeline.Lead()
			require.True(t, known)
			require.Positive(t, lead)
			for range 2 {
				a.restart(crash)
				require.Equal(t, summaries(want), summaries(a.all(replica.Filter{})))
			}

			since, until := want[2].Timeline.FirstSeen, want[0].Timeline.FirstSeen
			require.Equal(t, []fastpay.ID{third.ID(), second.ID()}, idsOfRecords(a.all(replica.Filter{Since: since, Until: until})))
			payer := crypto.PubkeyToAddress(a.w.payer(2).PublicKey)
			require.Equal(t, []fastpay.ID{second.ID()}, idsOfRecords(a.all(replica.Filter{Address: &payer})))
			require.Equal(t, []fastpay.ID{second.ID(), first.ID()}, idsOfRecords(a.all(replica.Filter{Stage: fastpay.StageFinalized})))
			require.Empty(t, a.all(replica.Filter{Since: until, Until: since}))

			// A new payment is listed first, and known payments keep their positions.
			fifth := a.pay(5, 0)
			a.block(third)
			again := a.all(replica.Filter{})
			require.Equal(t, fifth.ID(), again[0].Tx.ID())
			require.Equal(t, fastpay.StageFinalized, again[2].Stage)
			require.Equal(t, until.UnixMicro(), again[1].Timeline.FirstSeen.UnixMicro())
			require.NoError(t, a.store.Close())
		})
	}
}

// Evicted payments stay in a wallet's list with their proofs, across restarts. Payments without a quorum are free to
// create, and are dropped.
func TestWalletKeepsEvictedPayments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limits := fastpay.DefaultBoardLimits()
		limits.Settled, limits.Open = 2, 2
		a := newWallet(newWorld(t), limits)
		a.block()
		var txs []*fastpay.Tx
		for seq := range uint64(5) {
			tx := a.pay(1, seq)
			txs = append(txs, tx)
			a.block(tx)
		}
		failed := a.pay(2, 0)
		o := a.w.settles(failed, a.height+1)
		o.Success, o.Plain, o.Transfers, o.Attempted = false, 0, nil, failed.ID()
		a.height++
		at := fastpay.Block{Number: a.height, Hash: common.Hash{byte(a.height)}, Time: uint64(time.Now().Unix())}
		o.BlockHash, o.BlockTime = at.Hash, at.Time
		require.NoError(t, a.Commit(nil))
		a.Advance(fastpay.ChainView{Latest: at, Finalized: at, Outcomes: []tx76.Outcome{o}}, time.Now())
		want := summaries(a.all(replica.Filter{}))
		require.Len(t, want, 6)
		for seq := range uint64(3) {
			tx := a.pay(2, seq+1)
			a.block(tx)
		}
		check := func() {
			t.Helper()
			list := a.all(replica.Filter{})
			require.Len(t, list, 9)
			require.Equal(t, want, summaries(list[3:]))
			require.Equal(t, fastpay.StageFailed, list[3].Stage)
			rec, known := a.Record(txs[0].ID())
			require.True(t, known)
			_, err := a.w.committee.ParseQC(rec.QC.Encode())
			require.NoError(t, err)
			require.Equal(t, a.w.settles(txs[0], 2).Transfers, rec.Outcome.Transfers)
		}
		_, held := a.Tx(txs[0].ID())
		require.False(t, held)
		check()
		a.restart(false)
		check()
		a.block() // evicts them again, because the pages still had them
		check()
		_, held = a.Tx(txs[0].ID())
		require.False(t, held)
		add(t, a.Replica, txs[0]) // another peer sends it again
		require.Len(t, a.all(replica.Filter{}), 9)
		a.block(txs[0])
		check()

		for payer := 10; payer < 14; payer++ {
			tx := a.made(payer, 0)
			add(t, a.Replica, tx)
			require.NoError(t, a.GossipBatch("", a.w.batch(0, tx.ID())))
		}
		require.Len(t, a.all(replica.Filter{}), 11)
		a.restart(false)
		require.Len(t, a.all(replica.Filter{}), 11)
		require.NoError(t, a.store.Close())
	})
}

// A commit does not wait for all payments that a block has evicted, and none of them is lost or unknown meanwhile.
func TestEvictionsAreWrittenInParts(t *testing.T) {
	const payments = 100
	for name, next := range map[string]func(*wallet, *fastpay.Tx){
		"list":    func(*wallet, *fastpay.Tx) {},
		"restart": func(a *wallet, _ *fastpay.Tx) { a.restart(false) },
		"crash":   func(a *wallet, _ *fastpay.Tx) { a.restart(true) },
		"a payment returns, and is evicted without a quorum": func(a *wallet, tx *fastpay.Tx) {
			add(a.w.t, a.Replica, tx)
			add(a.w.t, a.Replica, a.made(2, 0))
			_, held := a.Tx(tx.ID())
			require.False(a.w.t, held)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				limits := fastpay.DefaultBoardLimits()
				limits.Settled, limits.Open = payments, 1
				a := newWallet(newWorld(t), limits)
				a.block()
				var txs []*fastpay.Tx
				for seq := range uint64(2 * payments) {
					txs = append(txs, a.pay(1, seq))
				}
				time.Sleep(time.Second)
				a.block(txs[:payments]...)
				want := summaries(a.all(replica.Filter{Stage: fastpay.StageFinalized}))
				a.block(txs[payments:]...)
				require.Equal(t, payments, a.UnwrittenEvictions())

				require.NoError(t, a.Commit(nil))
				require.Greater(t, a.UnwrittenEvictions(), payments/2)
				require.Less(t, a.UnwrittenEvictions(), payments)
				for _, tx := range txs[:payments] {
					rec, known := a.Record(tx.ID())
					require.True(t, known)
					require.Equal(t, fastpay.StageFinalized, rec.Stage)
				}

				next(a, txs[payments-1])
				list := a.all(replica.Filter{Stage: fastpay.StageFinalized})
				require.Len(t, list, 2*payments)
				require.Equal(t, want, summaries(list[payments:]))
				require.Zero(t, a.UnwrittenEvictions())
				require.NoError(t, a.store.Close())
			})
		})
	}
}

func TestFinalTimelineLeavesMemoryUnchanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limits := fastpay.DefaultBoardLimits()
		limits.Settled = 1
		a := newWallet(newWorld(t), limits)
		a.block()
		tx := a.pay(1, 0)
		_, final := a.FinalStage(tx.ID())
		require.False(t, final)
		time.Sleep(time.Second)
		a.block(tx)
		want, _ := a.Timeline(tx.ID())
		check := func() {
			t.Helper()
			require.NoError(t, a.Save())
			rec, _ := a.Record(tx.ID())
			require.Equal(t, want, rec.Timeline)
			stage, final := a.FinalStage(tx.ID())
			require.True(t, final)
			require.Equal(t, fastpay.StageFinalized, stage)
		}
		check()
		require.True(t, a.HoldsStepLog(tx.ID()))
		check()
		require.False(t, a.HoldsStepLog(tx.ID()))

		a.block(a.pay(1, 1))
		_, held := a.Tx(tx.ID())
		require.False(t, held)
		check()

		// The Board knows the state of the lane when the payment returns.
		require.NoError(t, a.Update(func(b *fastpay.Board) { b.NoteNonce(tx.Lane(), 2, b.Finalized()) }))
		add(t, a.Replica, tx)
		check()
		require.Len(t, a.all(replica.Filter{}), 2)
		require.NoError(t, a.store.Close())
	})
}

func TestPaymentThatReturnsBeforeASaveKeepsOneHistoryEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limits := fastpay.DefaultBoardLimits()
		limits.Open = 1
		a := newWallet(newWorld(t), limits)
		a.block()
		tx := a.made(1, 0)
		add(t, a.Replica, tx)
		require.NoError(t, a.Update(func(b *fastpay.Board) {
			require.NoError(t, b.AddTx(a.made(2, 0)))
			_, held := b.Tx(tx.ID())
			require.False(t, held)
			require.NoError(t, b.AddQC(a.w.qc(tx)))
		}))
		require.NoError(t, a.Commit(nil))
		certified := replica.Filter{Stage: fastpay.StageCertified}
		want := a.all(certified)
		require.Equal(t, []fastpay.ID{tx.ID()}, idsOfRecords(want))
		a.restart(false)
		require.Equal(t, summaries(want), summaries(a.all(certified)))
		require.NoError(t, a.store.Close())
	})
}

// Payments from a version without a history are ordered by the creation time that their expiry implies. So are expired
// payments that a wallet receives from other peers in any order.
func TestPaymentsWithoutTimesAreWhereTheyWereMade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		a := &wallet{w: w, disk: vfs.NewCrashableMem(), limits: fastpay.DefaultBoardLimits()}
		a.open() // without accounts, only evidence is stored
		var txs []*fastpay.Tx
		for seq := range uint64(4) {
			time.Sleep(time.Second)
			txs = append(txs, a.made(1, seq))
		}
		add(t, a.Replica, txs[2], txs[0], txs[1])
		require.NoError(t, a.GossipBatch("", w.batch(0, txs[0].ID(), txs[1].ID(), txs[2].ID(), txs[3].ID())))
		a.restart(false)
		newest := a.pay(2, 0)
		want := []fastpay.ID{newest.ID(), txs[2].ID(), txs[1].ID(), txs[0].ID()}
		require.Equal(t, want, idsOfRecords(a.all(replica.Filter{})))
		require.Zero(t, a.all(replica.Filter{})[1].Timeline.FirstSeen)

		add(t, a.Replica, txs[3]) // already expired
		want = append([]fastpay.ID{newest.ID(), txs[3].ID()}, want[1:]...)
		require.Equal(t, want, idsOfRecords(a.all(replica.Filter{})))
		require.NoError(t, a.store.Close())
	})
}

// A wallet's own payment is in its history as soon as it is durable, without an additional disk sync.
func TestHistoryIsWrittenWithThePayment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newWallet(newWorld(t), fastpay.DefaultBoardLimits())
		tx := a.made(1, 0)
		ledger := (*fastpay.Ledger)(nil)
		a.Read(func(b *fastpay.Board) { ledger = fastpay.NewLedger(b, a.w.committee) })
		require.NoError(t, a.Draft(ledger, &fastpay.Promise{Tx: tx, Height: 1}))
		seen := time.Now()
		require.NoError(t, a.Commit(nil))
		a.restart(true)
		list := a.all(replica.Filter{})
		require.Len(t, list, 1)
		require.Equal(t, seen.UnixMicro(), list[0].Timeline.FirstSeen.UnixMicro())
		require.NoError(t, a.store.Close())
	})
}

// A peer without a history lists its Board, latest change first.
func TestOtherPeersListTheirPayments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		a := &wallet{w: w, Replica: w.replica(nil)}
		a.block()
		first, second, third := a.pay(1, 0), a.pay(2, 0), a.pay(3, 0)
		a.block(first)
		require.Equal(t, []fastpay.ID{first.ID(), third.ID(), second.ID()}, idsOfRecords(a.all(replica.Filter{})))
		page := a.all(replica.Filter{Stage: fastpay.StageCertified})
		require.Equal(t, []fastpay.ID{third.ID(), second.ID()}, idsOfRecords(page))
		require.Equal(t, []fastpay.ID{second.ID()}, idsOfRecords(a.all(replica.Filter{
			Since: page[1].Timeline.FirstSeen, Until: page[0].Timeline.FirstSeen,
		})))
	})
}

// A QC that forms while a block's effects are still being read counts as later than that block. Its lead is measured to
// the next block, and it has none if its payment was in the earlier block.
func TestQCAfterABlockCountsToTheNextOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &wallet{w: newWorld(t)}
		a.Replica = a.w.replica(nil)
		a.block()
		early := a.pay(1, 0)
		time.Sleep(time.Second)
		seen := time.Now()
		time.Sleep(40 * time.Millisecond)
		late, inIt := a.pay(2, 0), a.pay(3, 0)
		a.height++
		block := fastpay.Block{Number: a.height}
		a.Advance(fastpay.ChainView{Latest: block, Outcomes: []tx76.Outcome{a.w.settles(inIt, a.height)}}, seen)
		line, _ := a.Timeline(late.ID())
		require.Equal(t, a.height, line.HeightAtQC)
		_, known := line.Lead()
		require.False(t, known, "the next block was not seen")
		line, _ = a.Timeline(early.ID())
		lead, known := line.Lead()
		require.True(t, known)
		require.Equal(t, time.Second, lead)
		require.Equal(t, a.height-1, line.HeightAtQC)

		time.Sleep(time.Second)
		a.block()
		line, _ = a.Timeline(late.ID())
		lead, known = line.Lead()
		require.True(t, known)
		require.Positive(t, lead)
		require.Equal(t, a.height-1, line.Events[len(line.Events)-1].Height)
		line, _ = a.Timeline(inIt.ID())
		_, known = line.Lead()
		require.False(t, known, "its block was there")
		require.Equal(t, a.height-1, line.HeightAtQC)
	})
}

// A reconnected wallet is behind until it has caught up with one full peer. Other wallets do not count, and it does not
// wait for a peer whose catch-up has failed.
func TestReturningPeerIsBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, n := newWorld(t), newFakeNet()
		r := w.replica(nil)
		stop := running(t, r, n)
		defer stop()
		require.False(t, r.Behind())
		answer := make(chan struct{})
		slow := func(ctx context.Context, req p2p.SyncRequest) (p2p.SyncResponse, error) {
			select {
			case <-answer:
				return p2p.SyncResponse{}, nil
			case <-ctx.Done():
				return p2p.SyncResponse{}, ctx.Err()
			}
		}
		first := n.join("first", w.key(0), slow)
		r.PeerEvent(p2p.PeerEvent{Joined: true, Peer: first})
		shop := n.join("shop", nil, serve(w.replica(nil)))
		shop.Role = p2p.RoleClient
		r.PeerEvent(p2p.PeerEvent{Joined: true, Peer: shop})
		synctest.Wait()
		require.True(t, r.Behind())
		changed := r.Changed()
		close(answer)
		time.Sleep(time.Second)
		synctest.Wait()
		require.False(t, r.Behind())
		<-changed
		r.PeerEvent(p2p.PeerEvent{Joined: true, Peer: n.join("second", w.key(1), silent)})
		require.False(t, r.Behind(), "the catch-up with the first has succeeded")
		r.PeerEvent(p2p.PeerEvent{Peer: first})
		require.True(t, r.Behind(), "only the second is connected")
		time.Sleep(time.Minute)
		synctest.Wait()
		require.False(t, r.Behind(), "and does not answer")
	})
}

// A wallet stays behind for 30 s after an interrupted catch-up, unless another one succeeds.
func TestInterruptedCatchUpLeavesAWalletBehind(t *testing.T) {
	refuse := func(context.Context, p2p.SyncRequest) (p2p.SyncResponse, error) {
		return p2p.SyncResponse{}, p2p.ErrOverloaded
	}
	for _, interruption := range []string{"disconnect", "failure"} {
		t.Run(interruption, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, n := newWorld(t), newFakeNet()
				r := w.replica(nil)
				stop := running(t, r, n)
				defer stop()
				interrupt := func(name p2p.PeerID, signer int) {
					if interruption == "failure" {
						r.PeerEvent(p2p.PeerEvent{Joined: true, Peer: n.join(name, w.key(signer), refuse)})
						return
					}
					peer := n.join(name, w.key(signer), silent)
					r.PeerEvent(p2p.PeerEvent{Joined: true, Peer: peer})
					synctest.Wait()
					r.PeerEvent(p2p.PeerEvent{Peer: peer})
				}
				interrupt("first", 0)
				time.Sleep(29 * time.Second)
				require.True(t, r.Behind())
				time.Sleep(2 * time.Second)
				require.False(t, r.Behind(), "failed retries do not extend the wait")

				interrupt("second", 1)
				time.Sleep(time.Second)
				require.True(t, r.Behind())
				third := n.join("third", w.key(2), serve(w.replica(nil)))
				r.PeerEvent(p2p.PeerEvent{Joined: true, Peer: third})
				require.NoError(t, r.AwaitMembers(t.Context(), false))
				require.False(t, r.Behind())
				r.PeerEvent(p2p.PeerEvent{Peer: third})
				require.False(t, r.Behind(), "its catch-up was complete")
			})
		})
	}
}

// A validator reconnects just before the catch-up of its previous connection ends.
func TestOutdatedCatchUpDoesNotCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, n := newWorld(t), newFakeNet()
		r := w.replica(nil)
		defer running(t, r, n)()
		joined := p2p.PeerEvent{Joined: true, Peer: n.join("validator", w.key(0), serve(w.replica(nil)))}
		r.PeerEvent(joined)
		synctest.Wait()
		r.TrackPeer(joined)
		time.Sleep(2 * roundTrip)
		require.Len(t, n.requests(""), 1)
		require.False(t, r.Heard(false))

		r.PeerEvent(joined)
		require.NoError(t, r.AwaitMembers(t.Context(), false))
		require.Len(t, n.requests(""), 2)
	})
}

func TestWalletListsAStrangersPaymentOnceItHasAVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		shop := newWallet(w, fastpay.DefaultBoardLimits())
		paid, unfunded := shop.pay(0, 0), shop.made(1, 0)
		add(t, shop.Replica, unfunded)
		require.Equal(t, []fastpay.ID{paid.ID()}, idsOfRecords(shop.all(replica.Filter{})))
		require.NoError(t, shop.Update(func(b *fastpay.Board) { require.NoError(t, b.AddCertificate(w.qc(unfunded).Certificates()[0])) }))
		require.Len(t, shop.all(replica.Filter{}), 2)
		require.NoError(t, shop.store.Close())
	})
}

// A peer sends an evicted payment again, without its votes. It is final at once, because a pending payment has kept the last
// outcome of its lane on the Board.
func TestRepeatedPaymentKeepsItsQCInTheHistory(t *testing.T) {
	for _, restart := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			a := forgetfulWallet(newWorld(t))
			defer func() { require.NoError(t, a.store.Close()) }()
			tx := a.pay(1, 0)
			a.pay(1, 1)
			a.block(tx)
			a.block()
			require.NoError(t, a.Save())
			if restart {
				a.dropPages()
			}
			check := func(onBoard bool) {
				t.Helper()
				require.NoError(t, a.Save())
				_, held := a.Tx(tx.ID())
				require.Equal(t, onBoard, held)
				rec, _ := a.Record(tx.ID())
				require.Equal(t, fastpay.StageFinalized, rec.Stage)
				require.NotNil(t, rec.QC)
			}
			check(false)
			add(t, a.Replica, tx)
			if restart {
				a.restart(false)
			}
			check(true)
			a.block()
			a.block()
			check(false)
		})
	}
}
