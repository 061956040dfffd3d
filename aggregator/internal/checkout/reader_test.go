//go:build e2e

package checkout

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/internal/received"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/invoice"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

var shop, customer, token = common.Address{1}, common.Address{2}, common.Address{3}

// history is the public data about an invoice of 100 units, with a minimum amount of 10. Block n has the time 1000 + n,
// and each event takes one block.
type history struct {
	payments  []document.Payment // oldest first
	transfers []received.Transfer
	height    uint64
	outage    bool // of the validators
	nodeHangs bool
}

func (h *history) Payment(id fastpay.ID) (document.Payment, bool, error) {
	if at := slices.IndexFunc(h.payments, func(p document.Payment) bool { return p.TxID == id.Hex() }); at >= 0 {
		return h.payments[at], true, nil
	}
	return document.Payment{}, false, nil
}

func (h *history) Search(s Search) (found []document.Payment, more bool, err error) {
	for _, p := range slices.Backward(h.payments) {
		if *p.Note == s.Note.Hex() && (s.Stage == "" || p.Stage != nil && *p.Stage == string(s.Stage)) {
			found = append(found, p)
		}
	}
	return found[:min(len(found), s.Limit)], len(found) > s.Limit, nil
}

func (h *history) List(ctx context.Context, _ received.Query, _, _ fastpay.Block) ([]received.Transfer, bool, error) {
	if h.nodeHangs {
		<-ctx.Done()
	}
	return h.transfers, !h.nodeHangs, ctx.Err()
}

func (h *history) pay(units int, stage fastpay.Stage) *document.Payment {
	h.height++
	p := document.Payment{
		TxID: common.Hash{byte(h.height), byte(h.height >> 8)}.Hex(), From: customer.Hex(), To: shop.Hex(), Asset: token.Hex(), Amount: fmt.Sprint(units), Fee: "0",
		Note: new(fastpay.NoteHash("7").Hex()), ValidBefore: "9000", Stage: document.OrNull(string(stage)),
		FirstSeenMicros: document.Decimal((1000 + h.height) * 1e6), Timeline: []document.Event{{Height: document.Decimal(h.height)}},
	}
	if p.Guarantee, _ = stage.Guarantee(); stage != fastpay.StageUnknown && stage != fastpay.StageRejected {
		p.Votes = []document.Vote{{}}
	}
	h.payments = append(h.payments, p)
	return &h.payments[len(h.payments)-1]
}

func (h *history) paid(units int) *document.Payment { return h.pay(units, fastpay.StageCertified) }

func (h *history) refund(units int, stage fastpay.Stage) {
	p := h.pay(units, stage)
	p.From, p.To, p.Note = p.To, p.From, new(fastpay.NoteHash(invoice.RefundNote("7")).Hex())
}

func (h *history) transfer(units uint64, final bool) {
	h.height++
	h.transfers = append(h.transfers, received.Transfer{Amount: *uint256.NewInt(units), Block: h.height, Time: 1000 + h.height, Final: final})
}

func (h *history) status(t *testing.T, change ...func(*Request)) Status {
	t.Helper()
	req := Request{Payee: shop, Asset: token, Amount: *uint256.NewInt(100), Minimum: *uint256.NewInt(10), Note: "7", Since: time.Unix(1000, 0)}
	for _, f := range change {
		f(&req)
	}
	view := View{Now: time.Unix(5000, 0), Latest: fastpay.Block{Number: h.height}, Quorum: !h.outage}
	s, err := NewReader(h, h).Status(t.Context(), &req, &view)
	require.NoError(t, err)
	return s
}

func TestStateAndAmountDue(t *testing.T) {
	const final, unvoted = fastpay.StageFinalized, fastpay.StageUnknown
	for _, c := range []struct {
		name  string
		play  func(h *history)
		state invoice.State
		due   uint64
	}{
		{"a QC pays", func(h *history) { h.paid(100) }, invoice.Paid, 0},
		{"payments and transfers add up", func(h *history) { h.paid(40); h.transfer(10, true); h.transfer(20, false) }, invoice.PartPaid, 30},
		{"a payment with a vote is on its way", func(h *history) { h.pay(100, fastpay.StageAccepted) }, invoice.Open, 0},
		{"until it expires", func(h *history) { h.pay(100, fastpay.StageAccepted).ValidBefore = "5000" }, invoice.Open, 100},
		{"a payment without votes", func(h *history) { h.pay(100, unvoted) }, invoice.Open, 100},
		{"the same during an outage", func(h *history) { h.outage = true; h.pay(100, unvoted) }, invoice.Open, 0},
		{"an unfunded payment during an outage", func(h *history) {
			h.outage = true
			h.pay(100, unvoted).Waiting = []document.WaitingFor{{Code: new(string(fastpay.InsufficientFunds))}}
		}, invoice.Open, 100},
		{"rejected and failed payments", func(h *history) { h.pay(100, fastpay.StageRejected); h.pay(100, fastpay.StageFailed) }, invoice.Open, 100},
		{"a QC that has missed its deadline", func(h *history) { h.paid(100).Guarantee = "none" }, invoice.Open, 100},
		{"another token", func(h *history) { h.paid(100).Asset = shop.Hex() }, invoice.Open, 100},
		{"the shop's withdrawal", func(h *history) { h.paid(100).From = shop.Hex() }, invoice.Open, 100},
		{"the shop's purchase", func(h *history) { p := h.paid(100); p.From, p.To = p.To, p.From }, invoice.Open, 100},
		{"a payment for an earlier request", func(h *history) { h.paid(100).FirstSeenMicros = new("999999999") }, invoice.Open, 100},
		{"an earlier payment that was seen late", func(h *history) {
			h.pay(100, final).StageEvidence = &document.StageEvidence{Block: "1", BlockTime: "999"}
		}, invoice.Open, 100},
		{"a small transfer that completes", func(h *history) { h.paid(95); h.transfer(5, true) }, invoice.Paid, 0},
		{"the same before it is final", func(h *history) { h.paid(95); h.transfer(5, false) }, invoice.PartPaid, 0},
		{"the same just before the rest", func(h *history) { h.transfer(5, true); h.paid(95) }, invoice.Paid, 0},
		{"small transfers that do not", func(h *history) { h.transfer(5, true); h.height += 30; h.paid(95); h.transfer(4, true) }, invoice.PartPaid, 5},
		{"a full refund", func(h *history) { h.paid(100); h.refund(100, final) }, invoice.Refunded, 0},
		{"a partial refund", func(h *history) { h.transfer(100, true); h.refund(30, fastpay.StageAccepted) }, invoice.PartRefunded, 0},
		{"a refund of the excess", func(h *history) { h.paid(130); h.refund(30, final) }, invoice.Paid, 0},
		{"a refunded part is due again", func(h *history) { h.paid(40); h.refund(40, final); h.transfer(70, true) }, invoice.PartPaid, 30},
		{"an expired refund", func(h *history) { h.paid(100); h.refund(100, fastpay.StageExpired) }, invoice.Paid, 0},
		{"a refund for an earlier request", func(h *history) { h.refund(100, final); h.paid(100) }, invoice.Paid, 0},
		{"a stranger's refund", func(h *history) { h.paid(100); h.paid(100).Note = new(fastpay.NoteHash("refund 7").Hex()) }, invoice.Paid, 0},
		{"a flood of unfunded payments", func(h *history) {
			h.paid(60)
			for range 2 * maxPayments {
				h.pay(100, unvoted)
			}
		}, invoice.PartPaid, 40},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := new(history)
			c.play(h)
			s := h.status(t)
			require.NoError(t, s.Incomplete)
			require.Equal(t, c.state, s.State())
			require.Equal(t, *uint256.NewInt(c.due), s.Due())
		})
	}
}

func TestARequestExpiresUnlessItIsPaid(t *testing.T) {
	h, expire := new(history), func(r *Request) { r.Expires = time.Unix(5000, 0) }
	require.Equal(t, invoice.Expired, h.status(t, expire).State())
	h.paid(100)
	require.Equal(t, invoice.Paid, h.status(t, expire).State())
}

func TestARequestWithoutANoteCountsOnlyItsPayment(t *testing.T) {
	h := new(history)
	id := common.HexToHash(h.paid(100).TxID)
	require.Equal(t, invoice.Open, h.status(t, func(r *Request) { r.Note = "" }).State())
	require.Equal(t, invoice.Paid, h.status(t, func(r *Request) { r.Note, r.Payment = "", id }).State())
}

func TestTooManyPaymentsMakeTheStatusIncomplete(t *testing.T) {
	h := new(history)
	for range maxPayments + 1 {
		h.paid(10)
	}
	s := h.status(t)
	require.ErrorIs(t, s.Incomplete, ErrTooMany)
	require.Len(t, s.Entries, maxPayments)
}

func TestAQCDoesNotWaitForTheChainNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, start := &history{nodeHangs: true}, time.Now()
		h.paid(100)
		s := h.status(t)
		require.Equal(t, invoice.Paid, s.State())
		require.ErrorIs(t, s.Incomplete, context.DeadlineExceeded)
		require.Equal(t, paidTransferWait, time.Since(start))
	})
}
