package checkout

import (
	"cmp"
	"slices"

	"github.com/allegro-p2p/allegro/internal/invoice"
	"github.com/holiman/uint256"
)

// Status is the state of a request.
type Status struct {
	invoice.Totals
	Entries []Entry // in the order in which they were counted
	// Incomplete is the reason why entries may be missing, or nil.
	Incomplete error
}

// replay adds up entries in the order in which they happened. The order decides whether a refund becomes due again, and
// whether a transfer below the minimum amount counts.
func replay(t invoice.Totals, minimum uint256.Int, entries []Entry) Status {
	slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Or(cmp.Compare(a.after, b.after), a.Time.Compare(b.Time)) })
	s := Status{Totals: t}
	var small []Entry
	for _, e := range entries {
		if e.Kind == Transfer && e.Amount.Lt(&minimum) {
			small = append(small, e)
		} else {
			s.add(e)
		}
		small = slices.DeleteFunc(small, func(w Entry) bool { return e.Time.Sub(w.Time) > invoice.SmallTransferWait })
		if at := slices.IndexFunc(small, func(w Entry) bool { return s.CompletedBy(w.Amount) }); at >= 0 {
			s.add(small[at])
			small = slices.Delete(small, at, at+1)
		}
	}
	return s
}

func (s *Status) add(e Entry) {
	kept := s.Kept()
	switch {
	case e.Outcome == ignored:
		return
	case e.Kind == Refund && kept.IsZero(): // it belongs to an earlier request with the same note
		return
	case e.Kind == Refund:
		if e.Amount.Lt(&kept) {
			kept = e.Amount
		}
		if s.Reopens() {
			s.Reopened.Add(&s.Reopened, &kept)
		}
		s.Refunded.Add(&s.Refunded, &kept)
	case e.Outcome == Counted:
		s.Paid.Add(&s.Paid, &e.Amount)
	case e.Outcome == Pending:
		s.Pending.Add(&s.Pending, &e.Amount)
	}
	s.Entries = append(s.Entries, e)
}
