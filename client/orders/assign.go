package orders

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/printable"
	"github.com/ethereum/go-ethereum/common"
)

// ErrNotAssignable means that an order cannot be moved to or from a request. The error that wraps it gives the reason.
var ErrNotAssignable = errors.New("the order cannot be assigned")

// Assign counts an accepted order toward the newest request with a note hash, instead of the request that it has
// matched so far. With the zero hash it counts toward none. The order gets a new verdict, and a [KindPaidInFull] message
// if it completes the request and has none yet. Assign returns once the change is durable, and does nothing if the order
// already counts toward that request.
//
// The book knows no refunds: a wallet must use client.Client.AssignOrder, which checks them. The error wraps [ErrUnknown]
// or [ErrNotAssignable], or comes from the store.
func (b *Book) Assign(id fastpay.ID, note common.Hash) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	s, _, err := b.stored(id)
	switch {
	case err != nil:
		return err
	case b.waiting[id] != nil:
		return fmt.Errorf("%w: it has not been accepted yet", ErrNotAssignable)
	case s == nil:
		return fmt.Errorf("%w: %s", ErrUnknown, id)
	}
	t := b.newBatch()
	s.Payee = cmp.Or(s.Payee, b.cfg.Account)
	switch _, found := b.request(note, s.Payee); {
	case !found && note != (common.Hash{}):
		return fmt.Errorf("%w: the invoice is not for the account that was paid, %s", ErrNotAssignable, s.Payee)
	case s.Match != nil && !t.counts(s):
		return fmt.Errorf("%w: it paid an earlier invoice with the number %s, which has been reused", ErrNotAssignable, printable.Quote(s.Match.Note))
	case s.Match == nil && !found || s.Match != nil && s.requestNote() == note:
		return nil
	}
	if err := t.unmatch(s); err != nil {
		return err
	}
	s.Assigned = b.cfg.Now().UnixMicro()
	if err := t.rematch(id, s, note); err != nil {
		return err
	}
	return t.commit()
}

// unmatch removes an order from the request that it counts toward, if any.
func (t *batch) unmatch(s *storedOrder) (err error) {
	if s.Match == nil {
		return nil
	}
	note := s.requestNote()
	if asked, ok := t.book.request(note, s.Payee); ok {
		t.write.remove(requestIndexKey(note, asked.Made, s.Number))
	}
	if s.State != Reversed {
		err = t.unpay(s)
	}
	if note == s.Note {
		s.Text = s.Match.Note
	}
	s.Match = nil
	return err
}

// rematch counts an existing order without a request toward the request with a note, and stores it.
func (t *batch) rematch(id fastpay.ID, s *storedOrder, note common.Hash) error {
	if err := t.matchRequest(id, s, note); err != nil {
		return err
	}
	f := paymentState{id: id}
	t.book.cfg.Replica.Read(func(board *fastpay.Board) { f.height = board.Latest().Number })
	if s.State != Reversed {
		if err := t.checkPaidInFull(&openOrder{storedOrder: s}, f); err != nil {
			return err
		}
	}
	return t.put(id, s)
}
