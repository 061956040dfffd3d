package signer

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// ErrRefused means that a request is malformed or conflicts with an earlier signature. Any other error is temporary.
var ErrRefused = errors.New("the signer refuses")

func refuse(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrRefused, fmt.Sprintf(format, args...))
}

// Guard signs with a vote key after it has stored what the signature commits to. It is safe for concurrent use.
type Guard struct {
	key   ed25519.PrivateKey
	store *replica.Store
	now   func() time.Time
	mu    wake.Mutex // held from the check of a request until its record is synced
}

var _ validator.PaymentSigner = (*Guard)(nil)

// Init begins the record of a key in an empty store.
func Init(key ed25519.PrivateKey, store *replica.Store) error {
	return store.Put(map[string][]byte{string(storekey.SignerKey): key.Public().(ed25519.PublicKey)}, true)
}

// NewGuard returns a guard on a store that [Init] has prepared for the key. now decides when a payment has expired.
func NewGuard(key ed25519.PrivateKey, store *replica.Store, now func() time.Time) (*Guard, error) {
	owner, err := store.Get([]byte{storekey.SignerKey})
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(owner, key.Public().(ed25519.PublicKey)) {
		return nil, errors.New("the record of this key's votes is missing, so the key could vote twice: create a signer with a new key")
	}
	return &Guard{key: key, store: store, now: now}, nil
}

// SignPayments implements [validator.PaymentSigner].
func (g *Guard) SignPayments(_ context.Context, c *fastpay.Committee, payments []fastpay.Envelope) ([]byte, error) {
	ids := idsOf(c, payments)
	root, err := c.BatchRoot(slices.Clone(ids))
	if err != nil {
		return nil, refuse("%v", err)
	}
	if err := g.record(c, payments, ids, nil); err != nil {
		return nil, err
	}
	signature, err := c.SignRoot(g.key, len(ids), root)
	return signature[:], err
}

// SignSettlement implements [validator.PaymentSigner]. A vault accepts the signature in place of votes, so it counts as a
// vote for each payment that is not certified.
func (g *Guard) SignSettlement(_ context.Context, c *fastpay.Committee, batch validator.SettlementBatch) ([64]byte, error) {
	if len(batch.Payments) > fastpay.MaxList {
		return [64]byte{}, refuse("a settlement batch has more than %d payments", fastpay.MaxList)
	}
	ids := idsOf(c, batch.Payments)
	if err := g.record(c, batch.Payments, ids, certifiedIn(c, batch)); err != nil {
		return [64]byte{}, err
	}
	return c.SignList(g.key, ids)
}

func idsOf(c *fastpay.Committee, payments []fastpay.Envelope) []fastpay.ID {
	ids := make([]fastpay.ID, len(payments))
	for i := range payments {
		ids[i] = c.TxID(&payments[i])
	}
	return ids
}

// certifiedIn returns the payments of a batch's QCs, and their predecessors.
func certifiedIn(c *fastpay.Committee, batch validator.SettlementBatch) map[fastpay.ID]bool {
	prev, certified := make(map[fastpay.ID]fastpay.ID), make(map[fastpay.ID]bool)
	for i, id := range idsOf(c, batch.Between) {
		prev[id] = batch.Between[i].Prev
	}
	for _, qc := range batch.QCs {
		prev[qc.Tx().ID()] = qc.Tx().Envelope().Prev
	}
	for _, qc := range batch.QCs {
		for id, known := qc.Tx().ID(), qc.Tx().CommitteeID() == c.ID(); known && !certified[id]; id, known = prev[id] {
			certified[id] = true
		}
	}
	return certified
}

// vote is the stored form of a vote. A slot has one for each generation.
type vote struct {
	ID                   fastpay.ID
	Restart, ValidBefore uint64
}

// record syncs the votes for all payments that are not certified, unless one of them conflicts.
func (g *Guard) record(c *fastpay.Committee, payments []fastpay.Envelope, ids []fastpay.ID, certified map[fastpay.ID]bool) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	changed := make(map[string][]byte)
	for i := range payments {
		e := &payments[i]
		if e.CommitteeID != c.ID() {
			return refuse("payment %s is for another committee", ids[i])
		}
		if certified[ids[i]] {
			continue
		}
		key := slices.Concat([]byte{storekey.SignerVotes}, e.CommitteeID[:], e.Asset[:], e.Sender[:], binary.BigEndian.AppendUint64(nil, e.Seq))
		if err := g.addVote(changed, key, vote{ids[i], e.Restart, e.ValidBefore}); err != nil {
			return err
		}
	}
	if len(changed) == 0 {
		return g.store.Failed() // after a failed sync, a record that can be read may not be on the disk
	}
	return g.store.Put(changed, true)
}

// addVote adds a new vote to its slot's entry in changed.
func (g *Guard) addVote(changed map[string][]byte, slot []byte, v vote) (err error) {
	value := changed[string(slot)]
	if value == nil {
		if value, err = g.store.Get(slot); err != nil {
			return err
		}
	}
	var votes []vote
	if value != nil {
		if err := rlp.DecodeBytes(value, &votes); err != nil {
			return fmt.Errorf("the record of votes is damaged: %w", err)
		}
	}
	if slices.Contains(votes, v) {
		return nil
	}
	for _, other := range votes {
		if err := g.checkPair(other, v); err != nil {
			return err
		}
	}
	changed[string(slot)], err = rlp.EncodeToBytes(append(votes, v))
	return err
}

// checkPair allows two votes for one slot only if the later generation follows the expiry of the earlier payment.
func (g *Guard) checkPair(a, b vote) error {
	if a.Restart > b.Restart {
		a, b = b, a
	}
	if a.Restart == b.Restart || a.ValidBefore > b.Restart {
		return refuse("payments %s and %s use the same slot", a.ID, b.ID)
	}
	if now := g.now(); a.ValidBefore > uint64(max(now.Unix(), 0)) {
		return fmt.Errorf("payment %s replaces %s, which has not expired by the signer's clock, %s", b.ID, a.ID, now.UTC().Format(time.RFC3339))
	}
	return nil
}

// choose syncs a committee's successor under a prefix, unless the committee has another one.
func (g *Guard) choose(prefix byte, committee, successor common.Hash) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	key := append([]byte{prefix}, committee[:]...)
	earlier, err := g.store.Get(key)
	if err != nil {
		return err
	}
	if earlier != nil && !bytes.Equal(earlier, successor[:]) {
		return refuse("committee %s already has the successor %#x", committee, earlier)
	}
	return g.store.Put(map[string][]byte{string(key): successor[:]}, true)
}
