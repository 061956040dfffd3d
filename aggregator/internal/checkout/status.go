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
	Entries []Entry // oldest first
	// Incomplete is the reason why entries may be missing, or nil.
	Incomplete error
}

// replay adds up entries in the order in which they happened. The order decides whether a refund becomes due again, and
// whether a transfer below the minimum amount counts.
func replay(t invoice.Totals, minimum uint256.Int, entries []Entry) Status {
	slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Or(cmp.Compare(a.after, b.after), a.Time.Compare(b.Time)) })
	var listed []Entry
	for _, e := range entries {
		kept := t.Kept()
		switch {
		case e.Outcome == ignored, e.Kind == Transfer && e.Amount.Lt(&minimum) && !t.CompletedBy(e.Amount):
			continue
		case e.Kind == Refund && kept.IsZero(): // it belongs to an earlier request with the same note
			continue
		case e.Kind == Refund:
			if e.Amount.Lt(&kept) {
				kept = e.Amount
			}
			if t.Reopens() {
				t.Reopened.Add(&t.Reopened, &kept)
			}
			t.Refunded.Add(&t.Refunded, &kept)
		case e.Outcome == Counted:
			t.Paid.Add(&t.Paid, &e.Amount)
		case e.Outcome == Pending:
			t.Pending.Add(&t.Pending, &e.Amount)
		}
		listed = append(listed, e)
	}
	return Status{Totals: t, Entries: listed}
}
