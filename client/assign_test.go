package client

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// order receives a final payment and returns its id.
func (s *shop) order(payer int, amount uint64, note string) fastpay.ID {
	s.receive(payer, amount, note)
	return s.last[payer].ID()
}

func (s *shop) show(id fastpay.ID) orders.Order {
	s.t.Helper()
	o, known, err := s.orders.Show(id)
	require.NoError(s.t, err)
	require.True(s.t, known)
	return o
}

func kindsOf(o orders.Order) (kinds []orders.Kind) {
	for _, m := range o.Messages {
		kinds = append(kinds, m.Kind)
	}
	return kinds
}

func TestAssignedOrderCountsTowardItsInvoice(t *testing.T) {
	s, ctx := newShop(t), t.Context()
	id := s.order(1, 10, "a")
	require.ErrorIs(t, s.AssignOrder(ctx, id, "A"), ErrNoInvoice)
	s.addInvoice("A", 0)
	s.addInvoice("B", 0)
	require.ErrorIs(t, s.AssignOrder(ctx, fastpay.ID{1}, "A"), orders.ErrUnknown)
	for range 2 {
		require.NoError(t, s.AssignOrder(ctx, id, "A"))
		s.crash()
		s.requireState("A", "paid: 10 paid, 0 refunded, 0 open")
	}
	o := s.show(id)
	require.Equal(t, orders.Exact, o.Match.Verdict)
	require.Equal(t, []orders.Kind{orders.KindAccepted, orders.KindFinal, orders.KindPaidInFull}, kindsOf(o))
	var message orders.Document
	require.NoError(t, json.Unmarshal(o.Messages[2].Body, &message))
	require.Equal(t, "A", message.Request.Note)
	require.NotNil(t, message.QC, "a receiver requires the QC of every message")
	inv, err := s.InvoiceOf(&o)
	require.NoError(t, err)
	require.Equal(t, "A", inv.Note)

	// A customer uses the old number again.
	again := s.order(1, 10, "A")
	require.Equal(t, orders.Double, s.show(again).Match.Verdict)
	require.NoError(t, s.AssignOrder(ctx, again, "B"))
	require.Equal(t, "A", s.show(again).NoteText)
	require.Len(t, s.requireState("A", "paid: 10 paid, 0 refunded, 0 open").Orders, 1)
	s.requireState("B", "paid: 10 paid, 0 refunded, 0 open")
	require.NoError(t, s.UnassignOrder(ctx, again))
	s.requireState("B", "open: 0 paid, 0 refunded, 10 open")
	require.Nil(t, s.show(again).Match)
}

func TestAssignedOrderThatFailsLeavesItsInvoice(t *testing.T) {
	s := newShop(t)
	tx := s.certified(1, 10, "a")
	s.block(tx, true, false)
	s.addInvoice("A", 0)
	require.NoError(t, s.AssignOrder(t.Context(), tx.ID(), "A"))
	s.block(tx, false, true)
	s.requireState("A", "open: 0 paid, 0 refunded, 10 open")
	require.Equal(t, orders.Exact, s.show(s.order(2, 10, "A")).Match.Verdict)
}

// Otherwise the same money could be refunded once in each invoice.
func TestRefundedOrderCannotBeAssigned(t *testing.T) {
	s, ctx := newShop(t), t.Context()
	s.addInvoice("A", 0)
	s.addInvoice("B", 0)
	stray, first, second := s.order(1, 5, "typo"), s.order(2, 6, "A"), s.order(2, 4, "A")
	s.refund(RefundOrder{Order: stray, Amount: uint256.NewInt(1)}, false)
	s.refund(RefundOrder{Invoice: "A", Amount: uint256.NewInt(5)}, false)
	require.ErrorIs(t, s.AssignOrder(ctx, stray, "B"), orders.ErrNotAssignable)
	require.ErrorIs(t, s.AssignOrder(ctx, first, "B"), orders.ErrNotAssignable)
	require.NoError(t, s.AssignOrder(ctx, first, "A"), "it is there already")
	require.NoError(t, s.AssignOrder(ctx, second, "B"))

	other := testRequest("C", 0)
	other.Payee = s.payer(7)
	require.NoError(t, s.requests.Add(other, s.now()))
	require.ErrorIs(t, s.AssignOrder(ctx, second, "C"), orders.ErrNotAssignable)
	s.requireState("B", "part_paid: 4 paid, 0 refunded, 6 open")
}

func TestSingleOrdersAreRefunded(t *testing.T) {
	s := newShop(t)
	require.ErrorIs(t, s.refusal(RefundOrder{Order: fastpay.ID{1}}), orders.ErrUnknown)
	stray := s.order(1, 7, "no invoice")
	s.refund(RefundOrder{Order: stray, Amount: uint256.NewInt(2)}, false)
	rest := s.refund(RefundOrder{Order: stray}, false)
	require.Equal(t, []any{"5", s.payer(1), ""}, []any{rest.Amount.Dec(), rest.To, rest.Invoice})
	s.crash()
	require.Equal(t, rest.ID, s.refund(RefundOrder{Order: stray}, true).ID)
	require.Equal(t, &ExcessError{Asset: asset}, s.refusal(RefundOrder{Order: stray, Key: "again"}))
	refunds, err := s.RefundsOf(stray)
	require.NoError(t, err)
	require.Len(t, refunds, 2)

	// The orders of an invoice share its limit.
	s.addInvoice("A", 0)
	first, second := s.order(2, 10, "A"), s.order(2, 10, "A")
	require.Equal(t, &ExcessError{asset, *uint256.NewInt(10)}, s.refusal(RefundOrder{Order: second, Amount: uint256.NewInt(11)}))
	require.Equal(t, "A", s.refund(RefundOrder{Order: second}, false).Invoice)
	s.requireState("A", "paid: 20 paid, 10 refunded, 0 open")
	s.refund(RefundOrder{Invoice: "A", Amount: uint256.NewInt(4)}, false)
	require.Equal(t, *uint256.NewInt(6), s.refund(RefundOrder{Order: first}, false).Amount)
}

func TestOnlyTheExcessIsRefunded(t *testing.T) {
	s := newShop(t)
	s.addInvoice("A", 0)
	excess := RefundOrder{Invoice: "A", Excess: true}
	s.receive(1, 8, "A")
	require.Equal(t, &ExcessError{Asset: asset}, s.refusal(excess))
	last := s.certified(2, 5, "A")
	s.block(last, true, false)
	s.block(last, false, true)
	require.Equal(t, &ExcessError{Asset: asset}, s.refusal(excess), "the payment that caused it has failed")
	s.receive(3, 5, "A")
	require.Equal(t, *uint256.NewInt(3), s.requireState("A", "paid: 13 paid, 0 refunded, 0 open").Excess)
	r := s.refund(excess, false)
	require.Equal(t, []any{"3", s.payer(3)}, []any{r.Amount.Dec(), r.To})
	s.refund(excess, true)
	s.requireState("A", "paid: 13 paid, 3 refunded, 0 open")
	excess.Amount = uint256.NewInt(1)
	require.ErrorContains(t, s.refusal(excess), "must not have an amount")
	require.Equal(t, *uint256.NewInt(2), s.refund(RefundOrder{Invoice: "A", Payer: s.payer(3)}, false).Amount, "this is another refund")
}

// The shop can find and refund the money, and its program does not deliver.
func TestRemovedInvoiceIsPaid(t *testing.T) {
	s := newShop(t)
	s.addInvoice("A", 0)
	_, _, err := s.requests.Remove(fastpay.NoteHash("A"))
	require.NoError(t, err)
	index := map[string][]byte{}
	require.NoError(t, s.cfg.Store.Each([]byte{storekey.ClientEndedRequest}, func(key, _ []byte) error { index[string(key)] = nil; return nil }))
	require.NoError(t, s.cfg.Store.Put(index, true)) // as an earlier version leaves the store
	s.crash()

	o := s.show(s.order(1, 10, "A"))
	require.True(t, o.Match.Removed)
	require.Equal(t, []orders.Kind{orders.KindAccepted, orders.KindFinal}, kindsOf(o))
	require.Contains(t, string(o.Messages[0].Body), `"request":null`)
	s.refund(RefundOrder{Invoice: "A"}, false)
	removed := s.requireState("A", "refunded: 10 paid, 10 refunded, 0 open")

	s.addInvoice("A", 0)
	s.receive(1, 3, "A")
	s.requireState("A", "part_paid: 3 paid, 0 refunded, 7 open")
	old, err := s.Invoice("A", removed.Made.Add(time.Microsecond))
	require.NoError(t, err)
	paid, err := s.requests.Paid(&old.KeptRequest)
	require.NoError(t, err)
	require.Equal(t, []string{"10", "10"}, []string{paid.Dec(), old.Paid.Dec()})
}

func TestVerdictsAgreeWithTheInvoiceAfterARefund(t *testing.T) {
	s := newShop(t)
	s.addInvoice("A", 0)
	s.receive(1, 9, "A")
	s.refund(RefundOrder{Invoice: "A"}, false)
	require.Equal(t, orders.Under, s.show(s.order(1, 1, "A")).Match.Verdict)
	adapter := serviceAdapter{Client: s.Client, network: new(netfile.File)}
	doc, _, err := adapter.FindRequest(fastpay.NoteHash("A"), false)
	require.NoError(t, err)
	require.Equal(t, []any{false, "part_paid", "9"}, []any{doc.InFull, doc.State, doc.Open})
	m := s.show(s.order(1, 9, "A")).Match
	require.Equal(t, []any{orders.Exact, "1"}, []any{m.Verdict, m.PaidBefore.Dec()})
}

func TestPaymentsBetweenOwnAccountsAreNoOrders(t *testing.T) {
	s := newShop(t)
	require.NoError(t, s.AddAccounts(s.w.account(1)))
	s.addInvoice("A", 0)
	s.receive(1, 10, "A")
	list, err := s.orders.List("", 10)
	require.NoError(t, err)
	require.Empty(t, list)
	s.requireState("A", "open: 0 paid, 0 refunded, 10 open")
}

func TestRemainderBelowTheMinimumCounts(t *testing.T) {
	s, node := newShop(t), new(transferNode)
	s.restartOn(node)
	s.addInvoice("A", 0)
	s.requests.minimum[asset], s.transfers.minimum[asset] = *uint256.NewInt(11), *uint256.NewInt(5)
	require.ErrorIs(t, s.requests.Add(testRequest("B", 0), s.now()), ErrRequestTooSmall)
	require.Empty(t, s.readTo(2_000))
	for _, amount := range []uint64{8, 1, 2, 2} {
		node.pay(2_001, s.Address(), amount)
	}
	require.Equal(t, []uint64{2, 8}, s.readTo(9_000), "only the transfer that pays the remainder counts")
	s.requireState("A", "paid: 10 paid, 0 refunded, 0 open")
}

func TestMemoOfATransferIsShown(t *testing.T) {
	s, node := newShop(t), new(transferNode)
	s.restartOn(node)
	require.Empty(t, s.readTo(10))
	for _, memo := range []common.Hash{request.Memo("inv-1"), common.BytesToHash([]byte("inv-2")), {0xff, 1}} {
		node.pay(11, s.Address(), 1)
		node.all[len(node.all)-1].Memo = memo
	}
	s.readTo(9_000)
	list, err := s.orders.List("", 10)
	require.NoError(t, err)
	require.Equal(t, []string{"", "inv-2", "inv-1"}, []string{list[0].NoteText, list[1].NoteText, list[2].NoteText})
}
