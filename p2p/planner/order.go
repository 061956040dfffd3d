package planner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// clockSlack is the margin, in seconds, that a payment's expiry keeps from the validators' limits. Their clocks and
// blocks may differ by this much.
const clockSlack = 5

// Parents selects the incoming payments that a payment cites as funds.
type Parents struct {
	// Auto cites none if the balance covers the amount, and otherwise as few as possible.
	Auto bool
	// IDs are cited if Auto is not set.
	IDs []fastpay.ID
}

// Order describes a payment to make.
type Order struct {
	// From is the paying account, which must belong to the wallet. Zero selects the wallet's first account.
	From    common.Address
	To      common.Address
	Asset   common.Address
	Amount  uint256.Int // token units
	Parents Parents
	Note    string // the payment carries its SHA-256; empty for none
	// Payout pays the money out of the vault, to the payee's ordinary account (section 11).
	Payout bool
	// HashOnly stops the wallet from sending the text of Note, for example because the payee issued the request and
	// already has it.
	HashOnly bool
}

// Matches reports whether an envelope fulfils the order for the given payer: the payee, token, amount, payout flag and
// note are the same.
func (o *Order) Matches(from common.Address, env *fastpay.Envelope) bool {
	return env.Sender == from && env.Recipient == o.To && env.Asset == o.Asset && env.Amount == o.Amount && env.Payout == o.Payout && env.Note == fastpay.NoteHash(o.Note)
}

// Plan returns the unsigned envelope of an account's next payment, and the account's funds. An error that wraps a
// [fastpay.Code] explains why the payment cannot be made now.
func (t *Turn) Plan(ctx context.Context, from common.Address, o Order) (fastpay.Envelope, fastpay.Funds, error) {
	return t.plan(ctx, from, o, (*fastpay.Ledger).PlanUntil)
}

// Next is like [Turn.Plan], but cheaper because it does not return the funds.
func (t *Turn) Next(ctx context.Context, from common.Address, o Order) (fastpay.Envelope, error) {
	env, _, err := t.plan(ctx, from, o, (*fastpay.Ledger).Next)
	return env, err
}

// Stands reports whether a previously planned envelope is still the account's next payment, and still has enough
// lifetime left to be signed.
func (t *Turn) Stands(ctx context.Context, env *fastpay.Envelope) (bool, error) {
	least := t.leastExpiry(t.now())
	if env.CommitteeID != t.committee.ID() || env.ValidBefore < least {
		return false, nil
	}
	var next fastpay.Plan
	err := t.withState(ctx, func(l *fastpay.Ledger) (err error) {
		next, err = l.Next(env.Lane(), t.planner.snap, nil, least)
		return err
	})
	return next.Seq == env.Seq && next.Prev == env.Prev && next.Restart == env.Restart, err
}

type find func(l *fastpay.Ledger, lane fastpay.Lane, snap *fastpay.Snapshot, amount *uint256.Int, until uint64) (fastpay.Plan, error)

func (t *Turn) plan(ctx context.Context, from common.Address, o Order, find find) (fastpay.Envelope, fastpay.Funds, error) {
	rules := t.planner.cfg.Rules
	if !t.planner.lists(o.Asset) {
		return fastpay.Envelope{}, fastpay.Funds{}, fmt.Errorf("%w: asset %s is not listed in the network file", fastpay.NotPaymentTx, o.Asset)
	}
	lane := fastpay.Lane{ChainID: rules.ChainID(), Asset: o.Asset, Sender: from}
	now := t.now()
	env := fastpay.Envelope{
		ChainID: lane.ChainID, CommitteeID: t.committee.ID(), Asset: o.Asset, Sender: from,
		Recipient: o.To, Amount: o.Amount, MaxFee: rules.MaxFeeFor(t.committee), Note: fastpay.NoteHash(o.Note), Payout: o.Payout,
	}
	var plan fastpay.Plan
	err := t.withState(ctx, func(l *fastpay.Ledger) (err error) {
		if env.Fee, err = t.fee(l, env, t.leastExpiry(now)); err != nil {
			return err
		}
		ask := new(env.Debit())
		if !o.Parents.Auto {
			ask = nil
		}
		plan, err = find(l, lane, t.planner.snap, ask, t.leastExpiry(now))
		return err
	})
	if err != nil {
		return fastpay.Envelope{}, plan.Funds, err
	}
	if !o.Parents.Auto {
		plan.Parents = slices.Clone(o.Parents.IDs)
		slices.SortFunc(plan.Parents, fastpay.ID.Cmp)
	}
	t.planner.cfg.Replica.Read(func(b *fastpay.Board) {
		if !o.Parents.Auto {
			limitExpiry(b, &plan)
		}
		err = checkPredecessors(b, plan.Prev)
	})
	if err != nil {
		return fastpay.Envelope{}, plan.Funds, err
	}
	expiry, err := t.expiry(plan, now)
	if err != nil {
		return fastpay.Envelope{}, plan.Funds, err
	}
	env.Seq, env.Prev, env.Restart, env.Parents, env.ValidBefore = plan.Seq, plan.Prev, plan.Restart, plan.Parents, expiry
	return env, plan.Funds, nil
}

// fee returns the fee of a payment at the next slot of its lane. The only error is a [fastpay.NeedError].
func (t *Turn) fee(l *fastpay.Ledger, env fastpay.Envelope, until uint64) (uint256.Int, error) {
	if t.committee.Fees().IsZero() {
		return uint256.Int{}, nil
	}
	slot, err := l.Next(env.Lane(), t.planner.snap, nil, until)
	if need := new(fastpay.NeedError); errors.As(err, &need) {
		return uint256.Int{}, err // planning reports any other error, together with the account's funds
	}
	env.Seq = slot.Seq
	return l.RequiredFee(&env, t.planner.snap)
}

// limitExpiry lowers a plan's expiry to that of its parents. A pending parent counts until it or one of its
// predecessors expires.
func limitExpiry(b *fastpay.Board, plan *fastpay.Plan) {
	for _, id := range plan.Parents {
		for {
			tx, ok := b.Tx(id)
			if !ok || b.Stage(id) == fastpay.StageFinalized {
				break
			}
			env := tx.Envelope()
			if plan.Expiry == 0 || env.ValidBefore < plan.Expiry {
				plan.Expiry = env.ValidBefore
			}
			id = env.Prev
		}
	}
}

// now returns the weighted median of the chain times that validators report, or this peer's own estimate if there are
// no reports (section 5). Dishonest validators cannot move it below the block's time, or more than clockSlack above the
// own estimate.
func (t *Turn) now() uint64 {
	p := t.planner
	at := p.snap.Block()
	var heads []*fastpay.Head
	p.cfg.Replica.Read(func(b *fastpay.Board) { heads = b.Heads(t.committee.ID()) })
	heads = slices.DeleteFunc(heads, func(h *fastpay.Head) bool { return h.View().FinalizedHeight != at.Number })
	own := at.Time + uint64(max(p.cfg.Now().Sub(p.seen), 0)/time.Second)
	if len(heads) == 0 {
		return own
	}
	return min(max(medianTime(t.committee, heads), at.Time), own+clockSlack)
}

// medianTime sorts one or more Heads, and returns the earliest time that more than half of their weight does not exceed.
func medianTime(c *fastpay.Committee, heads []*fastpay.Head) uint64 {
	slices.SortFunc(heads, func(a, b *fastpay.Head) int { return cmp.Compare(a.View().Time, b.View().Time) })
	var total uint64
	for _, h := range heads {
		total += c.Weight(h.Signer())
	}
	for i, weight := 0, uint64(0); ; i++ {
		if weight += c.Weight(heads[i].Signer()); weight > total/2 {
			return heads[i].View().Time
		}
	}
}

// leastExpiry returns the earliest valid_before of a payment that is signed now. Shortly before a committee change,
// that is the end of the epoch, as long as the chain can still execute the payment by then.
func (t *Turn) leastExpiry(now uint64) uint64 {
	rules := t.planner.cfg.Rules
	least := now + rules.MinSettle() + clockSlack
	if end := rules.End(t.committee); end < least && now+rules.LeastLeft(t.committee, end)+clockSlack <= end {
		return end
	}
	return least
}

// ErrRelieved means that the active committee certifies no more payments because its successor is about to start. The
// successor will accept the payment: see [Planner.Bridge]. The error also wraps [fastpay.TemporaryUnavailable].
var ErrRelieved = errors.New("another committee takes over")

// expiry returns a payment's valid_before: the default lifetime, shortened to fit its credits and the committee's
// epoch.
func (t *Turn) expiry(plan fastpay.Plan, now uint64) (uint64, error) {
	rules := t.planner.cfg.Rules
	end, least := rules.End(t.committee), t.leastExpiry(now)
	if end < least {
		if at, chosen := rules.Relieved(t.committee); chosen {
			return 0, fastpay.Errorf("%w: %w at %v (now %d)", fastpay.TemporaryUnavailable, ErrRelieved,
				fastpay.ChainTime("start", at), fastpay.ChainTime("now", now))
		}
		return 0, fastpay.Errorf("%w: the last committee's epoch ends at %v (now %d) and no successor was chosen: "+
			"payments resume when its operators have chosen one (allegro committee propose)",
			fastpay.TemporaryUnavailable, fastpay.ChainTime("end", end), fastpay.ChainTime("now", now))
	}
	final := t.planner.snap.Block().Time
	longest := final + rules.MaxLife() - clockSlack
	if longest < least {
		return 0, fastpay.Errorf("%w: the finalized block is %d s old, so a payment requires a max_life_seconds of %d, but the network's is %d",
			fastpay.TemporaryUnavailable, now-final, least+clockSlack-final, rules.MaxLife())
	}
	expiry := min(now+lifetime(rules), end, longest)
	if plan.Expiry > 0 {
		expiry = min(expiry, plan.Expiry)
	}
	if expiry < least {
		return 0, fastpay.Errorf("%w: a cited payment expires at %v, too soon to fund another payment: wait until it is executed",
			fastpay.TemporaryUnavailable, fastpay.ChainTime("until", expiry))
	}
	return expiry, nil
}

// lifetime returns the default lifetime of a payment, in seconds.
func lifetime(rules *fastpay.Rules) uint64 {
	return min(max(rules.DefaultLife(), rules.MinSettle()+clockSlack), rules.MaxLife()-clockSlack)
}

// Bridge calls plan again after each change of the replica, for as long as it fails with [ErrRelieved]. Callers thus
// wait out the few seconds of a committee change instead of failing.
func (p *Planner) Bridge(ctx context.Context, plan func() error) error {
	for {
		changed := p.cfg.Replica.Changed()
		err := plan()
		if !errors.Is(err, ErrRelieved) {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return err
		}
	}
}
