package archive

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
)

// Retention bounds the archive. It never drops a payment that is not final.
type Retention struct {
	Time  time.Duration // counted from when this peer saw a payment become final
	Bytes uint64        // total of all payments and their indexes; the database uses a few times as much
}

// DefaultRetention returns 30 days and 10 GB, which is about three million payments with four validators.
func DefaultRetention() Retention { return Retention{Time: 30 * 24 * time.Hour, Bytes: 10_000_000_000} }

// Validate returns the first problem in r.
func (r Retention) Validate() error {
	switch {
	case r.Time <= 0:
		return fmt.Errorf("retention time must be positive, not %s", r.Time)
	case r.Bytes == 0:
		return errors.New("retention size must be positive")
	}
	return nil
}

// retain drops one batch of payments that exceed the retention, in the order in which they became final. It reports
// whether more may remain.
func (a *Archive) retain() (more bool, err error) {
	until := a.cfg.Now().Add(-a.cfg.Retention.Time)
	if more, err := a.retainPlans(until); more || err != nil {
		return more, err
	}
	c := a.newCommit()
	// A search from the first key would cross all deletions that the store has not compacted yet, after every payment.
	first := binary.BigEndian.AppendUint64([]byte{storekey.AggregatorFinal}, a.finalFrom)
	err = a.cfg.Store.Range(first, []byte{storekey.AggregatorFinal + 1}, false, func(key, _ []byte) (bool, error) {
		a.finalFrom = binary.BigEndian.Uint64(key[1:9])
		if more = len(c.order) == maxCommit; more {
			return false, nil
		}
		var reason string
		switch {
		case !fromMicros(a.finalFrom).After(until):
			reason = tooOld
		case c.state.Bytes > a.cfg.Retention.Bytes:
			reason = tooLarge
		default:
			return false, nil
		}
		return true, c.drop(fastpay.ID(key[9:]), reason)
	})
	if err != nil {
		return false, err
	}
	return more, c.run()
}

// MaxAge implements [replica.Archive]. Once the archive has half of its maximum size, it may have pruned for room, and the age
// of its oldest final payment is a limit too.
func (a *Archive) MaxAge() (age time.Duration, err error) {
	a.visible.RLock()
	defer a.visible.RUnlock()
	if a.state.Bytes < a.cfg.Retention.Bytes/2 {
		return a.cfg.Retention.Time, nil
	}
	err = a.cfg.Store.Range([]byte{storekey.AggregatorFinal}, []byte{storekey.AggregatorFinal + 1}, false, func(key, _ []byte) (bool, error) {
		age = a.cfg.Now().Sub(fromMicros(binary.BigEndian.Uint64(key[1:9])))
		return false, nil
	})
	return min(age, a.cfg.Retention.Time), err
}

// drop deletes a payment. If the Board still has it, drop leaves a marker so that it is not archived again as a new
// payment.
func (c *commit) drop(id fastpay.ID, reason string) error {
	stored, err := c.a.cfg.Store.Get(keyOf(storekey.AggregatorEntry, id))
	if err != nil {
		return err
	}
	s, err := decodeStored(stored)
	if err != nil {
		return err
	}
	errs := []error{c.write.Delete(keyOf(storekey.AggregatorEntry, id)), c.write.Delete(keyPosition(s.Position)), c.write.Delete(keyOf(storekey.AggregatorOpen, id))}
	for _, account := range []common.Address{s.Payer, s.Payee} {
		errs = append(errs, c.write.Delete(keyAccount(account, s.Position)))
	}
	errs = append(errs, (&candidate{stored: s}).eachTerm(s.Position, c.write.Delete))
	if s.Final {
		errs = append(errs, c.write.Delete(keyFinal(fromMicros(s.FinalAt), id)))
	}
	if hash, has := chainTx(fastpay.Stage(s.Stage), s.Outcome.outcome()); has {
		errs = append(errs, c.write.Delete(keyOf(storekey.AggregatorChainTx, hash)))
	}
	if c.a.onBoard(id) {
		errs = append(errs, c.write.Set(keyOf(storekey.AggregatorDropped, id), nil))
		c.a.dropped++
	}
	c.entries[id], c.order = nil, append(c.order, id)
	c.state.Payments--
	c.state.Bytes -= entryBytes(len(stored))
	c.a.metrics.dropped.WithLabelValues(reason).Inc()
	return errors.Join(errs...)
}

func (a *Archive) onBoard(id fastpay.ID) (held bool) {
	a.cfg.Source.Read(func(b *fastpay.Board) { _, held = b.Tx(id) })
	return held
}

// sweep drops the uncertified payments and the drop markers of payments that the Board has evicted. Each set is swept
// when it exceeds both its size after the last sweep and the Board's limit by an eighth.
func (c *commit) sweep() error {
	a := c.a
	if len(a.uncertified) > a.maxUncertified {
		kept := 0
		for id := range a.uncertified {
			if _, changed := c.entries[id]; changed || a.onBoard(id) {
				kept++
				continue
			}
			if err := c.drop(id, evicted); err != nil {
				return err
			}
		}
		a.maxUncertified = withSlack(max(kept, a.cfg.Limits.Open))
	}
	if a.dropped <= a.maxDropped {
		return nil
	}
	err := a.cfg.Store.Each([]byte{storekey.AggregatorDropped}, func(key, _ []byte) error {
		if a.onBoard(fastpay.ID(key[1:])) {
			return nil
		}
		a.dropped--
		return c.write.Delete(bytes.Clone(key))
	})
	a.maxDropped = withSlack(max(a.dropped, a.cfg.Limits.Settled))
	return err
}

func withSlack(n int) int { return n + n/8 }
