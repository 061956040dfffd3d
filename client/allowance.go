package client

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

const (
	// chargeLife is how long a payment counts against the limit. A calendar day would allow twice the limit around
	// midnight.
	chargeLife = 24 * time.Hour
	// maxCharges limits the payments that count at once. Each takes about 250 bytes of memory.
	maxCharges = walletapi.MaxPayments
	// sweepInterval is how often an allowance that is in use checks all charges. It must notice a failed payment before the
	// replica drops it.
	sweepInterval = time.Second
)

// ErrTooManyPayments means that an [Allowance] has made too many payments in 24 hours.
var ErrTooManyPayments = walletapi.ErrTooManyPayments

// LimitError means that a payment exceeds the remaining daily limit.
type LimitError struct {
	Asset common.Address
	Left  uint256.Int // the largest amount that fits in addition to the highest fee, in token units
}

// Error implements error.
func (e *LimitError) Error() string {
	return serviceError(e).Error()
}

// Allowance pays and refunds for a program that may spend at most [Config.DailyLimit] in any 24 hours, from all
// accounts together. A payment counts with its fee from before it is signed, also across a crash, unless it fails or
// expires. Repeated calls do not count, nor do payments made through the methods of [Client]. It is safe for concurrent
// use.
type Allowance struct {
	client *Client

	mu      sync.Mutex // guards the fields below
	charges map[common.Hash]*charge
	// charged is an upper bound for the total of the charges in each token. A sweep makes it exact.
	charged map[common.Address]uint256.Int
	swept   time.Time // time of the last sweep; charged is not valid while it is zero
}

// charge is a payment that counts against the limit. It is written before the payment, so it is on disk whenever the
// payment is.
type charge struct {
	Asset  common.Address
	Amount *uint256.Int
	Micros uint64
	// Fixed is set if the charge depends on no payment's outcome: its payment is finalized, or it is for a chain transaction
	// and only setCharge removes it early.
	Fixed bool `rlp:"optional"`

	inProgress bool       // the payment is still being made
	payment    fastpay.ID // zero until it was made or looked up
}

func chargeKey(once common.Hash) string {
	return string(append([]byte{storekey.ClientCharge}, once[:]...))
}

// Allowance returns the way to pay within [Config.DailyLimit].
func (c *Client) Allowance() *Allowance { return c.allowance }

func loadAllowance(c *Client) (*Allowance, error) {
	a := &Allowance{client: c, charges: make(map[common.Hash]*charge), charged: make(map[common.Address]uint256.Int)}
	err := c.cfg.Store.Each([]byte{storekey.ClientCharge}, func(key, value []byte) error {
		ch := new(charge)
		if err := rlp.DecodeBytes(value, ch); err != nil {
			return fmt.Errorf("store is damaged: daily limit: %w", err)
		}
		a.charges[common.BytesToHash(key[1:])] = ch
		return nil
	})
	return a, err
}

// Pay is [Client.PayOnce] within the limit. The error is a [*LimitError], wraps [ErrTooManyPayments], or is one of
// [Client.PayOnce].
func (a *Allowance) Pay(ctx context.Context, key string, o Order) (id fastpay.ID, before bool, err error) {
	return a.client.payOnce(ctx, key, o, a.pay)
}

// Paid returns the payment that [Allowance.Pay] would return for a repeated key. It never pays.
func (a *Allowance) Paid(key string, o Order) (id fastpay.ID, paid bool, err error) {
	return a.client.paidOrder(sha256.Sum256([]byte(key)), &o)
}

// Refund is [Client.Refund] within the limit.
func (a *Allowance) Refund(ctx context.Context, o RefundOrder) (r Refund, before bool, err error) {
	return a.client.refundWith(ctx, o, a.pay)
}

// Left returns a token's limit and its unused part, in units. The error comes from the store.
func (a *Allowance) Left(asset common.Address) (limit, left uint256.Int, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	left, err = a.left(asset)
	return a.client.cfg.DailyLimit[asset], left, err
}

// pay charges a payment and makes it. The caller holds the lock of the key.
func (a *Allowance) pay(ctx context.Context, o Order, once *common.Hash) (fastpay.ID, error) {
	ch, err := a.reserve(*once, &o)
	if err != nil {
		return fastpay.ID{}, err
	}
	id, err := a.client.pay(ctx, o, once)
	a.mu.Lock()
	defer a.mu.Unlock()
	ch.inProgress = false
	if err != nil { // release the charge now, because the next payment for this key may bypass the allowance
		_, failed := a.refresh(*once, ch, a.client.cfg.Now())
		return id, errors.Join(err, failed)
	}
	ch.payment = id
	if made, held := a.client.replica.Record(id); held && made.Tx.Debit() != *ch.Amount {
		ch.Amount = new(made.Tx.Debit())
		if err := a.store(*once, ch); err != nil { // the payment was made, and the reserved charge stays on disk
			logger.Warnw("the daily limit did not record a payment's exact fee", "tx", id, "error", err)
		}
	}
	return id, nil
}

// store counts a new or changed charge, and writes it without a sync. The caller holds mu.
func (a *Allowance) store(once common.Hash, ch *charge) error {
	a.count(ch)
	return a.write(once, ch)
}

func (a *Allowance) write(once common.Hash, ch *charge) error {
	value, err := rlp.EncodeToBytes(ch)
	if err != nil {
		return err
	}
	return a.client.cfg.Store.Put(map[string][]byte{chargeKey(once): value}, false)
}

// reserve charges an order with the highest fee that it can require.
func (a *Allowance) reserve(once common.Hash, o *Order) (*charge, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	fee, now := a.client.highestFee(), a.client.cfg.Now()
	if now.Sub(a.swept).Abs() >= sweepInterval || a.check(o, fee) != nil {
		if err := a.sweep(); err != nil {
			return nil, err
		}
		if err := a.check(o, fee); err != nil {
			return nil, err
		}
	}
	ch := &charge{Asset: o.Asset, Amount: new(uint256.Int).Add(&o.Amount, &fee), Micros: uint64(now.UnixMicro()), inProgress: true}
	if err := a.store(once, ch); err != nil {
		return nil, fmt.Errorf("counting the payment for the daily limit: %w", err)
	}
	a.charges[once] = ch
	return ch, nil
}

// check returns an error if an order and its fee may exceed a limit. That is certain only after a sweep. The caller holds mu.
func (a *Allowance) check(o *Order, fee uint256.Int) error {
	if most := saturatingSub(a.leftAtLeast(o.Asset), fee); o.Amount.Gt(&most) {
		return &LimitError{o.Asset, most}
	}
	if len(a.charges) >= maxCharges {
		return ErrTooManyPayments
	}
	return nil
}

// left returns the unused limit of a token. The caller holds mu.
func (a *Allowance) left(asset common.Address) (uint256.Int, error) {
	if err := a.sweep(); err != nil {
		return uint256.Int{}, err
	}
	return a.leftAtLeast(asset), nil
}

func (a *Allowance) leftAtLeast(asset common.Address) uint256.Int {
	return saturatingSub(a.client.cfg.DailyLimit[asset], a.charged[asset])
}

// sweep deletes the charges that no longer count, and adds up the others. The caller holds mu.
func (a *Allowance) sweep() error {
	now := a.client.cfg.Now()
	clear(a.charged)
	a.swept = time.Time{} // after an error, charged is incomplete
	for once, ch := range a.charges {
		counts, err := a.refresh(once, ch, now)
		if err != nil {
			return err
		}
		if counts {
			a.count(ch)
		}
	}
	a.swept = now
	return nil
}

func (a *Allowance) count(ch *charge) {
	sum := a.charged[ch.Asset]
	if _, overflow := sum.AddOverflow(&sum, ch.Amount); overflow {
		sum.SetAllOne()
	}
	a.charged[ch.Asset] = sum
}

// refresh reports whether a charge still counts, and deletes it otherwise. The caller holds mu.
func (a *Allowance) refresh(once common.Hash, ch *charge, now time.Time) (counts bool, err error) {
	recent := now.Sub(time.UnixMicro(int64(ch.Micros))) < chargeLife
	if ch.inProgress || recent && ch.Fixed {
		return true, nil
	}
	if recent {
		if counts, err := a.mayHavePaid(once, ch); counts || err != nil {
			return true, err
		}
	}
	delete(a.charges, once)
	return false, a.client.cfg.Store.Put(map[string][]byte{chargeKey(once): nil}, false)
}

// mayHavePaid reports whether a charge's payment has moved money or still can. That is assumed if the payment is no longer
// known. The caller holds mu.
func (a *Allowance) mayHavePaid(once common.Hash, ch *charge) (paid bool, err error) {
	var stage fastpay.Stage
	held := false
	a.client.replica.Read(func(b *fastpay.Board) {
		_, held = b.Tx(ch.payment)
		stage = b.Stage(ch.payment)
	})
	if !held || stage.BadEnd() { // only these cases require the store
		if ch.payment, paid, err = a.client.paidOnce(once); !paid {
			return false, err
		}
		made, _ := a.client.replica.Record(ch.payment)
		stage = made.Stage
	}
	if ch.Fixed = stage == fastpay.StageFinalized; ch.Fixed {
		err = a.write(once, ch) // so that the next run need not read the payment
	}
	return true, err
}

// setCharge replaces the charge for a chain transaction, and removes it if the amount is zero. The error is a
// [*LimitError] if a higher amount does not fit.
func (a *Allowance) setCharge(key common.Hash, asset common.Address, amount uint256.Int) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	left, err := a.left(asset)
	if old := a.charges[key]; old != nil {
		left.Add(&left, old.Amount)
	} else if len(a.charges) >= maxCharges && !amount.IsZero() {
		return ErrTooManyPayments
	}
	switch {
	case err != nil:
		return err
	case amount.Gt(&left):
		return &LimitError{asset, left}
	case amount.IsZero():
		delete(a.charges, key)
		return a.client.cfg.Store.Put(map[string][]byte{chargeKey(key): nil}, false)
	}
	a.charges[key] = &charge{Asset: asset, Amount: &amount, Micros: uint64(a.client.cfg.Now().UnixMicro()), Fixed: true}
	if err := a.store(key, a.charges[key]); err != nil {
		return err
	}
	return a.client.cfg.Store.Put(nil, true)
}

// allowanceBudget counts the chain fee of one operation against the daily limit of the operation's token, because
// the fee token may have no limit of its own. It implements [vault.Budget].
type allowanceBudget struct {
	allowance *Allowance
	token     common.Address
	reserved  bool // a transaction may have been sent
}

// Remaining implements [vault.Budget].
func (b *allowanceBudget) Remaining() uint256.Int {
	_, left, err := b.allowance.Left(b.token)
	if err != nil {
		logger.Errorw("reading the daily limit failed", "error", err)
	}
	return left
}

// Reserve implements [vault.Budget].
func (b *allowanceBudget) Reserve(fee uint256.Int) (func(paid uint256.Int) error, error) {
	key := common.BytesToHash([]byte(rand.Text()))
	err := b.allowance.setCharge(key, b.token, fee)
	if e, ok := errors.AsType[*LimitError](err); ok {
		return nil, &vault.BudgetError{Fee: fee, Remaining: e.Left}
	}
	b.reserved = err == nil
	return func(paid uint256.Int) error { return b.allowance.setCharge(key, b.token, paid) }, err
}
