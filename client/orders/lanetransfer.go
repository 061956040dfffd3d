package orders

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// A wallet sees each Allegro payment twice: from peers, with its note and votes, and on the chain, as a transfer in a
// lane whose memo is the tx id. This file merges the two into one order.

const (
	// paymentWait is how long a transfer in a lane waits for its payment.
	paymentWait = 30 * time.Second
	// longPaymentWait applies instead while the payment is still expected to become an order.
	longPaymentWait = 10 * time.Minute
)

// laneTransfer is a transfer that waits for its payment.
type laneTransfer struct {
	Received
	since time.Time // start of the wait in this run
}

func awaitingKey(r *Received) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte(storekey.ClientAwaitingTransfer), r.Block), r.LogIndex)
}

// effect holds the fields that a payment and its transfer share. The memo alone is not enough, because anyone can send
// a transfer with the tx id of another payment.
type effect struct {
	id                  fastpay.ID
	payer, payee, asset common.Address
	amount              uint256.Int
	seq                 uint64
}

func effectOf(tx *fastpay.Tx) effect {
	env := tx.Envelope()
	return effect{tx.ID(), env.Sender, env.Recipient, env.Asset, env.Amount, env.Seq}
}

func (r *Received) effect() effect {
	return effect{r.Memo, r.Payer, r.Payee, r.Asset, *r.Amount, *r.Seq}
}

func transferOrderKey(e effect) []byte {
	hash := crypto.Keccak256(e.id[:], e.payer[:], e.payee[:], e.asset[:], e.amount.PaddedBytes(32), binary.BigEndian.AppendUint64(nil, e.seq))
	return slices.Concat([]byte(storekey.ClientTransferOrder), hash)
}

func parseReceived(value []byte) (r Received, err error) {
	if err := json.Unmarshal(value, &r); err != nil || r.Amount == nil || r.Seq == nil && !r.BelowMinimum {
		return r, fmt.Errorf("store is damaged: unreadable transfer: %w", err)
	}
	return r, nil
}

func (c changes) putReceived(key []byte, r *Received) error {
	value, err := json.Marshal(r)
	if err != nil {
		return fmt.Errorf("writing transfer %s: %w", r.TxHash, err)
	}
	c.set(key, value)
	return nil
}

// loadAwaiting reads the transfers that were still waiting when the last run ended.
func (b *Book) loadAwaiting() error {
	return b.cfg.Store.Each([]byte(storekey.ClientAwaitingTransfer), func(_, value []byte) error {
		r, err := parseReceived(value)
		b.awaiting = append(b.awaiting, laneTransfer{r, b.cfg.Now()})
		return err
	})
}

func (b *Book) loadTransfersOrdered() error {
	first := []byte(storekey.ClientTransferOrder)
	end := slices.Clone(first)
	end[len(end)-1]++
	return b.cfg.Store.Range(first, end, false, func(_, _ []byte) (more bool, err error) {
		b.transfersOrdered = true
		return false, nil
	})
}

// awaitPayment makes a transfer wait for its payment, unless it already waits or can be decided now.
func (t *batch) awaitPayment(r Received) error {
	b := t.book
	if waits, err := b.cfg.Store.Get(awaitingKey(&r)); waits != nil || err != nil {
		return err
	}
	l := laneTransfer{r, b.cfg.Now()}
	if decided, err := t.decide(&l); decided || err != nil {
		return err
	}
	b.awaiting = append(b.awaiting, l)
	return t.write.putReceived(awaitingKey(&r), &r)
}

// AwaitedPayments returns the ids of the payments whose transfers are on the chain and not booked yet, the oldest first. The
// caller should fetch those that the replica lacks, because only a payment has its note and its QC.
func (b *Book) AwaitedPayments() (ids []fastpay.ID) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range b.awaiting {
		if l := &b.awaiting[i]; !l.BelowMinimum {
			ids = append(ids, l.Memo)
		}
	}
	return ids
}

// decideAwaiting checks all waiting transfers. The caller holds mu.
func (b *Book) decideAwaiting() error {
	t := b.newBatch()
	var left []laneTransfer
	for _, l := range b.awaiting {
		switch decided, err := t.decide(&l); {
		case err != nil:
			return err
		case decided:
			t.write.remove(awaitingKey(&l.Received))
		default:
			left = append(left, l)
		}
	}
	b.awaiting = left
	return t.commit()
}

// decide either matches a transfer to its payment's order or makes it an order of its own. It returns false if the
// transfer must keep waiting.
func (t *batch) decide(l *laneTransfer) (decided bool, err error) {
	if l.BelowMinimum {
		return t.decideSmall(l)
	}
	defer func() { t.undecided = t.undecided || !decided }()
	b, r := t.book, &l.Received
	s, known, err := b.stored(r.Memo)
	if err != nil || known && s == nil { // a pruned order must not be delivered again
		return true, err
	}
	// Orders of older versions have neither payee nor slot.
	if known && s.Transfer == nil && r.effect() == (effect{r.Memo, s.Payer, cmp.Or(s.Payee, r.Payee), s.Asset, *s.Amount, *cmp.Or(s.Seq, r.Seq)}) {
		if s.Over && s.State == Reversed { // the money arrived, but not in the certified transaction
			return true, t.acceptTransfer(r, s.Note)
		}
		return s.Over, nil
	}
	note, expected := b.paymentOf(r)
	if waited := b.cfg.Now().Sub(l.since); waited < paymentWait || expected && waited < longPaymentWait {
		return false, nil
	}
	b.transfersOrdered = true
	if err := t.write.putReceived(transferOrderKey(r.effect()), r); err != nil {
		return false, err
	}
	return true, t.acceptTransfer(r, note)
}

// paymentOf returns the note hash of a transfer's payment, or zero if the payment is unknown. It also reports whether
// the payment is still expected to become an order.
func (b *Book) paymentOf(r *Received) (note common.Hash, expected bool) {
	expected = b.fetcher.Behind()
	b.cfg.Replica.Read(func(board *fastpay.Board) {
		if tx, held := board.Tx(r.Memo); held && effectOf(tx) == r.effect() {
			note, expected = tx.Envelope().Note, !board.Stage(r.Memo).BadEnd()
		}
	})
	return note, expected
}

// joinTransferOrder reports whether a payment's transfer has already become an order. If so, it adds the note to that
// order, which then counts toward its request.
func (t *batch) joinTransferOrder(tx *fastpay.Tx) (joined bool, err error) {
	b := t.book
	if !b.transfersOrdered {
		return false, nil
	}
	value, err := b.cfg.Store.Get(transferOrderKey(effectOf(tx)))
	if value == nil || err != nil {
		return false, err
	}
	r, err := parseReceived(value)
	if err != nil {
		return true, err
	}
	s, _, err := b.get(r.ID())
	if err != nil || s == nil || s.Note != (common.Hash{}) || tx.Envelope().Note == (common.Hash{}) {
		return true, err
	}
	s.Note = tx.Envelope().Note
	// The shop may have assigned or refunded the order in the meantime.
	handled := s.Assigned != 0
	if b.cfg.Refunded != nil && !handled {
		handled, err = b.cfg.Refunded(r.ID())
	}
	if err != nil || handled {
		return true, errors.Join(err, t.put(r.ID(), s))
	}
	return true, t.rematch(r.ID(), s, s.Note)
}
