package client

import (
	"context"
	"encoding/csv"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// shop is a client whose chain and clock the test controls. Each of its invoices is for 10 units.
type shop struct {
	*Client
	t      *testing.T
	w      *world
	disk   *vfs.MemFS
	clock  atomic.Int64
	height uint64
	last   map[int]*fastpay.Tx // by payer
}

func newShop(t *testing.T) *shop {
	s := &shop{t: t, w: newWorld(t, 1), last: make(map[int]*fastpay.Tx)}
	s.start(vfs.NewCrashableMem())
	return s
}

func (s *shop) now() time.Time { return time.Unix(1_000+s.clock.Load(), 0) }

func (s *shop) start(disk *vfs.MemFS) {
	store := s.w.store(disk)
	cfg := s.w.config(store)
	cfg.Now, cfg.PaidInFull = s.now, true
	c, err := New(cfg)
	require.NoError(s.t, err)
	s.t.Cleanup(func() {
		require.NoError(s.t, c.node.Close())
		require.NoError(s.t, store.Close())
	})
	c.guard.source = noHistory{}
	s.w.showBlock(c, 1, 1_000)
	s.Client, s.disk = c, disk
}

func (s *shop) crash() { s.start(s.disk.CrashClone(vfs.CrashCloneCfg{})) }

func (s *shop) addInvoice(number string, expires uint64) {
	s.clock.Add(1)
	r := testRequest(number, expires)
	r.Payee = s.Address()
	require.NoError(s.t, s.requests.Add(r, s.now()))
}

func (s *shop) payer(i int) common.Address { return crypto.PubkeyToAddress(s.w.account(i).PublicKey) }

// certified returns a payer's next payment, which is certified but not in a block.
func (s *shop) certified(payer int, amount uint64, number string) *fastpay.Tx {
	env := s.w.incoming(payer, amount, 2_000, 1).Tx().Envelope()
	env.Note = fastpay.NoteHash(number)
	if prev := s.last[payer]; prev != nil {
		env.Seq, env.Prev = prev.Seq()+1, prev.ID()
	}
	tx, err := s.w.rules.SignTx(env, s.w.account(payer))
	require.NoError(s.t, err)
	qc := fastpay.NewQC(s.w.committee, tx, []*fastpay.Certificate{s.w.vote(0, tx.ID(), 1)})
	require.NoError(s.t, s.replica.Update(func(b *fastpay.Board) { require.NoError(s.t, b.AddQC(qc)) }))
	s.last[payer] = tx
	return tx
}

// block adds a block in which a payment succeeds or fails. A block that is not final is replaced by the next.
func (s *shop) block(tx *fastpay.Tx, succeeds, final bool) {
	s.clock.Add(1)
	number := s.height + 1
	o := s.w.outcome(tx, number, succeeds)
	v := fastpay.ChainView{Latest: fastpay.Block{Number: number, Hash: common.Hash{byte(s.clock.Load())}, Time: 1_000}, Outcomes: []tx76.Outcome{o}}
	s.replica.Read(func(b *fastpay.Board) {
		if v.Finalized = b.Finalized(); b.Latest().Number == number {
			v.Reverted = number
		}
	})
	if final {
		v.Finalized, s.height = v.Latest, number
	}
	s.replica.Advance(v, s.now())
	require.NoError(s.t, s.refunds.storeOutcomes())
	ended, end := context.WithCancel(s.t.Context())
	end()
	require.ErrorIs(s.t, s.orders.Run(ended), context.Canceled) // returns after one scan
}

func (s *shop) receive(payer int, amount uint64, number string) {
	s.block(s.certified(payer, amount, number), true, true)
}

func (s *shop) refund(o RefundOrder, wantBefore bool) Refund {
	s.t.Helper()
	s.clock.Add(1)
	r, before, err := s.Refund(s.t.Context(), o)
	require.NoError(s.t, err)
	require.Equal(s.t, wantBefore, before)
	return r
}

func (s *shop) refusal(o RefundOrder) error {
	_, _, err := s.Refund(s.t.Context(), o)
	return err
}

func summary(inv *Invoice) string {
	return fmt.Sprintf("%s: %s paid, %s refunded, %s open", inv.State, inv.Paid.Dec(), inv.Refunded.Dec(), inv.Open.Dec())
}

func (s *shop) requireState(number, want string) Invoice {
	s.t.Helper()
	inv, err := s.Invoice(number, time.Time{})
	require.NoError(s.t, err)
	require.Equal(s.t, want, summary(&inv))
	return inv
}

func TestAnInvoiceFromOpenToRefunded(t *testing.T) {
	s := newShop(t)
	require.ErrorIs(t, s.refusal(RefundOrder{Invoice: "A"}), ErrNoInvoice)
	s.addInvoice("A", 0)
	s.requireState("A", "open: 0 paid, 0 refunded, 10 open")
	require.ErrorIs(t, s.refusal(RefundOrder{Invoice: "A"}), ErrNotPaid)
	s.receive(1, 4, "A")
	s.requireState("A", "part_paid: 4 paid, 0 refunded, 6 open")
	s.receive(1, 6, "A")
	s.receive(2, 10, "A")
	require.ErrorIs(t, s.refusal(RefundOrder{Invoice: "A"}), ErrSeveralPayers)
	require.ErrorIs(t, s.refusal(RefundOrder{Invoice: "A", Payer: s.payer(3)}), ErrNotPaid)
	require.ErrorIs(t, s.refusal(RefundOrder{Invoice: "A", Payer: s.payer(2), Asset: common.Address{1}}), ErrNotPaid)
	require.Equal(t, &ExcessError{asset, *uint256.NewInt(10)}, s.refusal(RefundOrder{Invoice: "A", Payer: s.payer(2), Amount: uint256.NewInt(11)}))

	double := s.refund(RefundOrder{Invoice: "A", Payer: s.payer(2)}, false)
	env := paid(t, s.Client, double.ID).Envelope()
	require.Equal(t, []any{s.payer(2), "10", fastpay.NoteHash("refund A")}, []any{env.Recipient, env.Amount.Dec(), env.Note})
	s.requireState("A", "paid: 20 paid, 10 refunded, 0 open")

	part := RefundOrder{Invoice: "A", Payer: s.payer(1), To: s.payer(9), Amount: uint256.NewInt(3)}
	first := s.refund(part, false)
	require.Equal(t, s.payer(9), paid(t, s.Client, first.ID).Recipient())
	s.crash()
	require.Equal(t, first.ID, s.refund(part, true).ID)
	part.To = s.payer(8)
	require.ErrorIs(t, s.refusal(part), ErrRefundDiffers)
	part.Key = "second cup"
	s.refund(part, false)
	part.Amount = uint256.NewInt(1)
	require.ErrorIs(t, s.refusal(part), ErrRefundDiffers)
	s.requireState("A", "part_refunded: 20 paid, 16 refunded, 0 open")

	s.refund(RefundOrder{Invoice: "A", Payer: s.payer(1)}, false)
	s.refund(RefundOrder{Invoice: "A", Payer: s.payer(1)}, true)
	require.Equal(t, &ExcessError{Asset: asset}, s.refusal(RefundOrder{Invoice: "A", Payer: s.payer(1), Key: "more"}))
	s.requireState("A", "refunded: 20 paid, 20 refunded, 0 open")
}

func TestConcurrentRefundsStayWithinThePaidAmount(t *testing.T) {
	s := newShop(t)
	s.addInvoice("A", 0)
	s.receive(1, 10, "A")
	var g sync.WaitGroup
	for i := range 20 {
		g.Go(func() {
			if err := s.refusal(RefundOrder{Invoice: "A", Amount: uint256.NewInt(3), Key: fmt.Sprint(i % 5)}); err != nil {
				assert.ErrorAs(t, err, new(*ExcessError))
			}
		})
	}
	g.Wait()
	s.requireState("A", "part_refunded: 10 paid, 9 refunded, 0 open")
	require.EqualValues(t, 3, s.sender.OnTheirWay())
}

func TestOnlyFinalPaymentsAreRefunded(t *testing.T) {
	s := newShop(t)
	s.addInvoice("A", 0)
	s.receive(1, 4, "A")
	rest := s.certified(1, 6, "A")
	s.block(rest, true, false)
	s.requireState("A", "paid: 10 paid, 0 refunded, 0 open")
	s.refund(RefundOrder{Invoice: "A", Amount: uint256.NewInt(1)}, false)
	ended, end := context.WithCancel(t.Context())
	end()
	_, _, err := s.Refund(ended, RefundOrder{Invoice: "A"})
	require.ErrorContains(t, err, "is not final yet")
	s.block(rest, false, true)
	require.Equal(t, *uint256.NewInt(3), s.refund(RefundOrder{Invoice: "A"}, false).Amount)
}

func TestARefundThatMovedNoMoneyDoesNotCount(t *testing.T) {
	s := newShop(t)
	s.addInvoice("A", 0)
	s.receive(1, 10, "A")
	require.Error(t, s.refusal(RefundOrder{Invoice: "A", Amount: new(uint256.Int)}))
	require.Empty(t, s.requireState("A", "paid: 10 paid, 0 refunded, 0 open").Refunds)
	first := s.refund(RefundOrder{Invoice: "A"}, false)
	s.crash()
	s.block(paid(t, s.Client, first.ID), false, false)
	s.refund(RefundOrder{Invoice: "A"}, true) // another block may still include it
	s.block(paid(t, s.Client, first.ID), false, true)
	record := s.refunds.record
	s.refunds.record = newShop(t).replica.Record // a replica that does not know the payment
	s.requireState("A", "paid: 10 paid, 0 refunded, 0 open")
	s.refunds.record = record
	require.NotEqual(t, first.ID, s.refund(RefundOrder{Invoice: "A"}, false).ID)
	require.Len(t, s.requireState("A", "refunded: 10 paid, 10 refunded, 0 open").Refunds, 2)
}

// An unrelated sync stores the payment, and the power fails before the payment's own sync.
func TestARefundIsOnDiskWheneverItsPaymentIs(t *testing.T) {
	s := newShop(t)
	s.addInvoice("A", 0)
	s.receive(1, 10, "A")
	var disk *vfs.MemFS
	s.journal.commit = func([]entry) error {
		err := s.commit(nil)
		disk = s.disk.CrashClone(vfs.CrashCloneCfg{})
		return err
	}
	first := s.refund(RefundOrder{Invoice: "A"}, false)
	s.start(disk)
	require.Equal(t, first.ID, s.refund(RefundOrder{Invoice: "A"}, true).ID)
}

func TestARefundedPartPaymentIsOpenAgain(t *testing.T) {
	s := newShop(t)
	s.addInvoice("A", 0)
	s.receive(1, 9, "A")
	s.refund(RefundOrder{Invoice: "A"}, false)
	s.receive(1, 1, "A")
	s.requireState("A", "part_paid: 10 paid, 9 refunded, 9 open")
	s.receive(1, 9, "A")
	inv := s.requireState("A", "paid: 19 paid, 9 refunded, 0 open")
	require.Equal(t, orders.KindFinal, inv.Orders[1].Messages[1].Kind)
	require.Equal(t, orders.KindPaidInFull, inv.Orders[2].Messages[1].Kind)
}

// Each invoice keeps its own orders, even in a store from a version that did not index orders by request.
func TestANumberThatIsUsedAgain(t *testing.T) {
	s := newShop(t)
	s.addInvoice("A", 1_003)
	s.receive(1, 10, "A")
	s.addInvoice("A", 0)
	second := s.now()
	s.receive(2, 3, "A")
	_, _, err := s.requests.Remove(fastpay.NoteHash("A"))
	require.NoError(t, err)
	s.addInvoice("B", 1)
	s.addInvoice("C", 0)
	s.receive(3, 10, "C")
	list := func(state InvoiceState) (all []string) {
		for f := (InvoiceFilter{State: state, Limit: 1}); ; {
			page, next, err := s.Invoices(f)
			require.NoError(t, err)
			all = append(all, fmt.Sprintf("%s %s %d", page[0].Note, page[0].State, len(page[0].Orders)))
			if f.Before = next; next == 0 {
				return all
			}
		}
	}
	for range 2 {
		require.Equal(t, []string{"C paid 1", "B expired 0", "A part_paid 1", "A paid 1"}, list(""))
		require.Equal(t, []string{"C paid 1", "A paid 1"}, list(InvoicePaid))
		gone := map[string][]byte{"K": nil}
		require.NoError(t, s.cfg.Store.Each([]byte("T"), func(key, _ []byte) error { gone[string(key)] = nil; return nil }))
		require.Len(t, gone, 4)
		require.NoError(t, s.cfg.Store.Put(gone, true))
		s.crash()
	}
	require.Equal(t, s.payer(1), s.refund(RefundOrder{Invoice: "A", Until: second}, false).To)
	s.requireState("A", "part_paid: 3 paid, 0 refunded, 7 open")
	require.Equal(t, s.payer(2), s.refund(RefundOrder{Invoice: "A"}, false).To)
}

func TestExport(t *testing.T) {
	s := newShop(t)
	s.addInvoice("=1+1", 0)
	s.receive(1, 10, "=1+1")
	refund := s.refund(RefundOrder{Invoice: "=1+1", Amount: uint256.NewInt(3)}, false)
	failing := s.certified(2, 250, "no invoice")
	s.block(failing, true, false)
	s.block(failing, false, true)
	rows := func(e Export) (all []string) {
		e.Assets = []netfile.Asset{{Address: netfile.Address(asset), Symbol: "USD", Decimals: 2}}
		var out strings.Builder
		require.NoError(t, s.Export(&out, e))
		records, err := csv.NewReader(strings.NewReader(out.String())).ReadAll()
		require.NoError(t, err)
		for _, r := range records[1:] {
			all = append(all, strings.Join(r[:10], "|"))
		}
		return all
	}
	want := []string{
		"1970-01-01 00:16:42|order|final|'=1+1|exact|0.10|0.10|0.00|USD|" + s.payer(1).Hex(),
		"1970-01-01 00:16:43|refund|sent|'=1+1||0.03|0.00|0.03|USD|" + s.payer(1).Hex(),
		"1970-01-01 00:16:44|order|reversed|||2.50|0.00|0.00|USD|" + s.payer(2).Hex(),
	}
	require.Equal(t, want, rows(Export{Account: s.Address()}))
	require.Empty(t, rows(Export{Account: s.payer(1)}))
	for i, at := range []time.Time{refund.Made, refund.Made.Add(time.Second)} {
		require.Equal(t, want[:i+1], rows(Export{Until: at}))
		require.Equal(t, want[i+1:], rows(Export{Since: at}))
	}
}
