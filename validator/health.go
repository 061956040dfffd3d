package validator

import (
	"errors"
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
	price := v.cfg.Rules.MaxFee()
	return health.Sponsor(v.sponsor.address.Hex(), held, tempo.Fee(v.office().Gas().Limit, &price), was)
}

// judgePrice judges whether the node takes payments at the price that they offer.
func (v *Validator) judgePrice(health.Severity) health.Finding {
	n := v.submissions.waiting()
	if n == 0 {
		return health.Good("the chain's node refuses no payment for its price")
	}
	if v.cfg.laneKind() == fastpay.VaultLane {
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
	if v.judgeSponsor(health.OK).Severity == health.Down {
		out = append(out, p2p.LackFees)
	}
	return out
}
