package orders

import (
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
)

// Reconcile applies everything that the replica and [Book.Receive] have supplied so far. It returns the number of
// payments whose orders may still disagree with the finalized blocks up to a height, because the wallet waits for their
// details or their outcome. Errors come from the store, with the same consequences as in [Book.Run].
func (b *Book) Reconcile(height uint64) (unbooked int, err error) {
	_, err = b.step()
	b.rescan.Notify() // Run takes over any wait that this step has started
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := errors.Join(err, b.decideAwaiting()); err != nil {
		return 0, fmt.Errorf("orders: %w", err)
	}
	pending := make(map[fastpay.ID]bool)
	for _, l := range b.awaiting {
		if l.Block <= height && !l.BelowMinimum {
			pending[l.Memo] = true
		}
	}
	b.cfg.Replica.Read(func(board *fastpay.Board) {
		note := func(id fastpay.ID) {
			if outcome, _ := board.Outcome(id); board.Stage(id) == fastpay.StageFinalized && outcome.BlockNumber <= height {
				pending[id] = true
			}
		}
		for id := range b.waiting {
			note(id)
		}
		for id := range b.outOfOrder {
			note(id)
		}
		for _, id := range b.awaitingText {
			note(id)
		}
		for id := range b.open {
			if note(id); board.Unread(id) {
				pending[id] = true
			}
		}
	})
	return len(pending), nil
}
