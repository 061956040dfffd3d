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

// Sub-prefixes under storekey.AggregatorPlanned.
const (
	planByKey = 'k' // key → storedPlan
	planByTx  = 't' // tx id → key
	planByAge = 'u' // planning time ‖ tx id → empty, until retention has checked whether it was submitted
)

// Planned is a payment that was planned for an idempotency key.
type Planned struct {
	Order    common.Hash // digest of the payment order
	Envelope fastpay.Envelope
}

type storedPlan struct {
	Order    common.Hash
	Envelope []byte
}

// Planned returns the payment that was planned for a key, or nil. Errors come from the store.
func (a *Archive) Planned(key common.Hash) (*Planned, error) {
	a.planKeys.Lock(key)
	defer a.planKeys.Unlock(key)
	a.visible.RLock()
	defer a.visible.RUnlock()
	return a.planned(key)
}

// planned implements Planned. The caller holds visible.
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

// Remember durably stores p as the plan for a key. It is a compare-and-swap: it returns false if the key's current plan
// is not before. A tx id belongs to one key only, so Remember lowers p's ValidBefore by a second at a time until its id
// is unique. Errors come from the store.
func (a *Archive) Remember(key common.Hash, before, p *Planned) (kept bool, err error) {
	a.planKeys.Lock(key)
	defer a.planKeys.Unlock(key)
	if kept, err = a.writePlan(key, before, p); kept {
		err = a.cfg.Store.Put(nil, true) // without visible, so that concurrent calls share the sync
	}
	return kept && err == nil, err
}

// writePlan is Remember without the sync.
func (a *Archive) writePlan(key common.Hash, before, p *Planned) (kept bool, err error) {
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
	w, id, at := a.cfg.Store.NewWrite(), a.cfg.Rules.TxID(&p.Envelope), a.cfg.Now()
	var errs []error
	if now != nil {
		errs = append(errs, w.Delete(keyPlan(planByTx, a.cfg.Rules.TxID(&now.Envelope))))
	}
	errs = append(errs, w.Set(keyPlan(planByKey, key), value), w.Set(keyPlan(planByTx, id), key[:]), w.Set(keyUnsubmitted(at, id), nil))
	if err := errors.Join(append(errs, a.cfg.Store.Commit(w, false))...); err != nil {
		return false, err
	}
	a.unsubmitted++
	a.plannedFrom = min(a.plannedFrom, micros(at))
	return true, nil
}

func (a *Archive) countUnsubmitted() error {
	return a.cfg.Store.Each([]byte{storekey.AggregatorPlanned, planByAge}, func(_, _ []byte) error {
		a.unsubmitted++
		return nil
	})
}

// retainPlans drops unsubmitted plans that are older than until, and the oldest ones beyond the Board's limit of open
// payments. A submitted plan is dropped together with its payment. It reports whether more may remain.
func (a *Archive) retainPlans(until time.Time) (more bool, err error) {
	a.visible.Lock()
	defer a.visible.Unlock()
	c := a.newCommit()
	looked := 0
	first := binary.BigEndian.AppendUint64([]byte{storekey.AggregatorPlanned, planByAge}, a.plannedFrom)
	err = a.cfg.Store.Range(first, []byte{storekey.AggregatorPlanned, planByAge + 1}, false, func(key, _ []byte) (bool, error) {
		a.plannedFrom = binary.BigEndian.Uint64(key[2:10])
		if more = looked == maxCommit; more {
			return false, nil
		}
		var reason string
		switch {
		case !fromMicros(a.plannedFrom).After(until):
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

// dropPlan deletes a payment's plan and idempotency key, if it has them. The caller holds visible.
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
