package settle

import (
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo"
)

// Watch registers the health conditions of settlement.
func (s *Settler) Watch(r *health.Registry) {
	r.Register("sponsor", s.judgeSponsor)
	r.Register("price", s.judgePrice)
	r.Register("budget", s.judgeBudget)
	r.Register("income", s.judgeIncome)
	r.Register("backlog", s.strategy.judgeBacklog)
}

// CannotPay reports whether the sponsor or the hourly budget is exhausted. A validator without budget must also lose its
// turns, or the votes of the others would keep spending its money.
func (s *Settler) CannotPay() bool {
	return s.judgeSponsor(health.OK).Severity == health.Down || s.judgeBudget(health.OK).Severity == health.Down
}

// ActiveCommittee returns the committee of the current epoch.
func (s *Settler) ActiveCommittee() *fastpay.Committee {
	var now uint64
	s.cfg.Replica.Read(func(b *fastpay.Board) { now = b.Finalized().Time })
	if now == 0 {
		now = uint64(max(s.cfg.Now().Unix(), 0))
	}
	return s.cfg.Rules.CommitteeAt(now)
}

// judgeSponsor reports how many payments the sponsor can pay for, at the maximum fee that wallets offer.
func (s *Settler) judgeSponsor(was health.Severity) health.Finding {
	if s.sponsor.tokenMissing.Load() {
		return health.NoFeeToken(s.cfg.FeeToken.Hex())
	}
	held := s.sponsor.lastBalance.Load()
	if held == nil {
		return health.Good("the sponsor's balance has not been read yet")
	}
	cost := PaymentCost(s.cfg.Rules, s.ActiveCommittee())
	finding := health.Sponsor(s.sponsor.address.Hex(), held, cost, was)
	if reserved := s.admission.status().reserved; finding.Severity == health.OK && units(held)-reserved < units(cost) {
		return health.Bad(health.Degraded, "send the sponsor more fee tokens: this validator refuses payments until earlier ones are final",
			"sponsor %s holds %s units of the fee token, and unsettled payments have reserved %d", s.sponsor.address, held.Dec(), reserved)
	}
	return finding
}

// judgeBudget reports how much of the hourly budget is left.
func (s *Settler) judgeBudget(was health.Severity) health.Finding {
	const remedy = "raise validator.hourly_budget in config.toml, or have the operators choose a committee with higher fees"
	budget := s.books.budget
	if budget == 0 {
		return health.Good("the sponsor has no hourly budget")
	}
	if s.cfg.Transfers == nil {
		return health.Bad(health.Degraded, "make Config.Chain a validator.TransferReader, such as *tempo.Chain", "the hourly budget is not enforced: the chain lacks the methods GasPaid and Income")
	}
	c := s.ActiveCommittee()
	fees := c.Fees()
	left, low := max(s.books.remaining()-s.admission.status().exposure, 0), budget/10
	if was != health.OK {
		low = budget / 5
	}
	switch {
	case s.books.remaining() < max(units(PaymentCost(s.cfg.Rules, c))-units(&fees.Base), 1):
		return health.Bad(health.Down, remedy, "the hourly budget of %d units is exhausted: this validator refuses payments", budget)
	case left < low:
		return health.Bad(health.Degraded, remedy, "%d units of the hourly budget of %d are left", left, budget)
	}
	return health.Good("%d units of the hourly budget of %d are left", left, budget)
}

// toleratedLoss is the net loss within an hour that is not reported: ten cents.
const toleratedLoss = 100_000

// judgeIncome reports whether fees have covered the sponsor's gas in the last hour.
func (s *Settler) judgeIncome(health.Severity) health.Finding {
	earned, spent := s.books.lastHour()
	switch {
	case s.ActiveCommittee().Fees().IsZero():
		return health.Good("the network has no fees: the sponsor has spent %d units in the last hour", spent)
	case s.cfg.Transfers == nil:
		return health.Bad(health.Degraded, "make Config.Chain a validator.TransferReader, such as *tempo.Chain", "fees and gas are not counted: the chain lacks the methods GasPaid and Income")
	case spent-earned > toleratedLoss:
		return health.Bad(health.Degraded, "look for raised tips and failed payments; if the loss lasts, have the operators choose a committee with higher fees",
			"the sponsor has lost %d units in the last hour: it earned %d in fees and spent %d on gas", spent-earned, earned, spent)
	}
	return health.Good("the sponsor has earned %d units in fees and spent %d on gas in the last hour", earned, spent)
}

// judgePrice reports whether the node refuses payments for their price.
func (s *Settler) judgePrice(health.Severity) health.Finding {
	n := s.submissions.outbidCount()
	if n == 0 {
		return health.Good("the chain's node has not refused any payment for its price")
	}
	return health.Bad(health.Degraded, s.kind.outbidRemedy, s.kind.outbidText, n)
}

// judgeBacklog reports the backlog. It fails once a payment with the shortest lifetime would be refused.
func (s *Settler) judgeBacklog(health.Severity) health.Finding {
	const text = "the chain needs about %s for the unsettled payments"
	load := s.admission.status().load
	if !load.admits(time.Duration(s.cfg.Rules.MinSettle())*time.Second, s.cfg.urgency()) {
		return health.Bad(health.Degraded, "payments arrive faster than blocks include them: payments that would expire are refused until the backlog shrinks",
			text, load.wait.Round(time.Second))
	}
	return health.Good(text, load.wait.Round(time.Second))
}

// judgeBacklog also reports the tip, and fails if that is high.
func (l *vaultBatcher) judgeBacklog(was health.Severity) health.Finding {
	finding, raise := l.Settler.judgeBacklog(was), l.raise.Load()
	finding.Text += fmt.Sprintf(", and batches offer a tip of %d gwei", tempo.UsualTip<<raise/1_000_000_000)
	if finding.Severity == health.OK && raise >= highRaise {
		return health.Bad(health.Degraded, "other transactions fill the blocks: check that the sponsor can afford the tip", "%s", finding.Text)
	}
	return finding
}
