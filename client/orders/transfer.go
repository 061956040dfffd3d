package orders

import (
	"encoding/binary"
	"fmt"
	"maps"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/invoice"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Transfer locates an order that arrived as an ordinary Tempo transfer instead of an Allegro payment.
type Transfer struct {
	TxHash   common.Hash `json:"tx_hash"`
	LogIndex uint64      `json:"log_index,string"`
	Block    uint64      `json:"block,string"`
	Memo     common.Hash `json:"memo"` // zero if there is none
}

// ID returns the id of the transfer's order. A payer cannot choose it, and it never equals a payment's tx id.
func (t *Transfer) ID() fastpay.ID {
	return fastpay.H("allegro/v1/transfer", binary.BigEndian.AppendUint64(t.TxHash.Bytes(), t.LogIndex))
}

// Received is a transfer to one of the accounts in a finalized block.
type Received struct {
	Transfer
	Payer  common.Address `json:"payer"`
	Payee  common.Address `json:"payee"`
	Asset  common.Address `json:"asset"`
	Amount *uint256.Int   `json:"amount"`
	Time   uint64         `json:"time"` // of the block, in seconds
	Seq    *uint64        `json:"seq"`  // its slot in the payer's lane; nil if it used no lane
	// BelowMinimum means that the amount is below the network's minimum. Such a transfer becomes an order only if it pays
	// the remainder of a request.
	BelowMinimum bool `json:"below_minimum,omitempty"`
}

// Receive turns transfers into orders and skips duplicates. A transfer that used a lane first waits for its payment.
// progress holds the caller's own store values, which are written atomically with the orders. Errors come from the
// store, with the same consequences as in [Book.Run].
func (b *Book) Receive(transfers []Received, progress map[string][]byte) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	t := b.newBatch()
	maps.Copy(t.write, progress)
	for _, r := range transfers {
		if err := t.receive(r); err != nil {
			return fmt.Errorf("orders: %w", err)
		}
	}
	return t.commit()
}

func (t *batch) receive(r Received) error {
	if _, known, err := t.book.get(r.ID()); known || err != nil {
		return err
	}
	if r.BelowMinimum || r.Seq != nil && r.Memo != (common.Hash{}) {
		return t.awaitPayment(r)
	}
	return t.acceptTransfer(&r, request.NoteHashOf(r.Memo))
}

// decideSmall accepts a transfer below the minimum if it pays the remainder of its request, and otherwise ignores it. It
// returns false while the rest of the amount may still be among the payments that are not booked yet.
func (t *batch) decideSmall(l *laneTransfer) (decided bool, err error) {
	b, note := t.book, request.NoteHashOf(l.Memo)
	if asked, ok := b.request(note, l.Payee); ok && asked.Asset == l.Asset {
		totals, err := t.totals(&asked, l.Asset)
		if err != nil {
			return false, err
		}
		if totals.CompletedBy(*l.Amount) {
			return true, t.acceptTransfer(&l.Received, note)
		}
		waited := b.cfg.Now().Sub(l.since)
		if open := totals.Open(); !open.IsZero() && (waited < invoice.SmallTransferWait || t.undecided && waited < longPaymentWait) {
			return false, nil
		}
	}
	if b.cfg.OnIgnored != nil {
		b.cfg.OnIgnored()
	}
	return true, nil
}

// acceptTransfer creates an order that is final at once.
func (t *batch) acceptTransfer(r *Received, note common.Hash) error {
	o := &storedOrder{
		Payer: r.Payer, Payee: r.Payee, Asset: r.Asset, Amount: r.Amount, Note: note, Transfer: &r.Transfer, Time: int64(r.Time) * 1e6,
		At: fastpay.StageFinalized, Reason: "a transfer on the chain is accepted when it is final",
	}
	return t.accept(&openOrder{storedOrder: o}, t.book.stateOfTransfer(r))
}

func (b *Book) stateOfTransfer(r *Received) paymentState {
	f := paymentState{id: r.ID(), payee: r.Payee, final: true, payment: acceptance.Payment{Stage: fastpay.StageFinalized}}
	b.cfg.Replica.Read(func(board *fastpay.Board) { f.height = board.Latest().Number })
	return f
}
