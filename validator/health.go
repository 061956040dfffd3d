package validator

import (
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
)

// longRecovery is the time after which recovery requires an operator. It usually takes a second.
const longRecovery = 30 * time.Second

// Health returns the validator's health conditions. If a [peer.Peer] runs it, they include those of every peer.
func (v *Validator) Health() []health.Condition { return v.cfg.Health.Conditions() }

func (v *Validator) registerHealth() {
	if v.cfg.Health == nil {
		v.cfg.Health = health.New(v.cfg.Now, nil)
	}
	v.cfg.Health.Register("signing", v.judgeSigning)
	v.cfg.Health.Register("voting", v.judgeVoting)
	v.settler.Watch(v.cfg.Health)
	v.caps.report(v.cfg.Health)
}

func (v *Validator) judgeSigning(health.Severity) health.Finding {
	c := v.settler.ActiveCommittee()
	_, reason := v.MayVote(c.ID())
	switch {
	case reason == nil:
		return health.Good("this validator signs")
	case errors.Is(reason, ErrNoSeat):
		return health.Good("this validator is not a member of the committee of epoch %d", c.Epoch())
	case (errors.Is(reason, errRecovering) || errors.Is(reason, errNoBlock)) && v.cfg.Now().Sub(v.created) < longRecovery:
		return health.Bad(health.Degraded, "wait a few seconds", "this validator does not sign yet: %v", reason)
	case errors.Is(reason, errRecovering):
		return health.Bad(health.Down, "start the unreachable validators: this one signs once a quorum has responded", "this validator does not sign: %v", reason)
	case errors.Is(reason, errNoBlock), errors.Is(reason, errNodeBehind):
		return health.Bad(health.Down, "check the chain node: this validator signs once it has caught up", "this validator does not sign: %v", reason)
	case errors.Is(reason, errUnregistered):
		return v.judgeRegistration(c)
	case errors.Is(reason, errAbstain):
		return health.Bad(health.Down, "switch to a new vote key for the next committee: allegro key rotate", "this validator does not sign: %v", reason)
	}
	return health.Bad(health.Down, "fix the reported cause, but never delete the data directory: a validator that loses its votes can vote twice", "this validator does not sign: %v", reason)
}

// judgeVoting checks the results of a validator that may vote, and so covers causes that judgeSigning does not know.
func (v *Validator) judgeVoting(health.Severity) health.Finding {
	if err := v.signerErr.Load(); err != nil && *err != nil {
		return health.Bad(health.Down, "start the signer, or repair the connection to it", "this validator cannot sign: %v", *err)
	}
	if stalled := max(v.cfg.Store.Stalled(), v.signing.Stalled()); stalled > health.MaxStall {
		return health.Bad(health.Down, "check the disk and the signer", "votes have been waiting to be stored or signed for %s", stalled.Round(time.Second))
	}
	var missed []fastpay.ID
	v.replica.Read(func(b *fastpay.Board) { missed = v.missed.overdue(b) })
	if len(missed) >= minMissed {
		return health.Bad(health.Down, fmt.Sprintf("check the chain node, and run: allegro why %s", missed[0]),
			"this validator has given no vote for more than %s, although others have voted for %d payments that it has received", health.MaxStall, len(missed))
	}
	return health.Good("no valid payments are waiting for this validator's vote")
}

// ChainPause reports whether this validator has stopped following the chain because it cannot apply the operators'
// approvals (section 4.8). A [peer.Peer] uses the finding in the condition "chain".
func (v *Validator) ChainPause() (finding health.Finding, paused bool) {
	if v.election == nil {
		return health.Finding{}, false
	}
	err := v.election.failure.Load()
	if err == nil {
		return health.Finding{}, false
	}
	remedy := "check that the chain node returns logs"
	if errors.Is(*err, errNoProposal) {
		remedy = "connect this validator to one that has approved the proposal"
	}
	return health.Bad(health.Down, remedy, "this validator reads no new blocks until it has applied the operators' approvals: %v", *err), true
}

// shortages returns the duties that this validator announces as unavailable. It omits temporary problems.
func (v *Validator) shortages() (out []p2p.Lack) {
	if v.judgeSigning(health.OK).Severity == health.Down || v.judgeVoting(health.OK).Severity == health.Down {
		out = append(out, p2p.LackVotes)
	}
	if v.settler.CannotPay() {
		out = append(out, p2p.LackFees)
	}
	return out
}
