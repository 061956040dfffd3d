package client

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// ErrKeyReused means that an idempotency key was already used for a different payment.
var ErrKeyReused = walletapi.ErrKeyReused

// PayOnce is [Client.Pay] with an idempotency key, for callers that may repeat a request after a crash or a double
// click. A later call with the same key signs nothing, and returns the first payment with before set, also after a
// restart. If that payment has another payer, payee, token, amount or note, the error wraps [ErrKeyReused]. A new payment
// is made only if the first has permanently failed or expired, so that it has moved no money and never can.
//
// The key must not be empty. Other parties choose their own invoice numbers, so include the payee in such a key.
func (c *Client) PayOnce(ctx context.Context, key string, o Order) (id fastpay.ID, before bool, err error) {
	return c.payOnce(ctx, key, o, c.pay)
}

// payFunc makes a payment for the hash of an idempotency key.
type payFunc func(ctx context.Context, o Order, key *common.Hash) (fastpay.ID, error)

func (c *Client) payOnce(ctx context.Context, key string, o Order, pay payFunc) (id fastpay.ID, before bool, err error) {
	hash, err := c.lockKey(ctx, key)
	if err != nil {
		return id, false, err
	}
	defer c.keyLocks.Unlock(hash)
	if id, before, err = c.paidOrder(hash, &o); before || err != nil {
		return id, before, err
	}
	id, err = pay(ctx, o, &hash)
	return id, false, err
}

// PayAgain makes another payment for a key. Later calls of [Client.PayOnce] return the new payment.
func (c *Client) PayAgain(ctx context.Context, key string, o Order) (fastpay.ID, error) {
	hash, err := c.lockKey(ctx, key)
	if err != nil {
		return fastpay.ID{}, err
	}
	defer c.keyLocks.Unlock(hash)
	return c.pay(ctx, o, &hash)
}

// lockKey locks an idempotency key and returns its hash.
func (c *Client) lockKey(ctx context.Context, key string) (common.Hash, error) {
	if key == "" {
		return common.Hash{}, errors.New("paying: the idempotency key is empty")
	}
	hash := common.Hash(sha256.Sum256([]byte(key)))
	return hash, c.keyLocks.LockContext(ctx, hash)
}

// repeatedAfter is how long a payment must have waited for its quorum before an identical order counts as a repeat. A
// program may legitimately pay the same amount several times in a row.
const repeatedAfter = 2 * time.Second

// Repeats returns the payment that an order appears to repeat: one with the same payer, payee, token, amount and note
// that has been waiting for its quorum for a while. A user who was interrupted and orders again probably means that
// payment. [Client.Pay] does not check this. A program that takes orders from people should, and should let them
// override it.
func (c *Client) Repeats(o Order) (first fastpay.ID, repeats bool) {
	if o.From == (common.Address{}) {
		o.From = c.address
	}
	var same []fastpay.ID
	c.replica.Read(func(b *fastpay.Board) {
		b.Live(func(i fastpay.Item) bool {
			if env := i.Tx().Envelope(); o.Matches(o.From, &env) && i.Stage().AwaitsQuorum() {
				same = append(same, i.ID())
			}
			return true
		})
	})
	for _, id := range same {
		made, held := c.replica.Timeline(id)
		if held && c.cfg.Now().Sub(made.FirstSeen) >= repeatedAfter {
			return id, true
		}
	}
	return first, false
}

// KeyOf returns the idempotency key of the first payment for a request. [Client.PayRequest] uses it by default.
func KeyOf(r *request.Request) string { return "request " + r.String() }

// recordIntent writes a payment's idempotency key before the payment is recorded. From then on any sync can make the
// payment durable, and after a crash it would otherwise be sent without its key.
func (c *Client) recordIntent(key *common.Hash, id fastpay.ID) error {
	if key == nil {
		return nil
	}
	return c.cfg.Store.Put(map[string][]byte{string(intendedKey(*key)): id[:]}, false)
}

// amountOfKey returns the amount that a key has paid, or nil. It lets a repeated order match although its amount is
// computed.
func (c *Client) amountOfKey(key string) (*uint256.Int, error) {
	id, paid, err := c.paidOnce(sha256.Sum256([]byte(key)))
	if !paid {
		return nil, err
	}
	if made, held := c.replica.Record(id); held {
		return new(made.Tx.Amount()), nil
	}
	return new(uint256.Int), nil // any amount matches a payment that is no longer held
}

// paidOrder is like paidOnce, but returns ErrKeyReused if the payment does not match the order.
func (c *Client) paidOrder(key common.Hash, o *Order) (id fastpay.ID, paid bool, err error) {
	if id, paid, err = c.paidOnce(key); !paid {
		return id, false, err
	}
	if made, held := c.replica.Record(id); held && !o.Matches(cmp.Or(o.From, c.address), new(made.Tx.Envelope())) {
		return id, true, fmt.Errorf("%w: %s", ErrKeyReused, id)
	}
	return id, true, nil
}

// paidOnce returns the payment that was made for a key. paid is false if there is none, or if it has failed or expired.
func (c *Client) paidOnce(key common.Hash) (id fastpay.ID, paid bool, err error) {
	id, intended, err := c.storedID(intendedKey(key))
	if err != nil {
		return id, false, err
	}
	if intended {
		if made, held := c.replica.Record(id); held {
			return id, !made.CameToNothing(), nil
		}
	}
	if id, paid, err = c.storedID(onceKey(key)); !paid {
		return id, false, err
	}
	made, _ := c.replica.Record(id)
	return id, !made.CameToNothing(), nil
}

func (c *Client) storedID(key []byte) (id fastpay.ID, found bool, err error) {
	value, err := c.cfg.Store.Get(key)
	if value == nil || err != nil {
		return id, false, err
	}
	if len(value) != len(id) {
		return id, false, fmt.Errorf("store is damaged: the tx id for an idempotency key has %d bytes", len(value))
	}
	return fastpay.ID(value), true, nil
}

func intendedKey(key common.Hash) []byte { return append([]byte{storekey.ClientIntended}, key[:]...) }

func onceKey(key common.Hash) []byte { return append([]byte{storekey.ClientOnce}, key[:]...) }

// recordOnce adds the entries' idempotency keys to a write batch.
func recordOnce(w *replica.Write, entries []entry) error {
	for _, e := range entries {
		if e.key == nil {
			continue
		}
		id := e.tx.ID()
		if err := errors.Join(w.Set(onceKey(*e.key), id[:]), w.Delete(intendedKey(*e.key))); err != nil {
			return fmt.Errorf("recording a payment's idempotency key: %w", err)
		}
	}
	return nil
}
