package validator

import (
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo"
)

// longRecovery is how long a started validator may take to recover: usually it is a second.
const longRecovery = 30 * time.Second

// Health returns how the validator is: its own conditions and, if a [peer.Peer] runs it, those that
// all peers have.
func (v *Validator) Health() []health.Condition { return v.cfg.Health.Conditions() }

// watch registers the conditions that a validator has.
func (v *Validator) watch() {
	if v.cfg.Health == nil {
		v.cfg.Health = health.New(v.cfg.Now, nil)
	}
	v.cfg.Health.Register("signing", v.judgeSigning)
	v.cfg.Health.Register("sponsor", v.judgeSponsor)
	v.cfg.Health.Register("price", v.judgePrice)
	v.cfg.Health.Register("budget", v.judgeBudget)
	v.cfg.Health.Register("income", v.judgeIncome)
	if v.cfg.Rules.LaneKind() == fastpay.VaultLane {
		v.cfg.Health.Register("backlog", v.judgeBacklog)
	}
}

// office is the committee in office.
func (v *Validator) office() *fastpay.Committee {
	var now uint64
	v.replica.Read(func(b *fastpay.Board) { now = b.Finalized().Time })
	if now == 0 {
		now = uint64(max(v.cfg.Now().Unix(), 0))
	}
	return v.cfg.Rules.CommitteeAt(now)
}

// judgeSigning judges whether the validator signs.
func (v *Validator) judgeSigning(health.Severity) health.Finding {
	c := v.office()
	_, reason := v.MaySign(c.ID())
	switch {
	case reason == nil:
		return health.Good("this validator signs")
	case errors.Is(reason, ErrNoSeat):
		return health.Good("this validator is no member of the committee of epoch %d", c.Epoch())
	case errors.Is(reason, errRecovering) && v.cfg.Now().Sub(v.made) < longRecovery:
		return health.Bad(health.Degraded, "wait a moment", "this validator does not sign yet: %v", reason)
	case errors.Is(reason, errRecovering):
		return health.Bad(health.Down, "start the members that are not reached: it signs when those of a quorum's weight have answered", "this validator does not sign: %v", reason)
	case errors.Is(reason, errUnappointed):
		return v.judgeAppointment(c)
	case errors.Is(reason, errAbstain):
		return health.Bad(health.Down, "let it vote with another key from the next committee on: allegro key rotate", "this validator does not sign: %v", reason)
	}
	return health.Bad(health.Down, "do what the reason says; never delete its data folder: a validator that forgets its votes can vote twice", "this validator does not sign: %v", reason)
}

// judgeSponsor judges for how many payments the sponsor can pay, by the fee that wallets name.
func (v *Validator) judgeSponsor(was health.Severity) health.Finding {
	if v.sponsor.tokenless.Load() {
		return health.NoFeeToken(v.cfg.Settlement.FeeToken.Hex())
	}
	held := v.sponsor.held.Load()
	if held == nil {
		return health.Good("what the sponsor's account holds was not read yet")
	}
	cost := PaymentCost(v.cfg.Rules, v.office())
	finding := health.Sponsor(v.sponsor.address.Hex(), held, cost, was)
	if reserved := v.admission.status().reserved; finding.Severity == health.OK && units(held)-reserved < units(cost) {
		return health.Bad(health.Degraded, "give it more fee tokens: this validator refuses payments until earlier ones are final",
			"sponsor %s holds %s units of the fee token, and unsettled payments have reserved %d", v.sponsor.address, held.Dec(), reserved)
	}
	return finding
}

// judgeBudget reports how much of the hourly budget is left.
func (v *Validator) judgeBudget(was health.Severity) health.Finding {
	const remedy = "raise validator.hourly_budget in config.toml, or have the operators choose a committee with higher fees"
	budget := v.books.budget
	if budget == 0 {
		return health.Good("the sponsor has no hourly budget")
	}
	if v.books.chain == nil {
		return health.Bad(health.Degraded, "use a tempo.Chain", "the hourly budget is not enforced: the chain lacks the methods GasPaid and Income")
	}
	c := v.office()
	fees := c.Fees()
	left, low := max(v.books.remaining()-v.admission.status().exposure, 0), budget/10
	if was != health.OK {
		low = budget / 5
	}
	switch {
	case v.books.remaining() < max(units(PaymentCost(v.cfg.Rules, c))-units(&fees.Base), 1):
		return health.Bad(health.Down, remedy, "the hourly budget of %d units is exhausted: this validator refuses payments", budget)
	case left < low:
		return health.Bad(health.Degraded, remedy, "%d units of the hourly budget of %d are left", left, budget)
	}
	return health.Good("%d units of the hourly budget of %d are left", left, budget)
}

// toleratedLoss is the net loss within an hour that is not reported: ten cents.
const toleratedLoss = 100_000

// judgeIncome reports whether fees have covered the sponsor's gas in the last hour.
func (v *Validator) judgeIncome(health.Severity) health.Finding {
	earned, spent := v.books.lastHour()
	switch {
	case v.office().Fees().IsZero():
		return health.Good("the network has no fees: the sponsor has spent %d units in the last hour", spent)
	case v.books.chain == nil:
		return health.Bad(health.Degraded, "use a tempo.Chain", "fees and gas are not counted: the chain lacks the methods GasPaid and Income")
	case spent-earned > toleratedLoss:
		return health.Bad(health.Degraded, "look for raised tips and failed payments; if the loss lasts, have the operators choose a committee with higher fees",
			"the sponsor has lost %d units in the last hour: it earned %d in fees and spent %d on gas", spent-earned, earned, spent)
	}
	return health.Good("the sponsor has earned %d units in fees and spent %d on gas in the last hour", earned, spent)
}

// judgeBacklog reports the vault's backlog and the tip. It fails once a payment with the shortest lifetime would be refused.
func (v *Validator) judgeBacklog(health.Severity) health.Finding {
	load, raise := v.admission.status().load, v.raise.Load()
	text := fmt.Sprintf("the chain needs about %s for the unsettled payments, and batches offer a tip of %d gwei",
		load.wait.Round(time.Second), tempo.UsualTip<<raise/1_000_000_000)
	switch {
	case !load.admits(time.Duration(v.cfg.Rules.MinSettle())*time.Second, v.cfg.urgency()):
		return health.Bad(health.Degraded, "payments arrive faster than blocks take them: those that would expire are refused until the backlog shrinks", "%s", text)
	case raise >= highRaise:
		return health.Bad(health.Degraded, "other transactions fill the blocks: check that the sponsor can afford the tip", "%s", text)
	}
	return health.Good("%s", text)
}

// judgePrice judges whether the node takes payments at the price that they offer.
func (v *Validator) judgePrice(health.Severity) health.Finding {
	n := v.submissions.waiting()
	if n == 0 {
		return health.Good("the chain's node refuses no payment for its price")
	}
	if v.cfg.Rules.LaneKind() == fastpay.VaultLane {
		return health.Bad(health.Degraded, "lists offer more with each turn: see that the sponsor's account can pay for that",
			"the chain's node has refused the lists of %d certified payments for their price", n)
	}
	return health.Bad(health.Degraded, "it gets them again every second; if that lasts, have the operators choose a committee whose payments offer more (allegro committee propose --tip)",
		"the chain's node has refused %d certified payments for their price", n)
}

// lacks is what the others should know that this member cannot do. What passes by itself they
// are not told.
func (v *Validator) lacks() (out []p2p.Lack) {
	if v.judgeSigning(health.OK).Severity == health.Down {
		out = append(out, p2p.LackVotes)
	}
	// A member without budget must also lose its turns, or the others' votes would go on spending its money.
	if v.judgeSponsor(health.OK).Severity == health.Down || v.judgeBudget(health.OK).Severity == health.Down {
		out = append(out, p2p.LackFees)
	}
	return out
}
