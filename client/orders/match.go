package orders

import (
	"cmp"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/invoice"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// paidFor identifies the running total of all requests with one note.
type paidFor struct {
	note  common.Hash
	asset common.Address
}

// requestNote returns the note hash of a matched order's request. It differs from the order's own after an assignment.
func (s *storedOrder) requestNote() common.Hash { return fastpay.NoteHash(s.Match.Note) }

// matchedAt returns when a matched order was counted toward its request.
func (s *storedOrder) matchedAt() time.Time { return time.UnixMicro(max(s.Messages[0].At, s.Assigned)) }

// request returns the newest request with a note, unless it is for another account than payee.
func (b *Book) request(note common.Hash, payee common.Address) (Asked, bool) {
	if b.cfg.Requests == nil || note == (common.Hash{}) {
		return Asked{}, false
	}
	asked, ok := b.cfg.Requests.ByNote(note)
	return asked, ok && cmp.Or(asked.Payee, payee) == payee
}

// matchRequest counts an order toward the request with a note, if there is one.
func (t *batch) matchRequest(id fastpay.ID, s *storedOrder, note common.Hash) error {
	asked, ok := t.book.request(note, s.Payee)
	if !ok {
		return nil
	}
	totals, err := t.totals(&asked, s.Asset)
	if err != nil {
		return err
	}
	s.Match = &Match{
		Note: asked.Note, Asked: asked.Amount, PaidBefore: totals.Counted(), Verdict: WrongAsset,
		Late: asked.Expires > 0 && uint64(cmp.Or(s.Time, s.paidAt().UnixMicro())/1e6) >= asked.Expires, Removed: asked.Removed,
	}
	if s.Asset == asked.Asset {
		s.Match.Verdict = verdictOf(s.Amount, new(totals.Open()))
	}
	t.write.set(requestIndexKey(note, asked.Made, s.Number), id[:])
	if s.State == Reversed {
		return nil
	}
	return t.pay(s)
}

// verdictOf compares a payment's amount with the amount that was open before it.
func verdictOf(amount, open *uint256.Int) Verdict {
	switch {
	case open.IsZero():
		return Double
	case amount.Gt(open):
		return Over
	case amount.Eq(open):
		return Exact
	}
	return Under
}

// totals returns a request's totals in an asset, including the changes of this batch.
func (t *batch) totals(asked *Asked, asset common.Address) (totals invoice.Totals, err error) {
	note := fastpay.NoteHash(asked.Note)
	totals.Amount = asked.Amount
	if totals.Paid, err = t.total(paidFor{note, asset}); err != nil || asset != asked.Asset {
		return totals, err
	}
	if _, underflow := totals.Paid.SubOverflow(&totals.Paid, &asked.PaidBefore); underflow {
		totals.Paid.Clear()
	}
	if reopened := t.book.cfg.Reopened; reopened != nil && !totals.Paid.IsZero() {
		totals.Reopened, err = reopened(note, asked.Made)
	}
	return totals, err
}

// total returns a running total, including the changes of this batch.
func (t *batch) total(key paidFor) (uint256.Int, error) {
	if sum, changed := t.paid[key]; changed {
		return sum, nil
	}
	return t.book.Paid(key.note, key.asset)
}

// pay adds a matched order to its request's total.
func (t *batch) pay(s *storedOrder) error {
	key := paidFor{s.requestNote(), s.Asset}
	sum, err := t.total(key)
	if _, overflow := sum.AddOverflow(&sum, s.Amount); overflow {
		sum.SetAllOne()
	}
	t.paid[key] = sum
	return err
}

// unpay subtracts a matched order from its request's total.
func (t *batch) unpay(s *storedOrder) error {
	key := paidFor{s.requestNote(), s.Asset}
	sum, err := t.total(key)
	if _, underflow := sum.SubOverflow(&sum, s.Amount); underflow {
		sum.Clear()
	}
	t.paid[key] = sum
	return err
}

// counts reports whether an order counts toward the request that now has its note. An order for an earlier request with
// that note does not.
func (t *batch) counts(s *storedOrder) bool {
	if s.Match == nil {
		return false
	}
	asked, ok := t.book.cfg.Requests.ByNote(s.requestNote())
	return !ok || asked.Made.UnixMicro() <= s.matchedAt().UnixMicro()
}
