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
	"github.com/ethereum/go-ethereum/rlp"
)

// Parts of the key space of planned payments.
const (
	planByKey = 'k' // key → storedPlan
	planByTx  = 't' // tx id → key
	planByAge = 'u' // when it was planned ‖ tx id → nothing, until it is known to be submitted
)

// Planned is a payment that was planned for a key, by which its payer asks for it again.
type Planned struct {
	Order    common.Hash // stands for what was asked for
	Envelope fastpay.Envelope
}

type storedPlan struct {
	Order    common.Hash
	Envelope []byte
}

// Planned returns what was planned for a key, nil if nothing was. The error is the store's.
func (a *Archive) Planned(key common.Hash) (*Planned, error) {
	a.visible.RLock()
	defer a.visible.RUnlock()
	return a.planned(key)
}

// planned is Planned for who holds visible.
func (a *Archive) planned(key common.Hash) (*Planned, error) {
	value, err := a.get(keyPlan(planByKey, key))
	if value == nil || err != nil {
		return nil, err
	}
	var s storedPlan
	if err := rlp.DecodeBytes(value, &s); err != nil {
		return nil, fmt.Errorf("store is damaged: planned payment: %w", err)
	}
	env, err := fastpay.ParseEnvelope(s.Envelope)
	if err != nil {
		return nil, fmt.Errorf("store is damaged: planned payment: %w", err)
	}
	return &Planned{s.Order, env}, nil
}

// Remember makes durable what was planned for a key, in place of what [Archive.Planned] told
// before, and reports false if that is no longer so. A payment is one key's alone: the new one
// ends some seconds earlier if it would be another key's too. The error is the store's.
func (a *Archive) Remember(key common.Hash, before, p *Planned) (kept bool, err error) {
	a.visible.Lock()
	defer a.visible.Unlock()
	now, err := a.planned(key)
	if err != nil || (now == nil) != (before == nil) || now != nil && a.cfg.Rules.TxID(&now.Envelope) != a.cfg.Rules.TxID(&before.Envelope) {
		return false, err
	}
	for {
		owner, err := a.get(keyPlan(planByTx, a.cfg.Rules.TxID(&p.Envelope)))
		if err != nil {
			return false, err
		}
		if owner == nil || bytes.Equal(owner, key[:]) {
			break
		}
		p.Envelope.ValidBefore--
	}
	value, err := rlp.EncodeToBytes(storedPlan{p.Order, p.Envelope.Encode()})
	if err != nil {
		return false, fmt.Errorf("encoding a planned payment: %w", err)
	}
	w, id := a.cfg.Store.NewWrite(), a.cfg.Rules.TxID(&p.Envelope)
	var errs []error
	if now != nil {
		errs = append(errs, w.Delete(keyPlan(planByTx, a.cfg.Rules.TxID(&now.Envelope))))
	}
	errs = append(errs, w.Set(keyPlan(planByKey, key), value), w.Set(keyPlan(planByTx, id), key[:]), w.Set(keyUnsubmitted(a.cfg.Now(), id), nil))
	if err := errors.Join(append(errs, a.cfg.Store.Commit(w, true))...); err != nil {
		return false, err
	}
	a.unsubmitted++
	return true, nil
}

// countUnsent counts the planned payments that are not known to be submitted.
func (a *Archive) countUnsubmitted() error {
	return a.cfg.Store.Each([]byte{storekey.AggregatorPlanned, planByAge}, func(_, _ []byte) error {
		a.unsubmitted++
		return nil
	})
}

// retainPlans drops planned payments that nobody has submitted: those planned before a time, and
// the oldest beyond as many as the Board holds of signed ones without a QC. One that was submitted goes
// with its payment. It reports whether there may be more to drop.
func (a *Archive) retainPlans(until time.Time) (more bool, err error) {
	a.visible.Lock()
	defer a.visible.Unlock()
	c := a.newCommit()
	looked := 0
	err = a.cfg.Store.Range([]byte{storekey.AggregatorPlanned, planByAge}, []byte{storekey.AggregatorPlanned, planByAge + 1}, false, func(key, _ []byte) (bool, error) {
		if more = looked == maxCommit; more {
			return false, nil
		}
		var reason string
		switch {
		case !fromMicros(binary.BigEndian.Uint64(key[2:10])).After(until):
			reason = tooOld
		case a.unsubmitted-looked > a.cfg.Limits.Open:
			reason = tooLarge
		default:
			return false, nil
		}
		looked++
		id := fastpay.ID(key[10:])
		stored, err := a.get(keyOf(storekey.AggregatorEntry, id))
		if err == nil && stored == nil && !a.onBoard(id) {
			err = c.dropPlan(id, reason)
		}
		return true, errors.Join(err, c.write.Delete(bytes.Clone(key)))
	})
	if err != nil || looked == 0 {
		return false, err
	}
	a.unsubmitted -= looked
	return more, a.cfg.Store.Commit(c.write, false)
}

// forgetPlan drops what is remembered of a payment that was planned for a key, if it was. The
// caller holds visible.
func (c *commit) dropPlan(id fastpay.ID, reason string) error {
	key, err := c.a.get(keyPlan(planByTx, id))
	if key == nil || err != nil {
		return err
	}
	c.a.metrics.keysDropped.WithLabelValues(reason).Inc()
	return errors.Join(c.write.Delete(keyPlan(planByTx, id)), c.write.Delete(keyPlan(planByKey, common.Hash(key))))
}

func keyPlan(part byte, hash common.Hash) []byte {
	return append([]byte{storekey.AggregatorPlanned, part}, hash[:]...)
}

func keyUnsubmitted(at time.Time, id fastpay.ID) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{storekey.AggregatorPlanned, planByAge}, micros(at)), id[:]...)
}
