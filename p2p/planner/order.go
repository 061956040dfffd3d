package planner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// clockSlack is how far a payment's expiry stays inside the limits that
// validators apply, in seconds: their clocks and blocks differ by this much.
const clockSlack = 5

// Parents says which incoming payments a payment cites as funds.
type Parents struct {
	// Auto cites none if the balance covers the amount, else the fewest that do.
	Auto bool
	// IDs are cited if Auto is not set.
	IDs []fastpay.ID
}

// Order is a payment to be made.
type Order struct {
	// From is the account that pays, one of the wallet's. Zero: its first one.
	From    common.Address
	To      common.Address
	Asset   common.Address
	Amount  uint256.Int // token units
	Parents Parents
	Note    string // its SHA-256 is in the payment; empty for none
	// Payout has the payee get the money in its own account, outside the vault that it is in (section 11).
	Payout bool
	// HashOnly keeps a wallet from sending the text of Note. The payee of a request has it already.
	HashOnly bool
}

// Matches reports whether an envelope is what an account's order asks for: the same payee, token,
// amount and note.
func (o *Order) Matches(from common.Address, env *fastpay.Envelope) bool {
	return env.Sender == from && env.Recipient == o.To && env.Asset == o.Asset && env.Amount == o.Amount && env.Payout == o.Payout && env.Note == fastpay.NoteHash(o.Note)
}

// Plan returns the envelope of an account's next payment, to be signed, and what the
// account has. An error that wraps a [fastpay.Code] says why no such payment can be made
// now.
func (t *Turn) Plan(ctx context.Context, from common.Address, o Order) (fastpay.Envelope, fastpay.Funds, error) {
	return t.plan(ctx, from, o, (*fastpay.Ledger).PlanUntil)
}

// Next is [Turn.Plan] for who does not ask what the account has.
func (t *Turn) Next(ctx context.Context, from common.Address, o Order) (fastpay.Envelope, error) {
	env, _, err := t.plan(ctx, from, o, (*fastpay.Ledger).Next)
	return env, err
}

// Stands reports whether an envelope that was planned before still is that of its account's next
// payment, with time enough to be signed.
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
	if !slices.ContainsFunc(rules.Assets(), func(a fastpay.Asset) bool { return a.Address == o.Asset }) {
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

// limitExpiry lowers a plan's expiry to what the parents that it cites allow: an
// unexecuted one counts until it or a payment below it expires.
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

// refusedBelow returns an error if a payment that the next one would stand on was
// refused for good by so many members that it never certifies.
func checkPredecessors(b *fastpay.Board, prev fastpay.ID) error {
	for {
		tx, ok := b.Tx(prev)
		stage := b.Stage(prev)
		if !ok || stage.Rank() >= fastpay.StageCertified.Rank() {
			return nil // a quorum has voted for all that is below
		}
		if stage == fastpay.StageRejected {
			return fastpay.Errorf("%w: the validators refused the earlier payment %s: the account can pay again when it expires at %v",
				fastpay.TemporaryUnavailable, prev, fastpay.ChainTime("until", tx.Envelope().ValidBefore))
		}
		prev = tx.Envelope().Prev
	}
}

// now is the median of the chain times that members say it is, or this peer's
// own while none has said (section 5). Members that lie cannot move it below the
// block's time, or above this peer's own by more than clocks differ.
func (t *Turn) now() uint64 {
	p := t.planner
	at := p.snap.Block()
	var reported []uint64
	p.cfg.Replica.Read(func(b *fastpay.Board) {
		for _, h := range b.Heads(t.committee.ID()) {
			if h.View().FinalizedHeight == at.Number {
				reported = append(reported, h.View().Time)
			}
		}
	})
	own := at.Time + uint64(max(p.cfg.Now().Sub(p.seen), 0)/time.Second)
	if len(reported) == 0 {
		return own
	}
	slices.Sort(reported)
	return min(max(reported[len(reported)/2], at.Time), own+clockSlack)
}

// leastExpiry is the time until which a payment that is signed now has to live at least. In the last minutes of
// a committee's office it is the end of that, as long as the chain can execute the payment before.
func (t *Turn) leastExpiry(now uint64) uint64 {
	rules := t.planner.cfg.Rules
	least := now + rules.MinSettle() + clockSlack
	if end := rules.End(t.committee); end < least && now+rules.LeastLeft(t.committee, end)+clockSlack <= end {
		return end
	}
	return least
}

// ErrRelieved means that the committee in office certifies no further payment before its successor takes over,
// which will take it: see [Planner.Bridge]. It comes with [fastpay.TemporaryUnavailable].
var ErrRelieved = errors.New("another committee takes over")

// expiry is the valid_before of a payment: the default life, shortened to what
// its credits and the committee allow.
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
	life := min(max(rules.DefaultLife(), rules.MinSettle()+clockSlack), rules.MaxLife()-clockSlack)
	expiry := min(now+life, end, t.planner.snap.Block().Time+rules.MaxLife()-clockSlack)
	if plan.Expiry > 0 {
		expiry = min(expiry, plan.Expiry)
	}
	if expiry < least {
		return 0, fastpay.Errorf("%w: a cited payment expires at %v, too soon to fund another payment: wait until it is executed",
			fastpay.TemporaryUnavailable, fastpay.ChainTime("until", expiry))
	}
	return expiry, nil
}

// Bridge calls plan until it does not fail with [ErrRelieved]: the seconds between two committees pass without
// anybody being asked to pay again.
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
