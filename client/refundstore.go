package client

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

func refundKey(note common.Hash, made time.Time, index uint32) []byte {
	key := binary.BigEndian.AppendUint64(slices.Concat([]byte{storekey.ClientRefund}, note[:]), uint64(made.UnixMicro()))
	return binary.BigEndian.AppendUint32(key, index)
}

// paymentKeyOf returns the idempotency key of a refund's payment. It cannot collide with a caller's key, which is
// hashed with SHA-256.
func paymentKeyOf(refundKey []byte) common.Hash { return crypto.Keccak256Hash(refundKey) }

// refundRecord is the stored form of a [Refund].
type refundRecord struct {
	Invoice, Key           string
	Payer, From, To, Asset common.Address
	Amount                 *uint256.Int
	Micros                 uint64
	All, Reopens           bool
	// These fields are empty until the payment is in a terminal stage.
	ID   fastpay.ID
	End  fastpay.Stage
	Void bool

	Transfer bool        `rlp:"optional"`
	Fee      uint256.Int `rlp:"optional"`
	Order    fastpay.ID  `rlp:"optional"`
	Excess   bool        `rlp:"optional"`
}

// refundStore stores refunds. A record is written before its payment, so it is on disk whenever the payment is. A
// record whose payment was never made does not count, and the next refund overwrites it.
type refundStore struct {
	store    *replica.Store
	record   func(fastpay.ID) (replica.Record, bool)
	paidOnce func(key common.Hash) (id fastpay.ID, paid bool, err error)

	mu         sync.Mutex
	unfinished map[string]Refund // refunds whose outcome is not stored yet, by key
}

func loadRefunds(c *Client) (*refundStore, error) {
	s := &refundStore{store: c.cfg.Store, record: c.replica.Record, paidOnce: c.paidOnce, unfinished: make(map[string]Refund)}
	err := s.store.Each([]byte{storekey.ClientRefund}, func(key, value []byte) error {
		r, finished, err := s.parse(key, value)
		if r.ID != (fastpay.ID{}) && !finished {
			s.unfinished[string(key)] = r
		}
		return err
	})
	return s, err
}

// parse decodes a refund. Its ID is zero if its payment was never made. finished reports that its outcome is stored.
func (s *refundStore) parse(key, value []byte) (r Refund, finished bool, err error) {
	var rec refundRecord
	if err := rlp.DecodeBytes(value, &rec); err != nil {
		return r, false, fmt.Errorf("store is damaged: refund: %w", err)
	}
	r = Refund{
		ID: rec.ID, Invoice: rec.Invoice, Key: rec.Key, Payer: rec.Payer, From: rec.From, To: rec.To, Asset: rec.Asset, Amount: *rec.Amount, Fee: rec.Fee,
		Made: time.UnixMicro(int64(rec.Micros)), Stage: rec.End, Void: rec.Void,
		index: binary.BigEndian.Uint32(key[len(key)-4:]), all: rec.All, reopens: rec.Reopens, transfer: rec.Transfer,
		Order: rec.Order, excess: rec.Excess,
	}
	if r.ID != (fastpay.ID{}) {
		return r, true, nil
	}
	err = s.findPayment(key, &r)
	return r, false, err
}

// findPayment fills in the id and the stage of a refund's payment, if that was made.
func (s *refundStore) findPayment(key []byte, r *Refund) (err error) {
	if r.ID, _, err = s.paidOnce(paymentKeyOf(key)); r.ID != (fastpay.ID{}) {
		s.update(r)
	}
	return err
}

// update fills in the stage of a refund's payment, and reports whether that stage is permanent.
func (s *refundStore) update(r *Refund) (finished bool) {
	made, held := s.record(r.ID) // an unknown payment may have moved money, so it is not void
	if held {
		r.Fee = made.Tx.Fee()
	}
	r.Stage, r.Void = made.Stage, made.CameToNothing()
	return r.Void || made.Final && (made.Stage == fastpay.StageFinalized || made.Stage == fastpay.StageConflicted)
}

func (s *refundStore) put(key []byte, r *Refund) error {
	value, err := rlp.EncodeToBytes(&refundRecord{
		r.Invoice, r.Key, r.Payer, r.From, r.To, r.Asset, &r.Amount, uint64(r.Made.UnixMicro()), r.all, r.reopens, r.ID, r.Stage, r.Void, r.transfer, r.Fee,
		r.Order, r.excess,
	})
	if err != nil {
		return fmt.Errorf("encoding refund: %w", err)
	}
	return s.store.Put(map[string][]byte{string(key): value}, false)
}

// add stores a refund, pays it, and returns it with its payment.
func (s *refundStore) add(key []byte, r Refund, pay func(once common.Hash) error) (Refund, error) {
	if err := s.put(key, &r); err != nil {
		return Refund{}, err
	}
	if err := pay(paymentKeyOf(key)); err != nil {
		return Refund{}, err
	}
	if err := s.findPayment(key, &r); err != nil {
		return Refund{}, fmt.Errorf("the refund was sent, but its record cannot be read: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unfinished[string(key)] = r
	return r, nil
}

// storeOutcomes stores the outcomes of finished refunds. The replica eventually drops a payment that never had a
// quorum, and without this record its amount could never be refunded again.
func (s *refundStore) storeOutcomes() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, r := range s.unfinished {
		if !s.update(&r) {
			continue
		}
		if err := s.put([]byte(key), &r); err != nil {
			return err
		}
		delete(s.unfinished, key)
	}
	return nil
}

// unread returns the number of refunds whose outcome has yet to be read from the chain node.
func (s *refundStore) unread() (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.unfinished {
		if made, _ := s.record(r.ID); made.Unread {
			n++
		}
	}
	return n
}

// list returns the matching refunds in a range of keys.
func (s *refundStore) list(lower, upper []byte, fits func(*Refund) bool) (list []Refund, err error) {
	err = s.store.Range(lower, upper, false, func(key, value []byte) (bool, error) {
		r, _, err := s.parse(key, value)
		if r.ID != (fastpay.ID{}) && fits(&r) {
			list = append(list, r)
		}
		return true, err
	})
	return list, err
}

// ordered reports whether a refund was ever ordered for an order without an invoice, even if it is not paid yet.
func (s *refundStore) ordered(order fastpay.ID) (bool, error) {
	value, err := s.store.Get(refundKey(order, time.Time{}, 0))
	return value != nil, err
}

// of returns the refunds of an invoice, oldest first. For an order without an invoice, pass its id and the zero time.
func (s *refundStore) of(note common.Hash, made time.Time) ([]Refund, error) {
	return s.list(refundKey(note, made, 0), refundKey(note, made, math.MaxUint32), func(*Refund) bool { return true })
}

// between returns the refunds from since (inclusive) to until (exclusive), oldest first. Zero means no limit.
func (s *refundStore) between(since, until time.Time) ([]Refund, error) {
	list, err := s.list([]byte{storekey.ClientRefund}, []byte{storekey.ClientRefund + 1}, func(r *Refund) bool {
		return !r.Made.Before(since) && (until.IsZero() || r.Made.Before(until))
	})
	slices.SortStableFunc(list, func(a, b Refund) int { return a.Made.Compare(b.Made) })
	return list, err
}

// reopened returns the amount of an invoice that is due again because partial payments were refunded.
func (s *refundStore) reopened(note common.Hash, made time.Time) (uint256.Int, error) {
	list, err := s.of(note, made)
	return reopenedBy(list), err
}
