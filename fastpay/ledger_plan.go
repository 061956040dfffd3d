package fastpay

import (
	"cmp"
	"fmt"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Funds describes an account's money in one asset at a block, in token units. CertifiedIn and CertifiedOut are
// conditional until the chain executes those payments, so no single number describes it.
type Funds struct {
	Confirmed    uint256.Int // balance at the block
	CertifiedIn  *big.Int    // pending credits that have a QC and can be spent
	CertifiedOut *big.Int    // the account's pending payments, certified or promised
	Spendable    *big.Int    // the most that the next payment can debit, citing at most MaxParents credits
	// SpendableInAll is the most that several consecutive payments can debit. Each can cite MaxParents more credits.
	SpendableInAll *big.Int
	Exiting        bool // the owner has asked to exit the vault, so nothing is spendable
	// Fees are the committee's fees. Spendable has to cover the fee as well as the amount.
	Fees Fees
	// Outside is the balance outside the vault, which no payment can spend. It is nil unless the caller has read it.
	Outside *uint256.Int
}

// Plan gives the slot of an account's next payment and the credits that fund it.
type Plan struct {
	Seq     uint64
	Prev    common.Hash
	Restart uint64
	Parents []ID   // ascending
	Expiry  uint64 // the latest valid_before that the credits allow; 0 if there is no limit
	Funds   Funds
}

// ErrLaneGap means that an account has signed a payment that this peer lacks, so the next one cannot be planned until
// that is fetched or executed. It wraps [TemporaryUnavailable].
var ErrLaneGap = fmt.Errorf("%w: an earlier payment of the account is not known here", TemporaryUnavailable)

// Plan finds the next slot of a lane and the credits to cite for amount, which includes the fee. It cites none if the
// balance covers the amount, and otherwise as few as possible, preferring those that a block has already settled. If
// amount is nil, it finds only the slot and the Funds.
//
// It returns a [NeedError] if the snapshot lacks state, and an error that wraps a [Code] if the payment cannot be made
// now. Its cost is linear in the account's incoming payments that are not final.
func (l *Ledger) Plan(lane Lane, snap *Snapshot, amount *uint256.Int) (Plan, error) {
	return l.PlanUntil(lane, snap, amount, snap.block.Time+l.board.rules.MinSettle())
}

// PlanUntil is like [Ledger.Plan] for a payment that must stay valid at least until the given chain time. A credit that
// expires earlier is neither cited nor spendable.
func (l *Ledger) PlanUntil(lane Lane, snap *Snapshot, amount *uint256.Int, until uint64) (Plan, error) {
	return l.plan(lane, snap, amount, until, true)
}

// Next is like [Ledger.PlanUntil], but skips computing Funds if the balance covers the amount, which makes it cheap. If
// amount is nil, it finds only the slot.
func (l *Ledger) Next(lane Lane, snap *Snapshot, amount *uint256.Int, until uint64) (Plan, error) {
	return l.plan(lane, snap, amount, until, false)
}

func (l *Ledger) plan(lane Lane, snap *Snapshot, amount *uint256.Int, until uint64, funds bool) (Plan, error) {
	e := newEvaluation(l.board, l.committee, snap)
	id := lane.ID()
	account, ok := snap.Account(id)
	if !ok {
		e.need(id, lane)
		return Plan{}, e.needs()
	}
	records := l.board.lanes[id]
	if records == nil {
		records = &laneRecords{lane: lane, id: id}
	}
	plan, top, slotErr := l.nextSlot(e, records, account)
	if err := e.needs(); err != nil {
		return Plan{}, err
	}
	s := pathState{}
	if top != nil {
		s = *top.path
	}
	var spare []*record
	if funds || amount != nil && !s.covers(&account.Balance, amount) {
		spare, funds = l.uncited(e, lane, records, &s, plan.Seq, until), true
	}
	if err := e.needs(); err != nil {
		return Plan{}, err
	}
	if funds {
		plan.Funds = e.fundsOf(lane, account, &s, spare)
	}
	if account.Exiting {
		plan.Funds.Spendable, plan.Funds.SpendableInAll, plan.Funds.Exiting = new(big.Int), new(big.Int), true
		slotErr = errExiting
	}
	if slotErr != nil {
		return plan, slotErr
	}
	if s.credit != nil {
		plan.Expiry = s.credit.path.expiry()
	}
	if amount == nil {
		return plan, nil
	}
	if settled := settledCredits(spare); s.coversWith(settled, &account.Balance, amount) {
		spare = settled // a pending credit would make a payee in ordinary accounts wait for a block
	}
	for _, c := range spare {
		if s.covers(&account.Balance, amount) || len(plan.Parents) == MaxParents {
			break
		}
		plan.Parents = append(plan.Parents, c.tx.id)
		s.count(c)
		plan.Expiry = s.credit.path.expiry()
	}
	if !s.covers(&account.Balance, amount) {
		return plan, e.shortfall(&plan.Funds, amount)
	}
	slices.SortFunc(plan.Parents, ID.Cmp)
	return plan, nil
}

// settledCredits returns the first [MaxParents] credits that a block has settled, whether or not it is final.
func settledCredits(credits []*record) (settled []*record) {
	for _, c := range credits {
		if c.settled() && len(settled) < MaxParents {
			settled = append(settled, c)
		}
	}
	return settled
}

// coversWith is like covers with further credits.
func (s *pathState) coversWith(credits []*record, balance, amount *uint256.Int) bool {
	with := *s
	for _, c := range credits {
		with.count(c)
	}
	return with.covers(balance, amount)
}

// shortfall returns the INSUFFICIENT_FUNDS refusal of an amount. It names the block and every sum that was counted, which
// shows where the evaluations of two peers differ. Older peers parse this text, so it must not change.
func (e *evaluation) shortfall(f *Funds, amount *uint256.Int) error {
	format := "%w: %v are spendable at block %d, the payment needs %d (%d confirmed, certified in %d, out %d)"
	args := []any{InsufficientFunds, Units("spendable", f.Spendable), e.snap.block.Number, Units("needed", amount.ToBig()),
		Units("confirmed", f.Confirmed.ToBig()), Units("certified_in", f.CertifiedIn), Units("certified_out", f.CertifiedOut)}
	if f.SpendableInAll.Cmp(amount.ToBig()) >= 0 {
		format += ": one payment can rely on %d incoming ones at most, several can move %v"
		args = append(args, MaxParents, Units("spendable_in_all", f.SpendableInAll))
	}
	return Errorf(format, args...)
}

// nextSlot returns the first free slot of the lane's newest generation and the pending payment before it, if any. If
// promised payments of that generation have expired unexecuted, the lane restarts at the chain's nonce once all of them
// have expired (section 4.5). Promises of older generations are void.
func (l *Ledger) nextSlot(e *evaluation, lane *laneRecords, account Account) (Plan, *record, error) {
	now := e.snap.block.Time
	plan := Plan{Seq: account.Nonce, Prev: account.Tip}
	remnant, err := l.board.remnant(lane)
	if err != nil {
		return plan, nil, err
	}
	if remnant.Nonce == account.Nonce {
		plan.Restart = remnant.Generation
	}
	if g, known := l.board.generationOf(account.Tip, lane.id, account.Nonce-1); known {
		plan.Restart = g
	}
	view := lane.viewAt(e.snap, account.Nonce)
	for i := range view.generations {
		// The active committee does not count this payment, but anybody can still have it executed.
		if old := &view.generations[i]; old.committee != l.committee && old.last.tx.env.ValidBefore > now {
			return plan, nil, Errorf("%w: payment %s was signed for another committee and can still execute: the account must wait until it does, or until %v (now %d)",
				TemporaryUnavailable, short(old.last.tx.id), ChainTime("until", old.last.tx.env.ValidBefore), ChainTime("now", now))
		}
	}
	g := view.newest(l.committee)
	if g == nil || g.restart < plan.Restart {
		if remnant.bars(l.committee, plan.Seq, plan.Restart) {
			plan.Prev, plan.Restart = lane.lane.Restart(plan.Seq, now), now
		}
		return plan, nil, nil
	}
	plan.Restart = g.restart
	last := g.last.tx.env.ValidBefore
	if last <= now {
		return Plan{Seq: account.Nonce, Prev: lane.lane.Restart(account.Nonce, now), Restart: now}, nil, nil
	}
	top := l.topOf(e, lane, g, account.Nonce)
	if top != nil {
		plan.Seq, plan.Prev = top.tx.env.Seq+1, top.tx.id
	}
	if plan.Seq < g.top() && lane.position(plan.Seq, g.restart, l.committee) == nil {
		// A payment for this slot would conflict with the one that the later payments follow.
		return plan, top, Errorf("%w: seq %d precedes a pending payment that expires at %v", ErrLaneGap, plan.Seq, ChainTime("until", last))
	}
	if top != nil && top.path.expiry() <= now {
		return plan, top, Errorf("%w: an earlier payment expired without executing: the account can pay again when its last pending payment expires at %v (now %d)",
			TemporaryUnavailable, ChainTime("until", last), ChainTime("now", now))
	}
	return plan, top, nil
}

// topOf returns the highest payment of a generation such that every position from the nonce up to it is known, and
// computes its path. It returns nil if there is none or the snapshot lacks state.
func (l *Ledger) topOf(e *evaluation, lane *laneRecords, g *generation, nonce uint64) *record {
	for seq := g.top(); seq > nonce; seq-- { // one iteration, unless this peer lacks a payment
		at := lane.position(seq-1, g.restart, l.committee)
		if at == nil {
			continue
		}
		s := e.pathOf(at)
		if s == nil {
			return nil
		}
		if s.held {
			return at
		}
	}
	return nil
}

// uncited returns the account's pending credits that none of its pending payments cites and that are valid at least
// until the given time, the largest first.
func (l *Ledger) uncited(e *evaluation, lane Lane, records *laneRecords, top *pathState, seq, until uint64) []*record {
	next := spenderOf(lane)
	next.tx.env.Seq, next.lane = seq, records
	return l.incoming(e, lane, func(q *record) bool {
		_, state := e.credit(q.tx.id, next)
		return state == creditPending && q.path.expiry() >= until && !e.cited(q, next, top.branch)
	})
}

// incoming selects among the certified payments to a lane's account that may be pending at the snapshot's block. It
// returns the largest first.
func (l *Ledger) incoming(e *evaluation, lane Lane, selects func(*record) bool) []*record {
	account := e.board.accounts[lane.Sender]
	if account == nil {
		return nil
	}
	var out []*record
	look := func(rec *record) bool {
		if rec.arrival <= l.newest && rec.proved() && rec.tx.env.Asset == lane.Asset && selects(rec) {
			out = append(out, rec)
		}
		return true
	}
	account.received.each(look)
	// The board may know of finalized blocks that are newer than the snapshot.
	for rec := account.receivedFinal.last; rec != nil && rec.usedAfter(e.snap.block.Number); rec = rec.links[byPayee].prev {
		look(rec)
	}
	slices.SortFunc(out, func(a, b *record) int {
		return cmp.Or(b.tx.env.Amount.Cmp(&a.tx.env.Amount), a.tx.id.Cmp(b.tx.id))
	})
	return out
}

// fundsOf returns an account's funds, including the uncited credits in spare.
func (e *evaluation) fundsOf(lane Lane, account Account, top *pathState, spare []*record) Funds {
	f := top.funds(account)
	f.Fees = e.committee.Fees()
	for i, c := range spare {
		amount := c.tx.env.Amount.ToBig()
		f.CertifiedIn.Add(f.CertifiedIn, amount)
		f.SpendableInAll.Add(f.SpendableInAll, amount)
		if i < MaxParents {
			f.Spendable.Add(f.Spendable, amount)
		}
	}
	// If no first payment is possible, later ones are not possible either.
	if least := e.board.rules.assets[lane.Asset].MinAmount; f.Spendable.Cmp(least.ToBig()) < 0 {
		f.SpendableInAll.Set(f.Spendable)
	}
	return f
}

// funds returns an account's funds, counting only the credits that its pending payments cite.
func (s *pathState) funds(account Account) Funds {
	f := Funds{Confirmed: account.Balance, CertifiedIn: s.in.ToBig(), CertifiedOut: s.out.ToBig(), Spendable: account.Balance.ToBig()}
	f.Spendable.Add(f.Spendable, f.CertifiedIn).Sub(f.Spendable, f.CertifiedOut)
	f.SpendableInAll = new(big.Int).Set(f.Spendable)
	return f
}
