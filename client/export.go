package client

import (
	"cmp"
	"io"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/sheet"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Export selects the rows and the format of [Client.Export].
type Export struct {
	// Since (inclusive) and Until (exclusive) limit when an order was paid or a refund was made. Zero means no
	// limit.
	Since, Until time.Time
	Account      common.Address // one of the client's accounts; zero selects all
	// Assets lists the network file's assets. Amounts of other tokens are written in units.
	Assets []netfile.Asset
	// DecimalComma writes amounts as 10,50 and separates cells with semicolons.
	DecimalComma bool
}

// Export writes the accepted orders and the refunds as CSV for a spreadsheet, oldest first. No cell can be interpreted
// as a formula. The columns received, refunded and fee_paid can be summed, because they leave out failed and expired
// payments. After a start, call [Client.CatchUp] first.
func (c *Client) Export(out io.Writer, e Export) error {
	refunds, err := c.refunds.between(e.Since, e.Until)
	if err != nil {
		return err
	}
	x := exporter{e, sheet.New(out, e.DecimalComma)}
	if err := x.heading(); err != nil {
		return err
	}
	err = c.orders.EachPaid(e.Since, e.Until, func(o orders.Order) error {
		for ; len(refunds) > 0 && refunds[0].Made.Before(o.Time); refunds = refunds[1:] {
			if err := x.write(refundRow(&refunds[0])); err != nil {
				return err
			}
		}
		if o.Match == nil && c.accounts.signer(o.Payer) != nil {
			return nil // an earlier version has booked the shop's own money as an order
		}
		return x.write(orderRow(&o))
	})
	if err != nil {
		return err
	}
	for i := range refunds {
		if err := x.write(refundRow(&refunds[i])); err != nil {
			return err
		}
	}
	return x.sheet.Flush()
}

// row is an order or a refund in an export.
type row struct {
	at                            time.Time
	kind, state, invoice, verdict string
	amount, received, refunded    uint256.Int
	fee, feePaid                  uint256.Int
	asset, customer, account      common.Address
	id                            fastpay.ID
	refundOf, note, transfer      common.Hash
	noteText                      string
}

func orderRow(o *orders.Order) row {
	r := row{at: o.Time, kind: "order", state: string(o.State), amount: o.Amount, fee: o.Fee, asset: o.Asset, customer: o.Payer, account: o.Payee, id: o.ID, note: o.Note, noteText: o.NoteText}
	if o.State != orders.Reversed {
		r.received = o.Amount
	}
	if o.Transfer != nil {
		r.transfer = o.Transfer.TxHash
	}
	if o.Match != nil {
		r.invoice, r.verdict = o.Match.Note, string(o.Match.Verdict)
	}
	return r
}

func refundRow(f *Refund) row {
	r := row{
		at: f.Made, kind: "refund", state: f.State(), invoice: f.Invoice, amount: f.Amount, fee: f.Fee, asset: f.Asset, customer: f.To, account: f.From,
		id: f.ID, note: fastpay.NoteHash(f.note()), noteText: f.note(), refundOf: f.Order,
	}
	if !f.Void {
		r.refunded, r.feePaid = f.Amount, f.Fee
	}
	return r
}

type exporter struct {
	Export
	sheet *sheet.Writer
}

func (x *exporter) heading() error {
	var cells []sheet.Cell
	for _, name := range []string{"date_utc", "kind", "state", "invoice", "verdict", "amount", "received", "refunded", "asset", "customer", "account", "tx_id", "note_hash", "transfer_tx_hash", "note_text", "fee", "fee_paid", "refunded_tx_id"} {
		cells = append(cells, sheet.Text(name))
	}
	return x.sheet.Row(cells...)
}

func (x *exporter) write(r row) error {
	if cmp.Or(x.Account, r.account) != r.account {
		return nil
	}
	asset := netfile.Asset{Symbol: "units of " + r.asset.Hex()}
	if i := slices.IndexFunc(x.Assets, func(a netfile.Asset) bool { return common.Address(a.Address) == r.asset }); i >= 0 {
		asset = x.Assets[i]
	}
	tokens := func(units uint256.Int) sheet.Cell { return sheet.Number(netfile.FormatAmount(units, asset.Decimals)) }
	return x.sheet.Row(
		sheet.Time(r.at), sheet.Text(r.kind), sheet.Text(r.state), sheet.Text(r.invoice), sheet.Text(r.verdict),
		tokens(r.amount), tokens(r.received), tokens(r.refunded), sheet.Text(asset.Symbol),
		sheet.Text(r.customer.Hex()), sheet.Text(r.account.Hex()), sheet.Text(r.id.Hex()), hashCell(r.note), hashCell(r.transfer), sheet.Text(r.noteText),
		tokens(r.fee), tokens(r.feePaid), hashCell(r.refundOf),
	)
}

// hashCell returns an empty cell for the zero hash.
func hashCell(h common.Hash) (cell sheet.Cell) {
	if h != (common.Hash{}) {
		cell = sheet.Text(h.Hex())
	}
	return cell
}
