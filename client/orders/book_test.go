package orders_test

import (
	"encoding/binary"
	"encoding/json"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// An order has two messages, each with a valid QC.
func TestAnOrderIsAcceptedThenFinal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		s := w.start(r)
		s.block(0)
		tx := w.tx(1, 5, "coffee")
		other := w.envelope(2, 5, "")
		other.Recipient = seller
		other.Recipient[0]++
		s.certify(w.sign(2, other), tx)
		require.Equal(t, []string{message(tx, orders.KindAccepted)}, r.list(), "before any block")
		s.block(1, w.settles(tx, w.height+1))
		require.Len(t, r.list(), 1, "a block that is not final produces no message")
		require.Equal(t, fastpay.StageIncluded, s.show(tx).Stage)
		s.block(0)
		require.Equal(t, []string{message(tx, orders.KindAccepted), message(tx, orders.KindFinal)}, r.list())

		var doc orders.Document
		require.NoError(t, json.Unmarshal(r.bodies[message(tx, orders.KindAccepted)], &doc))
		require.Equal(t, orders.Document{
			Schema: orders.Schema, MessageID: message(tx, orders.KindAccepted), Kind: orders.KindAccepted, TxID: tx.ID().Hex(),
			Payer: tx.Envelope().Sender.Hex(), Payee: seller.Hex(), Asset: asset.Hex(), Amount: "5", Note: tx.Envelope().Note.Hex(),
			Stage: fastpay.StageCertified, Rule: 1, Reason: "rule 1", Height: "1", UnixMicros: doc.UnixMicros, QC: doc.QC,
			PaidUnixMicros: doc.UnixMicros,
		}, doc)
		file, err := json.Marshal(doc.QC)
		require.NoError(t, err)
		qc, err := w.rules.ParseQCFile(file)
		require.NoError(t, err)
		require.Equal(t, tx.ID(), qc.Tx().ID())

		all, err := s.book.List("", 10)
		require.NoError(t, err)
		require.Len(t, all, 1)
		require.Equal(t, orders.Final, all[0].State)
		require.Zero(t, s.gauge("allegro_orders_untold"))
		s.close()
	})
}

// Payments to added accounts become orders, including those made before Watch.
func TestEveryAccountIsPaid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		customers := []common.Address{{0xc1}, {0xc2}}
		var txs []*fastpay.Tx
		for i, to := range customers {
			env := w.envelope(1+i, 5, "coffee")
			env.Recipient = to
			txs = append(txs, w.sign(1+i, env))
		}
		w.cfg.Requests = asked{fastpay.NoteHash("coffee"): {Note: "coffee", Payee: customers[1], Asset: asset, Amount: *uint256.NewInt(5)}}
		s := w.start(r)
		s.book.Watch(customers[0])
		s.certify(txs...)
		require.Equal(t, []string{message(txs[0], orders.KindAccepted)}, r.list())
		s.book.Watch(customers...)
		synctest.Wait()
		require.Equal(t, []string{message(txs[0], orders.KindAccepted), message(txs[1], orders.KindAccepted)}, r.list())
		for i, tx := range txs {
			var doc orders.Document
			require.NoError(t, json.Unmarshal(r.bodies[message(tx, orders.KindAccepted)], &doc))
			require.Equal(t, customers[i].Hex(), doc.Payee)
			require.Equal(t, i == 1, doc.Request != nil, "the request asks for one of them to be paid")
			page, err := s.book.Page(orders.Filter{Payee: customers[i], Limit: 10})
			require.NoError(t, err)
			require.Len(t, page.Orders, 1)
			require.Equal(t, tx.ID(), page.Orders[0].ID)
		}
		s.close()
	})
}

// A waiting payment has a reason and no message.
func TestWaitingOrdersHaveAReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		w.cfg.Policy = acceptance.Policy{{UpTo: uint256.NewInt(10), At: fastpay.StageCertified}, {At: fastpay.StageFinalized}}
		s := w.start(r)
		s.block(0)
		small, large, lone := w.tx(1, 10, ""), w.tx(2, 11, ""), w.tx(3, 1, "")
		s.certify(small, large)
		require.NoError(t, s.replica.AddPayment(fastpay.Payment{Tx: lone}))
		synctest.Wait()
		require.Equal(t, []orders.State{orders.Accepted, orders.Waiting, orders.Waiting}, s.states(small, large, lone))
		require.Equal(t, acceptance.Decision{At: fastpay.StageFinalized, Rule: 2, Reason: "rule 2"}, s.show(large).Decision)
		for state, want := range map[orders.State]int{"": 3, orders.Waiting: 2, orders.Accepted: 1, orders.Final: 0} {
			list, err := s.book.List(state, 10)
			require.NoError(t, err)
			require.Len(t, list, want, state)
		}
		list, err := s.book.List("", 1)
		require.NoError(t, err)
		require.Len(t, list, 1)
		s.block(0, w.settles(large, w.height+1))
		require.Equal(t, orders.Final, s.show(large).State)
		require.Equal(t, []string{message(small, orders.KindAccepted), message(large, orders.KindAccepted), message(large, orders.KindFinal)}, r.list())
		s.close()
	})
}

// The payment failed on the chain while the shop was offline, and is gossiped again.
func TestAPaymentThatFailedLongAgoIsNotAccepted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		failed, settled := w.tx(1, 5, ""), w.tx(2, 5, "")
		w.use(w.fails(failed, 0), w.settles(settled, 0))
		s := w.start(r)
		s.replica.silent.Store(true)
		s.replica.asked.Store(0)
		s.certify(failed)
		s.certify(settled)
		o, _, err := s.book.Show(failed.ID())
		require.NoError(t, err)
		require.Equal(t, orders.Waiting, o.State)
		require.Equal(t, "rule 1, but the chain node has not yet confirmed that it is still unexecuted", o.Decision.Reason)
		require.EqualValues(t, 2, s.replica.asked.Load(), "the node is asked once for each")
		s.certify(w.tx(3, 5, "")) // wakes the book
		time.Sleep(time.Second)
		require.EqualValues(t, 3, s.replica.asked.Load())

		s.replica.silent.Store(false)
		s.replica.AskNode()
		time.Sleep(time.Second) // longer than recheckInterval
		require.Equal(t, []orders.State{"", orders.Final, orders.Accepted}, s.states(failed, settled, w.tx(3, 5, "")))
		require.NotContains(t, r.list(), message(failed, orders.KindAccepted))
		s.close()
	})
}

// The predecessor was executed long ago, and has arrived without a QC. Validators that have evicted it refuse it, so it
// can look REJECTED until its outcome is read.
func TestUnreadPredecessorDelaysNoPaymentUntilTheBlock(t *testing.T) {
	for name, c := range map[string]struct {
		payee   common.Address
		refused bool
	}{
		"to the shop":                   {seller, false},
		"to the shop, refused":          {seller, true},
		"to another recipient":          {common.Address{1}, false},
		"to another recipient, refused": {common.Address{1}, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, r := newWorld(t), newReceiver()
				env := w.envelope(1, 5, "")
				env.Recipient = c.payee
				executed := w.sign(1, env)
				w.use(w.settles(executed, 0))
				s := w.start(r)
				defer s.close()
				require.NoError(t, s.replica.AddPayment(fastpay.Payment{Tx: executed}))
				if c.refused {
					require.NoError(t, s.replica.Update(func(b *fastpay.Board) {
						b.NoteReject(executed.ID(), 0, fastpay.Reject{Code: fastpay.NonceSeqTooLow})
					}))
				}
				tx := w.next(1, executed, 5)
				s.certify(tx)
				time.Sleep(time.Second) // longer than recheckInterval
				require.Equal(t, []string{message(tx, orders.KindAccepted)}, r.list())
			})
		})
	}
}

// The shop's node is behind the slot at which the payer has restarted, so its answer cannot help until the next block.
func TestCurrentBalanceIsNotReadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.useVault()
		env := w.envelope(1, 5, "")
		env.MaxFee, env.Seq, env.Restart = uint256.Int{}, 1, genesis
		env.Prev = env.Lane().Restart(env.Seq, env.Restart)
		tx := w.sign(1, env)
		s := w.start(newReceiver())
		defer s.close()
		s.replica.asked.Store(0)
		s.certify(tx)
		time.Sleep(time.Second) // longer than recheckInterval
		require.Contains(t, s.show(tx).Decision.Reason, "has not yet confirmed")
		require.EqualValues(t, 1, s.replica.asked.Load())
	})
}

// The parent failed on the chain, so the payment has no pending ancestors, but also no funds.
func TestUnfundedPaymentIsNotAccepted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		depth := 0
		w.cfg.Policy[0].MaxDepth = &depth
		funding := w.envelope(1, 5, "")
		funding.Recipient = crypto.PubkeyToAddress(w.payer(2).PublicKey)
		parent := w.sign(1, funding)
		child := w.envelope(2, 5, "")
		child.Parents = []fastpay.ID{parent.ID()}
		tx := w.sign(2, child)
		s := w.start(r)
		s.block(0)
		s.certify(parent, tx)
		require.Contains(t, s.show(tx).Decision.Reason, "above max_depth 0")
		s.block(0, w.fails(parent, w.height+1))
		time.Sleep(time.Second)
		require.Equal(t, "rule 1, but it depends on a payment that failed or expired", s.show(tx).Decision.Reason)
		require.Empty(t, r.list())
		s.close()
	})
}

// An included payment without a QC waits for its votes, which the receiver can verify. If they do not arrive, it waits
// for finality.
func TestIncludedPaymentWithoutAQC(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		s := w.start(r)
		s.block(0)
		late, never := w.tx(1, 5, ""), w.tx(2, 5, "")
		for _, tx := range []*fastpay.Tx{late, never} {
			require.NoError(t, s.replica.AddPayment(fastpay.Payment{Tx: tx}))
		}
		synctest.Wait()
		s.block(1, w.settles(late, w.height+1), w.settles(never, w.height+1))
		require.Equal(t, "rule 1, but the wallet has no QC for the payment", s.show(late).Decision.Reason)
		require.Empty(t, r.list())
		s.certify(late)
		require.Equal(t, []string{message(late, orders.KindAccepted)}, r.list())
		require.Contains(t, string(s.show(late).Messages[0].Body), `"qc":{"schema"`)
		s.block(0)
		require.Len(t, r.list(), 2)
		time.Sleep(30 * time.Second)
		s.block(0)
		time.Sleep(time.Second)
		require.ElementsMatch(t, []string{
			message(late, orders.KindAccepted), message(late, orders.KindFinal), message(never, orders.KindAccepted), message(never, orders.KindFinal),
		}, r.list())
		require.Contains(t, string(s.show(never).Messages[0].Body), `"qc":null`)
		s.close()
	})
}

// The margin also shrinks while the node reports no new block, or only an old one after a start.
func TestTimeGoesOnWithoutBlocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		s := w.start(r)
		s.block(0)
		time.Sleep(3_990 * time.Second) // of the payments' lifetime of 4,000 seconds
		s.certify(w.tx(1, 5, ""))
		require.Len(t, r.list(), 1)
		time.Sleep(time.Second)
		s.close()
		s = w.start(r)
		late := w.tx(2, 5, "")
		s.certify(late)
		require.Equal(t, "rule 1, but it may expire in 9s, below min_margin 10s", s.show(late).Decision.Reason)
		require.Len(t, r.list(), 1)
		s.close()
	})
}

// A limit is freed when a block includes the outstanding payments.
func TestALimitHasRoomAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		w.cfg.Policy = acceptance.Policy{{At: fastpay.StageCertified, PerPayer: uint256.NewInt(10), Total: uint256.NewInt(15)}}
		s := w.start(r)
		s.block(0)
		first := w.tx(1, 10, "")
		second := w.next(1, first, 1)
		third, fourth := w.tx(2, 5, ""), w.tx(3, 1, "")
		s.certify(first, second, third, fourth)
		require.Equal(t, []orders.State{orders.Accepted, orders.Waiting, orders.Accepted, orders.Waiting}, s.states(first, second, third, fourth))
		require.Equal(t, "rule 1, but 11 units would be outstanding with it, above per_payer 10", s.show(second).Decision.Reason)
		require.Equal(t, "rule 1, but 16 units would be outstanding with it, above total 15", s.show(fourth).Decision.Reason)

		// A crash does not free the limit.
		s.crash()
		s = w.start(r)
		s.certify(second, fourth)
		s.block(0)
		time.Sleep(time.Second)
		synctest.Wait()
		require.Equal(t, []orders.State{orders.Accepted, orders.Waiting, orders.Accepted, orders.Waiting}, s.states(first, second, third, fourth))

		time.Sleep(time.Second)
		s.block(1, w.settles(first, w.height+1))
		require.Equal(t, []orders.State{orders.Accepted, orders.Accepted, orders.Accepted, orders.Accepted}, s.states(first, second, third, fourth))
		s.close()
	})
}

// Every kind of failure produces one reversed message.
func TestFailedPaymentIsReversed(t *testing.T) {
	for stage, end := range map[fastpay.Stage]func(w *world, s *shop, tx *fastpay.Tx){
		fastpay.StageFailed:     func(w *world, s *shop, tx *fastpay.Tx) { s.block(1, w.fails(tx, w.height+1)) },
		fastpay.StageConflicted: func(w *world, s *shop, tx *fastpay.Tx) { s.block(1, w.foreign(tx, w.height+1)) },
		fastpay.StageExpired: func(w *world, s *shop, tx *fastpay.Tx) {
			w.height += 4_000
			s.block(0)
			require.NoError(w.t, s.replica.Update(func(b *fastpay.Board) { b.NoteNonce(tx.Lane(), 0, b.Finalized()) }))
			synctest.Wait()
		},
	} {
		t.Run(string(stage), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, r := newWorld(t), newReceiver()
				s := w.start(r)
				s.block(0)
				tx := w.tx(1, 5, "")
				s.certify(tx)
				end(w, s, tx)
				want := []string{message(tx, orders.KindAccepted), message(tx, orders.KindReversed)}
				require.Equal(t, want, r.list())
				o := s.show(tx)
				require.Equal(t, orders.Reversed, o.State)
				require.Equal(t, stage, o.Stage)
				s.block(0)
				s.crash()
				s = w.start(r)
				s.block(0)
				require.Equal(t, want, r.list())
				s.close()
			})
		})
	}
}

// A reorganization can undo the failure. The reversed message stays, and a final one follows.
func TestAReversedOrderCanBeFinal(t *testing.T) {
	for _, restart := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w, r := newWorld(t), newReceiver()
			w.request("INV-1", 5, 0)
			s := w.start(r)
			s.block(0)
			tx := w.tx(1, 5, "INV-1")
			s.certify(tx)
			s.block(1, w.fails(tx, w.height+1))
			again := w.tx(2, 5, "INV-1")
			s.certify(again)
			require.Equal(t, orders.Exact, s.show(again).Match.Verdict, "a reversed order does not count as paid")
			if restart {
				s.crash()
				s = w.start(r)
			}
			reverted := w.height
			other := fastpay.Block{Number: reverted, Hash: [32]byte{9}, Time: genesis + reverted}
			s.advance(fastpay.ChainView{Latest: other, Finalized: s.at(reverted - 1), Reverted: reverted, Outcomes: []tx76.Outcome{w.settles(tx, reverted)}})
			require.Equal(t, orders.Reversed, s.show(tx).State, "that block is not final either")
			s.block(0)
			require.Equal(t, orders.Final, s.show(tx).State)
			require.Equal(t, []string{
				message(tx, orders.KindAccepted), message(tx, orders.KindReversed),
				message(again, orders.KindAccepted), message(tx, orders.KindFinal),
			}, r.list())
			late := w.tx(3, 5, "INV-1")
			s.certify(late)
			require.Equal(t, "10", s.show(late).Match.PaidBefore.Dec(), "both count")
			s.close()
		})
	}
}

// The Board may evict the payment of an open order.
func TestThePaymentOfAnOpenOrderIsBroughtBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		s := w.start(r)
		s.block(0)
		tx := w.tx(1, 5, "")
		s.certify(tx)
		s.crash()

		// Delete the Board's data, as if an older backup had been restored.
		s = w.open()
		write := s.store.NewWrite()
		require.NoError(t, write.DeleteRange([]byte{'l'}, []byte{'m'})) // the pages of the Board's log
		require.NoError(t, s.store.Commit(write, true))
		require.NoError(t, s.store.Close())
		s = w.open()
		s.replica.Read(func(b *fastpay.Board) { require.Zero(t, b.Len()) })
		require.NoError(t, s.store.Close())

		s = w.start(r)
		s.block(0)
		s.replica.Read(func(b *fastpay.Board) { require.Equal(t, fastpay.StageCertified, b.Stage(tx.ID())) })
		s.block(0, w.settles(tx, w.height+1))
		require.Equal(t, []string{message(tx, orders.KindAccepted), message(tx, orders.KindFinal)}, r.list())
		s.close()
	})
}

// Evicted payments stop waiting. Otherwise payments without votes would fill the book.
func TestEvictedPaymentsStopWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.limits.Open = 2
		s := w.start(nil)
		s.block(0)
		for payer := range 5 {
			require.NoError(t, s.replica.AddPayment(fastpay.Payment{Tx: w.tx(payer, 5, "")}))
			synctest.Wait()
		}
		s.block(0)
		require.Equal(t, 2, s.book.WaitingCount())
		s.close()
	})
}

// The first scan skips closed and unchanged orders, so that a shop's history does not delay new payments.
func TestTerminalPaymentsAreNotScannedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.start(newReceiver())
		s.block(0)
		for payer := range 4 {
			tx := w.tx(payer, 5, "")
			s.certify(tx)
			s.block(0, w.settles(tx, w.height+1))
		}
		s.block(0)
		open := w.tx(9, 5, "")
		s.certify(open)
		require.Equal(t, orders.Accepted, s.show(open).State)
		s.close()

		s = w.open()
		s.certify(w.tx(10, 5, ""))
		require.Equal(t, 1, s.book.Look(), "only the new payment")
		require.NoError(t, s.store.Close())
	})
}

// Pruning removes an order's details but keeps its id.
func TestOldOrdersAreForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		w.cfg.Keep = 2
		s := w.start(r)
		s.block(0)
		open := w.tx(9, 5, "")
		s.certify(open)
		var txs []*fastpay.Tx
		for payer := range 4 {
			tx := w.tx(payer, 5, "")
			txs = append(txs, tx)
			s.certify(tx)
			s.block(0, w.settles(tx, w.height+1))
			s.block(0)
			list, err := s.book.List("", 10)
			require.NoError(t, err)
			require.LessOrEqual(t, len(list), 2)
			require.Equal(t, open.ID(), list[len(list)-1].ID, "open orders are kept")
		}
		require.Len(t, r.list(), 9)
		_, known, err := s.book.Show(txs[0].ID())
		require.NoError(t, err)
		require.False(t, known)
		require.ErrorIs(t, s.book.Redeliver(txs[0].ID()), orders.ErrUnknown)

		// Undelivered orders are kept, and pruned ones are not delivered again.
		r.setRefuse(func(fastpay.ID, orders.Message) error { return errDown })
		s.crash()
		s = w.start(r)
		s.block(0)
		for payer := range 4 {
			tx := w.tx(20+payer, 5, "")
			txs = append(txs, tx)
			s.certify(tx)
			s.block(0, w.settles(tx, w.height+1))
		}
		s.block(0)
		list, err := s.book.List("", 10)
		require.NoError(t, err)
		require.Len(t, list, 5)
		r.setRefuse(nil)
		time.Sleep(10 * time.Minute)
		synctest.Wait()
		require.Len(t, r.list(), 17)
		require.Len(t, r.once(), 17)
		s.block(0)
		list, err = s.book.List("", 10)
		require.NoError(t, err)
		require.Len(t, list, 2)
		s.close()
	})
}

// rangeStarts records where each search of the order positions starts.
type rangeStarts struct {
	orders.Store
	numbers []uint64
}

func (s *rangeStarts) Range(lower, upper []byte, backwards bool, visit func(key, value []byte) (bool, error)) error {
	if lower[0] == storekey.ClientOrderPosition && len(lower) > 8 {
		s.numbers = append(s.numbers, binary.BigEndian.Uint64(lower[1:]))
	}
	return s.Store.Range(lower, upper, backwards, visit)
}

// Pruning continues at the oldest order that it has left, even if it had to skip that one.
func TestPruningDoesNotCrossItsDeletions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, searches := newWorld(t), new(rangeStarts)
		w.cfg.Keep = 1
		w.wrapStore = func(s orders.Store) orders.Store { searches.Store = s; return searches }
		s := w.start(newReceiver())
		s.block(0)
		var txs []*fastpay.Tx
		for payer := range 4 {
			txs = append(txs, w.tx(payer, 5, ""))
			s.certify(txs[payer])
		}
		for _, i := range []int{0, 2, 1, 3} {
			s.block(0, w.settles(txs[i], w.height+1))
			s.block(0)
		}
		require.Equal(t, []uint64{0, 1}, slices.Compact(searches.numbers))
		list, err := s.book.List("", 10)
		require.NoError(t, err)
		require.Len(t, list, 1)
		require.Equal(t, txs[3].ID(), list[0].ID)
		s.close()
	})
}

func TestVerdicts(t *testing.T) {
	for name, c := range map[string]struct {
		before  []uint64
		amount  uint64
		other   bool // another token
		expires uint64
		want    orders.Verdict
		late    bool
	}{
		"exact":              {amount: 10, want: orders.Exact},
		"the rest":           {before: []uint64{4, 1}, amount: 5, want: orders.Exact},
		"under":              {amount: 9, want: orders.Under},
		"under again":        {before: []uint64{4}, amount: 5, want: orders.Under},
		"over":               {amount: 11, want: orders.Over},
		"over with the rest": {before: []uint64{9}, amount: 2, want: orders.Over},
		"double":             {before: []uint64{10}, amount: 10, want: orders.Double},
		"double of several":  {before: []uint64{6, 4}, amount: 1, want: orders.Double},
		"another token":      {amount: 10, other: true, want: orders.WrongAsset},
		"the last second":    {amount: 10, expires: genesis + 2, want: orders.Exact},
		"late":               {amount: 10, expires: genesis + 1, want: orders.Exact, late: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.request("INV-1", 10, c.expires)
				s := w.start(nil)
				s.block(0) // at 1,001
				for i, amount := range c.before {
					s.certify(w.tx(10+i, amount, "INV-1"))
				}
				env := w.envelope(1, c.amount, "INV-1")
				if c.other {
					env.Asset = euro
					env.Prev = env.Lane().Genesis()
				}
				tx := w.sign(1, env)
				s.certify(tx)
				m := s.show(tx).Match
				require.NotNil(t, m)
				require.Equal(t, c.want, m.Verdict)
				require.Equal(t, c.late, m.Late)
				require.Equal(t, "INV-1", m.Note)
				free := w.tx(2, 10, "INV-2")
				s.certify(free)
				require.Nil(t, s.show(free).Match, "no such request")
				s.close()
			})
		})
	}
}

// Payments for an earlier request with the same note do not count toward the new one, and reversing them does not
// reduce its total.
func TestReusedNoteStartsANewRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.request("INV-1", 10, 0)
		s := w.start(nil)
		s.block(0)
		first, note := w.tx(1, 10, "INV-1"), fastpay.NoteHash("INV-1")
		s.certify(first)
		require.Equal(t, orders.Exact, s.show(first).Match.Verdict)

		time.Sleep(time.Second)
		again := w.cfg.Requests.(asked)[note]
		again.Made = time.Now()
		var err error
		again.PaidBefore, err = s.book.Paid(note, asset)
		require.NoError(t, err)
		require.Equal(t, "10", again.PaidBefore.Dec())
		w.cfg.Requests.(asked)[note] = again
		time.Sleep(time.Second)
		second := w.tx(2, 4, "INV-1")
		s.certify(second)
		require.Equal(t, orders.Under, s.show(second).Match.Verdict)
		require.Equal(t, "0", s.show(second).Match.PaidBefore.Dec())
		s.block(0, w.fails(first, w.height+1))
		require.Equal(t, orders.Reversed, s.show(first).State)
		third := w.tx(3, 6, "INV-1")
		s.certify(third)
		require.Equal(t, orders.Exact, s.show(third).Match.Verdict)
		s.close()
	})
}

// Waiting payments come first, then orders by time of acceptance. Pages can be filtered by date.
func TestOrdersArePagedToTheOldest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cfg.Keep, w.cfg.Policy = 0, acceptance.Policy{{UpTo: uint256.NewInt(10), At: fastpay.StageCertified}}
		s := w.start(nil)
		s.block(0)
		var want []fastpay.ID
		var made []time.Time
		for payer := range 7 {
			time.Sleep(time.Minute)
			tx := w.tx(payer, 5, "")
			if payer > 4 {
				tx = w.tx(payer, 50, "")
			}
			s.certify(tx)
			want, made = append([]fastpay.ID{tx.ID()}, want...), append(made, time.Now())
			if payer < 2 {
				s.block(0, w.settles(tx, w.height+1))
			}
		}
		list := func(f orders.Filter) (ids []fastpay.ID) {
			for f.Limit = 2; ; {
				page, err := s.book.Page(f)
				require.NoError(t, err)
				require.LessOrEqual(t, len(page.Orders), f.Limit)
				for _, o := range page.Orders {
					ids = append(ids, o.ID)
				}
				if f.Before = page.Next; f.Before == 0 {
					return ids
				}
			}
		}
		for range 2 {
			require.Equal(t, want, list(orders.Filter{}))
			require.Equal(t, want[3:5], list(orders.Filter{Since: made[2], Until: made[4]}))
			require.Equal(t, want[5:], list(orders.Filter{State: orders.Final}))
			require.Equal(t, want[:2], list(orders.Filter{State: orders.Waiting}))
			require.Empty(t, list(orders.Filter{Until: made[0]}))
			s.crash()
			s = w.start(nil)
			s.certify(w.tx(5, 50, ""))
			s.certify(w.tx(6, 50, ""))
		}
		s.close()
	})
}

// Payments in the same batch count toward each other's request totals.
func TestPaymentsOfOneBatchSeeEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.request("INV-1", 10, 0)
		s := w.start(nil)
		first, second := w.tx(1, 10, "INV-1"), w.tx(2, 10, "INV-1")
		require.NoError(t, s.replica.Update(func(b *fastpay.Board) {
			require.NoError(t, b.AddQC(w.qc(first)))
			require.NoError(t, b.AddQC(w.qc(second)))
		}))
		synctest.Wait()
		verdicts := []orders.Verdict{s.show(first).Match.Verdict, s.show(second).Match.Verdict}
		require.ElementsMatch(t, []orders.Verdict{orders.Exact, orders.Double}, verdicts)
		s.close()
	})
}

func TestOpenRefuses(t *testing.T) {
	_, err := orders.Open(orders.Config{Policy: acceptance.Policy{{}}})
	require.ErrorContains(t, err, "accept rule 1")
	_, err = orders.Open(orders.Config{})
	require.ErrorContains(t, err, "orders: Replica, Store and Now are required")
}

func TestLongLaneWaitsForABlockWithoutWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.start(nil)
		defer s.close()
		s.block(0)
		txs := []*fastpay.Tx{w.tx(1, 1, "")}
		for i := range 257 {
			txs = append(txs, w.next(1, txs[i], 1))
		}
		s.certify(txs...)
		require.Equal(t, []orders.State{orders.Accepted, orders.Waiting, orders.Waiting}, s.states(txs[255:]...))
		require.Zero(t, s.book.RetriedCount())
		s.block(0, w.settles(txs[0], w.height+1))
		require.Equal(t, []orders.State{orders.Accepted, orders.Waiting}, s.states(txs[256:]...))
	})
}

func TestPaymentIsNotEvictedBeforeItIsBooked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.limits.Settled = 0
		s, tx := w.start(nil), w.tx(1, 5, "")
		s.block(0)
		require.NoError(t, s.replica.AddPayment(fastpay.Payment{Tx: tx}))
		s.block(0, w.settles(tx, w.height+1))
		for range 40 { // it waits 30 s for its votes
			time.Sleep(time.Second)
			s.block(0)
		}
		require.Equal(t, []orders.State{orders.Final}, s.states(tx))
		s.replica.Read(func(b *fastpay.Board) { require.Zero(t, b.Len()) })
		s.close()
	})
}
