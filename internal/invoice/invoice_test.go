package invoice

import (
	"testing"

	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

func TestTotals(t *testing.T) {
	n := func(units uint64) uint256.Int { return *uint256.NewInt(units) }
	for name, c := range map[string]struct {
		totals            Totals
		state             State
		open, due, excess uint64
	}{
		"unpaid":                  {Totals{}, Open, 10, 10, 0},
		"payment pending":         {Totals{Pending: n(12)}, Open, 10, 0, 0},
		"expired":                 {Totals{Expired: true}, Expired, 10, 10, 0},
		"removed after expiry":    {Totals{Expired: true, Removed: true}, Removed, 10, 10, 0},
		"partly paid":             {Totals{Paid: n(4), Pending: n(1), Expired: true}, PartPaid, 6, 5, 0},
		"paid after removal":      {Totals{Paid: n(10), Removed: true}, Paid, 0, 0, 0},
		"overpaid":                {Totals{Paid: n(13)}, Paid, 0, 0, 3},
		"excess refunded":         {Totals{Paid: n(13), Refunded: n(3)}, Paid, 0, 0, 0},
		"refunded after payment":  {Totals{Paid: n(10), Refunded: n(4)}, PartRefunded, 0, 0, 0},
		"refunded before payment": {Totals{Paid: n(10), Refunded: n(4), Reopened: n(4)}, PartPaid, 4, 4, 0},
		"part refunded in full":   {Totals{Paid: n(4), Refunded: n(4), Reopened: n(4)}, Refunded, 10, 10, 0},
		"all refunded":            {Totals{Paid: n(10), Refunded: n(10)}, Refunded, 0, 0, 0},
	} {
		totals := c.totals
		totals.Amount = n(10)
		require.Equal(t, c.state, totals.State(), name)
		require.Equal(t, []uint256.Int{n(c.open), n(c.due), n(c.excess)}, []uint256.Int{totals.Open(), totals.Due(), totals.Excess()}, name)
		require.Equal(t, c.open > 0, totals.Reopens(), name)
		require.Equal(t, c.open > 0, totals.CompletedBy(n(c.open)), name)
		require.False(t, totals.CompletedBy(sub(n(c.open), n(1))), name)
	}
}
