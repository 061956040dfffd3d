package orders

import (
	"cmp"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// Notes fetches the texts that payers have sealed for the payee. A *notes.Post does.
type Notes interface {
	// Expect has a payment's text fetched, and reports whether it is likely to come in a moment.
	Expect(tx *fastpay.Tx) (soon bool, err error)
	// Text is empty if none has come.
	Text(id fastpay.ID) (string, error)
}

// textInterval is the time between two looks at payments that wait for their texts.
const textInterval = 10 * time.Millisecond

// awaitTexts has the texts of new payments fetched. A message never changes, so where a program is told, a payment
// whose text is about to come is left for a later look, with those above it in its lane. The caller holds mu.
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

// expectText has a payment's text fetched, unless the payee has it from a request of its own.
func (b *Book) expectText(f paymentState) (soon bool, err error) {
	note, payee := f.tx.Envelope().Note, f.tx.Recipient()
	if b.cfg.Notes == nil || note == (common.Hash{}) || f.payment.Stage.Rank() < fastpay.StageAccepted.Rank() {
		return false, nil
	}
	if b.cfg.Requests != nil {
		if asked, ok := b.cfg.Requests.ByNote(note); ok && cmp.Or(asked.Payee, payee) == payee {
			return false, nil
		}
	}
	return b.cfg.Notes.Expect(f.tx)
}

// addText gives an order the text of its note, if that has come.
func (b *Book) addText(o *Order) (err error) {
	if b.cfg.Notes != nil && o.Note != (common.Hash{}) {
		o.NoteText, err = b.cfg.Notes.Text(o.ID)
	}
	return err
}
