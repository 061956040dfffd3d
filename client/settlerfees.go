package client

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

const (
	// feeWindow is the period to which the fee cap applies.
	feeWindow = time.Hour
	// maxFeeRecords bounds the transactions of one window.
	maxFeeRecords = 65_536
)

// feeRecord is the chain fee of one transaction. It is stored with the maximum fee before the transaction is sent.
type feeRecord struct {
	Amount uint256.Int
	Micros uint64 // when the window of this fee began
	// Held means that the transaction of a payment between ordinary accounts may still be charged to the account.
	Held   bool
	TxHash common.Hash
	Expiry uint64 // chain time
}

// feeLedger enforces the fee cap of self-settlement across restarts. It implements [vault.Budget] and is safe for
// concurrent use.
type feeLedger struct {
	c *Client

	mu      wake.Mutex
	records map[common.Hash]feeRecord
	total   uint256.Int // of all records
	held    uint256.Int // of those that are held
	standby uint256.Int // for accepted payments that no validator can pay for
}

func feeKey(key common.Hash) string { return string(append([]byte{storekey.ClientFee}, key[:]...)) }

func loadFeeLedger(c *Client) (*feeLedger, error) {
	l := &feeLedger{c: c, records: make(map[common.Hash]feeRecord)}
	return l, c.cfg.Store.Each([]byte{storekey.ClientFee}, func(key, value []byte) error {
		var r feeRecord
		if err := rlp.DecodeBytes(value, &r); err != nil {
			return fmt.Errorf("store is damaged: fees of self-settlement: %w", err)
		}
		l.apply(common.BytesToHash(key[1:]), r)
		return nil
	})
}

// apply replaces a record in memory. A record without an amount is removed. The caller holds mu.
func (l *feeLedger) apply(key common.Hash, r feeRecord) {
	old := l.records[key]
	l.total.Add(l.total.Sub(&l.total, &old.Amount), &r.Amount)
	if old.Held {
		l.held.Sub(&l.held, &old.Amount)
	}
	if r.Held {
		l.held.Add(&l.held, &r.Amount)
	}
	if l.records[key] = r; r.Amount.IsZero() {
		delete(l.records, key)
	}
}

// put replaces a record on disk and in memory. The caller holds mu.
func (l *feeLedger) put(key common.Hash, r feeRecord, sync bool) (err error) {
	var value []byte
	if !r.Amount.IsZero() {
		if value, err = rlp.EncodeToBytes(&r); err != nil {
			return err
		}
	}
	if err := l.c.cfg.Store.Put(map[string][]byte{feeKey(key): value}, sync); err != nil {
		return fmt.Errorf("storing a fee of self-settlement: %w", err)
	}
	l.apply(key, r)
	return nil
}

// Remaining implements [vault.Budget].
func (l *feeLedger) Remaining() uint256.Int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.remaining()
}

func (l *feeLedger) remaining() uint256.Int {
	if len(l.records) >= maxFeeRecords {
		return uint256.Int{}
	}
	return saturatingSub(l.c.cfg.SelfSettlement.MaxFeePerHour, l.total)
}

// add records a maximum fee, if the cap allows it.
func (l *feeLedger) add(key common.Hash, r feeRecord, sync bool) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if remaining := l.remaining(); r.Amount.Gt(&remaining) {
		return &vault.BudgetError{Fee: r.Amount, Remaining: remaining}
	}
	r.Micros = uint64(l.c.cfg.Now().UnixMicro())
	return l.put(key, r, sync)
}

// commit replaces a maximum fee by the fee that was paid.
func (l *feeLedger) commit(key common.Hash, paid uint256.Int) error {
	l.c.metrics.selfSettleFees.Add(paid.Float64())
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.put(key, feeRecord{Amount: paid, Micros: uint64(l.c.cfg.Now().UnixMicro())}, false)
}

// Reserve implements [vault.Budget].
func (l *feeLedger) Reserve(fee uint256.Int) (func(paid uint256.Int) error, error) {
	key := common.BytesToHash([]byte(rand.Text()))
	return func(paid uint256.Int) error { return l.commit(key, paid) }, l.add(key, feeRecord{Amount: fee}, true)
}

// hold records the maximum fee of a payment's transaction, and keeps new payments from promising it. Call
// [feeLedger.sync] before the transaction is sent.
func (l *feeLedger) hold(tx *fastpay.Tx, hash common.Hash, fee uint256.Int) error {
	return l.add(common.Hash(tx.ID()), feeRecord{Amount: fee, Held: true, TxHash: hash, Expiry: tx.Envelope().ValidBefore}, false)
}

// sync makes all holds durable.
func (l *feeLedger) sync() error {
	if err := l.c.cfg.Store.Put(nil, true); err != nil {
		return fmt.Errorf("storing the fees of self-settlement: %w", err)
	}
	return nil
}

func (l *feeLedger) holds(id fastpay.ID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.records[common.Hash(id)].Held
}

func (l *feeLedger) totalHeld() uint256.Int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.held
}

func (l *feeLedger) setStandby(amount uint256.Int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.standby = amount
}

// reserved returns the part of a balance that is set aside for fees, and that new payments must not spend.
func (l *feeLedger) reserved(owner, asset common.Address) uint256.Int {
	cfg := &l.c.cfg.SelfSettlement
	if owner != l.c.address || cfg.Network == nil || asset != cfg.feeToken() {
		return uint256.Int{}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.standby.Gt(&l.held) { // both cover the same payments
		return l.standby
	}
	return l.held
}

// update drops the fees that have left the window, and releases the holds of transactions that can no longer be charged.
func (l *feeLedger) update(ctx context.Context) error {
	held, err := l.expire()
	if err != nil || len(held) == 0 {
		return err
	}
	// A hold lasts until the balance that the planner sees includes the fee.
	turn, err := l.c.planner.Take(ctx)
	if err != nil {
		return err
	}
	at := turn.Block()
	turn.Release()
	ended := l.ended(held, at)
	for i, paid := range l.paid(ctx, ended) {
		if err := l.commit(ended[i].key, paid); err != nil {
			return err
		}
		if ended[i].settled {
			l.c.metrics.selfSettled.Inc()
		}
	}
	return nil
}

// expire drops the records that have left the window, and returns those that are held.
func (l *feeLedger) expire() (map[common.Hash]feeRecord, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	held, now := make(map[common.Hash]feeRecord), l.c.cfg.Now()
	for key, r := range l.records {
		if r.Held {
			held[key] = r
		} else if now.Sub(time.UnixMicro(int64(r.Micros))) >= feeWindow {
			if err := l.put(key, feeRecord{}, false); err != nil {
				return nil, err
			}
		}
	}
	return held, nil
}

// endedHold is a held transaction that can no longer be charged.
type endedHold struct {
	feeRecord
	key      common.Hash
	included bool // it used the payment's slot
	settled  bool // it executed the payment
}

// ended returns the holds whose payments have used their slots or expired by a final block.
func (l *feeLedger) ended(held map[common.Hash]feeRecord, at fastpay.Block) (ended []endedHold) {
	l.c.replica.Read(func(b *fastpay.Board) {
		for key, r := range held {
			o, used := b.Outcome(fastpay.ID(key))
			if used && o.BlockNumber <= at.Number || at.Time >= r.Expiry {
				included := used && o.TxHash == r.TxHash
				ended = append(ended, endedHold{r, key, included, included && b.Stage(fastpay.ID(key)).Executed()})
			}
		}
	})
	return ended
}

// paid returns the fee of each transaction. A fee that cannot be read counts at its maximum.
func (l *feeLedger) paid(ctx context.Context, ended []endedHold) []uint256.Int {
	paid, hashes := make([]uint256.Int, len(ended)), make([]common.Hash, len(ended))
	for i, h := range ended {
		paid[i], hashes[i] = h.Amount, h.TxHash
	}
	chain := l.c.cfg.SelfSettlement.Chain
	if chain == nil {
		return paid
	}
	fees, errs := chain.FeesPaid(ctx, hashes)
	for i, err := range errs {
		switch {
		case err == nil:
			paid[i] = fees[i]
		case errors.Is(err, tempo.ErrUnavailable) && !ended[i].included:
			paid[i].Clear()
		default:
			logger.Debugw("reading a fee failed, it is counted at its maximum", "tx", fastpay.ID(ended[i].key), "error", err)
		}
	}
	return paid
}
