package orders

import (
	"bytes"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// Notes fetches the note texts that payers have encrypted for the payee. *notes.Post implements it.
type Notes interface {
	// Expect starts fetching a payment's text and reports whether it is likely to arrive soon.
	Expect(tx *fastpay.Tx) (soon bool, err error)
	// Text returns a payment's text, or "" if it has not arrived.
	Text(id fastpay.ID) (string, error)
}

// textInterval is the time between checks of the payments that wait for their text.
const textInterval = 10 * time.Millisecond

// awaitTexts starts fetching the texts of new payments. Messages are immutable, so if they are delivered, it defers a
// payment whose text is about to arrive, together with its successors in the lane. The caller holds mu.
func (b *Book) awaitTexts(result *scanResult) error {
	b.awaitingText = nil
	held := make(map[common.Hash]bool) // lanes
	ready := result.states[:0]
	for _, f := range result.states {
		if b.open[f.id] == nil {
			soon, err := b.expectText(f)
			if err != nil {
				return err
			}
			if soon && b.cfg.Told || held[f.tx.LaneID()] {
				held[f.tx.LaneID()], b.awaitingText, result.wait = true, append(b.awaitingText, f.id), textInterval
				continue
			}
		}
		ready = append(ready, f)
	}
	result.states = ready
	return nil
}

// expectText starts fetching a payment's text, unless the payee has it from its own request.
func (b *Book) expectText(f paymentState) (soon bool, err error) {
	note, payee := f.tx.Envelope().Note, f.tx.Recipient()
	if b.cfg.Notes == nil || note == (common.Hash{}) || f.payment.Stage.Rank() < fastpay.StageAccepted.Rank() {
		return false, nil
	}
	if _, ok := b.request(note, payee); ok {
		return false, nil
	}
	return b.cfg.Notes.Expect(f.tx)
}

// addText sets an order's note text, if it has arrived or is in the memo of its transfer.
func (b *Book) addText(o *Order) (err error) {
	switch {
	case o.NoteText != "" || o.Note == (common.Hash{}):
	case o.Transfer != nil:
		if text := string(bytes.Trim(o.Transfer.Memo[:], "\x00")); fastpay.NoteHash(text) == o.Note {
			o.NoteText = text
		}
	case b.cfg.Notes != nil:
		o.NoteText, err = b.cfg.Notes.Text(o.ID)
	}
	return err
}
