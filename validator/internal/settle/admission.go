package settle

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

const (
	// lease is how long a vote holds its reservation without a QC. Votes are public, so a payment that has no QC by
	// then lacks a quorum. Its payer could otherwise tie up the sponsor's balance for free until the payment expires.
	lease = 5 * time.Second
	// sweepInterval is how often expired reservations are searched for, in seconds of chain time.
	sweepInterval = 60
)

// ErrBalanceUnknown means that no read of the sponsor's balance has succeeded since the start.
var ErrBalanceUnknown = errors.New("the sponsor's balance has not been read yet")

// PaymentCost returns the balance that a sponsor needs before its validator votes for a typical payment of a committee,
// in units of the fee token.
func PaymentCost(rules *fastpay.Rules, c *fastpay.Committee) *uint256.Int {
	return kindOf(c.LaneKind()).worstCost(rules, c, fastpay.Envelope{MaxFee: rules.MaxFee(), Fee: c.Fees().Base}, crypto.SignatureLength)
}

// admission decides whether this validator can settle another payment, and holds a reservation for each payment that it
// has voted for or knows to be certified (section 4.7). It never reads the chain. It is safe for concurrent use; callers
// that hold the Board's lock take it first.
type admission struct {
	s *Settler

	mu           sync.Mutex // guards the fields below
	payers       *payers
	reservations map[fastpay.ID]*reservation
	leases       []*reservation // the oldest first
	reserved     int64          // the sum of the costs of active reservations
	exposure     int64          // the part of reserved that fees do not cover
	backlog      backlog
	cursor       uint64 // the version of the Board that has been applied
	swept        uint64 // the chain time of the last sweep
}

// reservation is the claim of one payment on the sponsor and on block space.
type reservation struct {
	cost, exposure int64
	gas            uint64 // its expected share of the backlog
	validBefore    uint64
	tx             *fastpay.Tx
	leaseEnd       time.Time // when it ends unless the payment is certified

	certified bool
	included  bool // by a block that is not final
	waived    bool // it cannot be settled at present, and reserves nothing
}

func newAdmission(s *Settler) (a *admission, err error) {
	a = &admission{s: s, backlog: newBacklog(s.kind.capacity, s.cfg.BlockTime), reservations: make(map[fastpay.ID]*reservation)}
	a.payers, err = newPayers(s.cfg.PerPayer)
	return a, err
}

func (a *admission) admit(c *fastpay.Committee, p *fastpay.Promise, now uint64) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	tx, clock := p.Tx, a.s.cfg.Now()
	a.endLeases(clock)
	if a.reservations[tx.ID()] != nil {
		return nil
	}
	if a.s.sponsor.lastBalance.Load() == nil {
		return ErrBalanceUnknown
	}
	r := a.price(c, tx)
	if balance := a.s.sponsor.balance(); balance-a.reserved < r.cost {
		return fmt.Errorf("%w: this validator's sponsor holds %d units, of which %d are reserved, and settling the payment may cost %d",
			fastpay.SponsorUnfunded, balance, a.reserved, r.cost)
	}
	if left := a.s.books.remaining() - a.exposure; r.exposure > 0 && left < r.exposure {
		return fmt.Errorf("%w: %d units of this validator's hourly budget are left, and settling the payment may cost %d more than its fee",
			fastpay.BudgetExhausted, max(left, 0), r.exposure)
	}
	// A payment with a long lifetime must not build a backlog that excludes payments with the default lifetime.
	life := time.Duration(min(r.validBefore-min(now, r.validBefore), a.s.cfg.Rules.DefaultLife())) * time.Second
	if load := a.backlog.load(); !load.admits(life, a.s.cfg.urgency()) {
		return fmt.Errorf("%w: the chain needs about %s for earlier payments, which is too long for a payment that expires in %s",
			fastpay.SettlementBacklog, load.wait.Round(time.Second), life)
	}
	if wait := time.Duration(p.Credits) * a.s.strategy.creditDelay(); wait > 0 && wait+a.s.cfg.urgency() > life {
		return fmt.Errorf("%w: the chain may need %s for the %d levels of pending payments that fund this one, which is too long for a payment that expires in %s",
			fastpay.SettlementBacklog, wait, p.Credits, life)
	}
	if !a.payers.allow(tx.Sender(), clock) {
		return fmt.Errorf("%w: this validator votes for at most %d payments of one payer within an hour", fastpay.PayerLimit, a.payers.perHour)
	}
	a.addLeased(r, clock)
	return nil
}

func (a *admission) restore(c *fastpay.Committee, tx *fastpay.Tx) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.reservations[tx.ID()] == nil {
		a.addLeased(a.price(c, tx), a.s.cfg.Now())
	}
}

// price returns the reservation that a payment needs.
func (a *admission) price(c *fastpay.Committee, tx *fastpay.Tx) *reservation {
	e := tx.Envelope()
	cost := units(a.s.kind.worstCost(a.s.cfg.Rules, c, e, len(tx.Signature())))
	return &reservation{tx: tx, cost: cost, exposure: max(cost-units(&e.Fee), 0), validBefore: e.ValidBefore}
}

func (a *admission) addLeased(r *reservation, now time.Time) {
	a.add(r)
	r.leaseEnd, a.leases = now.Add(lease), append(a.leases, r)
}

func (a *admission) add(r *reservation) {
	r.gas = a.s.strategy.expectedGas(r.tx)
	a.reservations[r.tx.ID()] = r
	a.count(r, +1)
}

func (a *admission) release(id fastpay.ID) {
	if r := a.reservations[id]; r != nil {
		a.count(r, -1)
		delete(a.reservations, id)
	}
}

// count adds a reservation to the totals, or subtracts it if sign is -1.
func (a *admission) count(r *reservation, sign int64) {
	if r.waived {
		return
	}
	a.reserved += sign * r.cost
	a.exposure += sign * r.exposure
	if !r.included {
		a.backlog.gas += sign * int64(r.gas)
	}
}

// endLeases releases the reservations of payments that got no QC in time.
func (a *admission) endLeases(now time.Time) {
	for len(a.leases) > 0 && (a.leases[0].certified || !now.Before(a.leases[0].leaseEnd)) {
		if r := a.leases[0]; !r.certified && a.reservations[r.tx.ID()] == r {
			a.release(r.tx.ID())
		}
		a.leases[0], a.leases = nil, a.leases[1:]
	}
}

// waive suspends the reservation of a certified payment that cannot be settled at present.
func (a *admission) waive(id fastpay.ID) { a.setWaived(id, true) }

// resume undoes waive.
func (a *admission) resume(id fastpay.ID) { a.setWaived(id, false) }

func (a *admission) setWaived(id fastpay.ID, waived bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if r := a.reservations[id]; r != nil {
		a.count(r, -1)
		r.waived = waived
		a.count(r, +1)
	}
}

// follow applies the Board's changes. The engine and the settler both call it, so neither acts on stale state.
func (a *admission) follow(b *fastpay.Board) {
	a.mu.Lock()
	defer a.mu.Unlock()
	before, included := a.backlog.gas, uint64(0)
	b.Changes(a.cursor, func(i fastpay.Item) { included += a.apply(i) })
	a.cursor = b.Version()
	a.endLeases(a.s.cfg.Now())
	a.backlog.observe(b.Latest().Number, before, included)

	// The Board may never learn how a payment ended, for example from a node that prunes receipts.
	if now := b.Finalized().Time; now >= a.swept+sweepInterval {
		a.swept = now
		for id, r := range a.reservations {
			if r.validBefore <= now {
				a.release(id)
			}
		}
	}
	a.s.metrics.budget.Set(float64(max(min(a.s.sponsor.balance()-a.reserved, a.s.books.remaining()-a.exposure), 0)))
	a.s.metrics.backlog.Set(a.backlog.load().wait.Seconds())
}

// apply updates a payment's reservation, and returns its expected gas if a block has just executed it. A certified
// payment gets a reservation even if no funds are left, because it is always sponsored and further votes must allow for
// that.
func (a *admission) apply(i fastpay.Item) (included uint64) {
	stage := i.Stage()
	if stage == fastpay.StageUnknown || stage == fastpay.StageAccepted {
		return 0
	}
	r := a.reservations[i.ID()]
	if r != nil && !r.included && stage.Executed() {
		included = r.gas
	}
	if stage.Terminal() {
		a.release(i.ID())
		return included
	}
	if r == nil {
		if _, seated := a.s.cfg.Seat(i.Committee().ID()); !seated {
			return 0
		}
		r = a.price(i.Committee(), i.Tx())
		a.add(r)
	}
	a.count(r, -1)
	r.certified, r.included = true, stage.Executed()
	a.count(r, +1)
	return included
}

// commitments is a snapshot of the reservations.
type commitments struct {
	reserved, exposure int64
	load               load
}

func (a *admission) status() commitments {
	a.mu.Lock()
	defer a.mu.Unlock()
	return commitments{a.reserved, a.exposure, a.backlog.load()}
}
