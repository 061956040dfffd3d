//go:build e2e

package testnet_test

import (
	"encoding/csv"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// ledger is the reference for a shop's books. It follows docs/shop.md and shares no code with the wallet.
type ledger struct {
	bills   []*bill
	sales   []*sale
	refunds int
	ownFees uint64 // of withdrawals and payments between the shop's accounts, which are not exported
}

// bill is an invoice in the ledger.
type bill struct {
	request.Request
	made                   time.Time
	amount, paid, refunded uint64
	dueAgain               uint64
	removed                bool
	assigned               bool                      // it has an order with another note
	kept                   map[common.Address]uint64 // by payer
}

// sale is an order in the ledger.
type sale struct {
	bill, meant      *bill
	payer            common.Address
	amount, refunded uint64
	at               time.Time
	transfer         bool
	hash             common.Hash // tx id, or the hash of a transfer's transaction
	id               fastpay.ID  // of the order, once the shop has listed it
}

func (l *ledger) addSale(s *sale) {
	l.sales = append(l.sales, s)
	if s.bill != nil {
		s.bill.add(s)
	}
}

func (l *ledger) assign(s *sale) {
	s.bill, s.meant.assigned = s.meant, true
	s.bill.add(s)
}

// addRefund records a refund to the payer of a sale. ofOrder is false if it was made for the whole invoice.
func (l *ledger) addRefund(s *sale, amount uint64, ofOrder bool) {
	l.refunds++
	if ofOrder {
		s.refunded += amount
	}
	if b := s.bill; b != nil {
		if b.open() > 0 {
			b.dueAgain += amount
		}
		b.refunded += amount
		b.kept[s.payer] -= amount
	}
}

func (s *sale) left() uint64 {
	if s.bill == nil {
		return s.amount - s.refunded
	}
	return min(s.amount-s.refunded, s.bill.left(s.payer))
}

func (b *bill) add(s *sale) {
	if b.kept == nil {
		b.kept = make(map[common.Address]uint64)
	}
	b.paid += s.amount
	b.kept[s.payer] += s.amount
}

func (b *bill) left(payer common.Address) uint64 { return b.kept[payer] }

func (b *bill) open() uint64 { return b.amount - min(b.amount, b.paid-b.dueAgain) }

func (b *bill) excess() uint64 { return max(b.amount, b.paid-b.refunded) - b.amount }

func (b *bill) expired(at time.Time) bool { return b.Expires > 0 && uint64(at.Unix()) >= b.Expires }

func (b *bill) state(now time.Time) client.InvoiceState {
	switch kept := b.paid - b.refunded; {
	case kept >= b.amount:
		return client.InvoicePaid
	case kept > 0 && b.open() > 0:
		return client.InvoicePartPaid
	case kept > 0:
		return client.InvoicePartRefunded
	case b.paid > 0:
		return client.InvoiceRefunded
	case b.removed:
		return client.InvoiceRemoved
	case b.expired(now):
		return client.InvoiceExpired
	}
	return client.InvoiceOpen
}

// exportRow holds the columns of an export that can be summed, in token units.
type exportRow struct {
	date, state, invoice    string
	received, refunded, fee uint64
}

func parseExport(t *testing.T, text string) (rows []exportRow) {
	records, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	require.NoError(t, err)
	for _, record := range records[1:] {
		cell := func(name string) string { return strings.TrimPrefix(record[slices.Index(records[0], name)], "'") }
		units := func(name string) uint64 {
			if cell(name) == "0.00" {
				return 0
			}
			amount, err := netfile.ParseAmount(cell(name), 6)
			require.NoError(t, err)
			return amount.Uint64()
		}
		rows = append(rows, exportRow{record[0], cell("state"), cell("invoice"), units("received"), units("refunded"), units("fee_paid")})
	}
	return rows
}
