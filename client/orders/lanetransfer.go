package orders

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// A payment of the network is heard of twice: from peers, with its note and votes, and from the chain, as a
// transfer in a lane whose memo is the tx id. This file makes one order of the two.

const (
	// paymentPatience is how long a transfer in a lane waits for its payment.
	paymentWait = 30 * time.Second
	// longPatience is the same while there is reason to expect that payment's order.
	longPaymentWait = 10 * time.Minute
)

// laneTransfer is a transfer that waits for its payment.
type laneTransfer struct {
	Received
	since time.Time // in this run
}

func awaitingKey(r *Received) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte(storekey.ClientAwaitingTransfer), r.Block), r.LogIndex)
}

// effect is all that a payment and its transfer have in common. The memo alone would not do: anybody can send
// a transfer with the tx id of somebody else's payment.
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
	if err := json.Unmarshal(value, &r); err != nil || r.Amount == nil || r.Seq == nil {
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

// loadAwaiting reads the transfers that an earlier run has left waiting.
func (b *Book) loadAwaiting() error {
	return b.cfg.Store.Each([]byte(storekey.ClientAwaitingTransfer), func(_, value []byte) error {
		r, err := parseReceived(value)
		b.awaiting = append(b.awaiting, laneTransfer{r, b.cfg.Now()})
		return err
	})
}

// awaitPayment lets a transfer wait, unless it does so already or its payment's end is known.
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

// decideAwaiting looks at all transfers that wait. The caller holds mu.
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

// decide finds that a transfer is the order of its payment, or makes it an order of its own. It reports false
// if the transfer has to wait.
func (t *batch) decide(l *laneTransfer) (decided bool, err error) {
	b, r := t.book, &l.Received
	s, known, err := b.stored(r.Memo)
	if err != nil || known && s == nil { // an order whose details were let go must not be told again
		return true, err
	}
	// Earlier versions stored neither payee nor slot.
	if known && s.Transfer == nil && r.effect() == (effect{r.Memo, s.Payer, cmp.Or(s.Payee, r.Payee), s.Asset, *s.Amount, *cmp.Or(s.Seq, r.Seq)}) {
		if s.Over && s.State == Reversed { // the money came, in another transaction than the certified one
			return true, t.acceptTransfer(r, s.Note)
		}
		return s.Over, nil
	}
	note, expected := b.paymentOf(r)
	if waited := b.cfg.Now().Sub(l.since); waited < paymentWait || expected && waited < longPaymentWait {
		return false, nil
	}
	if err := t.write.putReceived(transferOrderKey(r.effect()), r); err != nil {
		return false, err
	}
	return true, t.acceptTransfer(r, note)
}

// paymentOf returns the note of a transfer's payment, zeros if that is not held, and whether the payment is
// still expected to become an order.
func (b *Book) paymentOf(r *Received) (note common.Hash, expected bool) {
	expected = b.fetcher.Behind()
	b.cfg.Replica.Read(func(board *fastpay.Board) {
		if tx, held := board.Tx(r.Memo); held && effectOf(tx) == r.effect() {
			note, expected = tx.Envelope().Note, !board.Stage(r.Memo).BadEnd()
		}
	})
	return note, expected
}

// joinStandIn reports whether a payment's transfer has become an order in its place. That order learns the note
// now, and so counts for its request.
func (t *batch) joinTransferOrder(tx *fastpay.Tx) (joined bool, err error) {
	b := t.book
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
	o, f := &openOrder{storedOrder: s}, b.stateOfTransfer(&r)
	if err := t.matchRequest(o, f); err != nil {
		return true, err
	}
	if err := t.checkPaidInFull(o, f); err != nil {
		return true, err
	}
	return true, t.write.put(f.id, s)
}
