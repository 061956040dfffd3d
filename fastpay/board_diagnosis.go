package fastpay

import "slices"

// Reason explains a payment's stage: what the payment is waiting for, or what ended it.
type Reason string

const (
	// ReasonUnknown means that this peer does not have the payment.
	ReasonUnknown Reason = "unknown"
	// ReasonVotes means that no obstacle is known. The validators that have voted, plus the reachable ones that have
	// not refused, form a quorum.
	ReasonVotes Reason = "votes"
	// ReasonUnreached means that unreachable validators are needed for a quorum or, if there is a QC, to settle the
	// payment.
	ReasonUnreached Reason = "unreached"
	// ReasonRefused means that validators that refuse the payment are needed for a quorum.
	ReasonRefused Reason = "refused"
	// ReasonRival means that so many validators have voted for another payment in the same slot that this one cannot
	// reach a quorum.
	ReasonRival Reason = "rival"
	// ReasonPredecessor means that the payment's predecessor is not certified or, if the payment has a QC, not
	// executed.
	ReasonPredecessor Reason = "predecessor"
	// ReasonParent means the same for a cited payment, or that a cited payment has ended without effect.
	ReasonParent Reason = "parent"
	// ReasonOverdue means that the finalized time has reached valid_before, and this peer has not yet read whether the
	// slot is used.
	ReasonOverdue Reason = "overdue"
	// ReasonHome means that there is a QC, but the home validator, the only one that can settle the payment, is
	// unreachable.
	ReasonHome Reason = "home"
	// ReasonStale means that there is a QC, but this peer's chain node reports no new blocks.
	ReasonStale Reason = "stale"
	// ReasonSettling means that there is a QC, and the validators are submitting the payment to the chain in turn.
	ReasonSettling Reason = "settling"
	// ReasonIncluded means that a block that is not final yet has executed the payment.
	ReasonIncluded Reason = "included"
	// ReasonFinalized means that a finalized block has executed the payment.
	ReasonFinalized Reason = "finalized"
	// ReasonEnded means that the payment failed, expired or conflicted on the chain. Its [StageEvidence] has the cause.
	ReasonEnded Reason = "ended"
	// ReasonClosure means that there is a QC, but a payment that it depends on is unknown or not certified, so this
	// peer cannot submit it.
	ReasonClosure Reason = "closure"
	// ReasonUnfunded means that there is a QC, but no reachable validator can pay the chain's fees.
	ReasonUnfunded Reason = "unfunded"
	// ReasonEpoch means that the payment has the votes of a quorum, but is valid beyond the end of their committee's
	// epoch.
	ReasonEpoch Reason = "epoch"
)

// Reasons returns every reason, in the order of the constants.
func Reasons() []Reason {
	return []Reason{ReasonUnknown, ReasonVotes, ReasonUnreached, ReasonRefused, ReasonRival, ReasonPredecessor, ReasonParent,
		ReasonOverdue, ReasonHome, ReasonStale, ReasonSettling, ReasonIncluded, ReasonFinalized, ReasonEnded,
		ReasonClosure, ReasonUnfunded, ReasonEpoch}
}

// Case holds everything that one peer knows about a payment under diagnosis. [Board.Trace] builds it.
type Case struct {
	Committee   *Committee
	Stage       Stage
	Evidence    *StageEvidence // nil until the chain has an outcome for the payment
	ValidBefore uint64
	Finalized   uint64 // time of the newest finalized block; 0 before the first
	Stale       bool   // the peer's chain node has reported no block for too long
	Voted       []bool // by signer index, like the next two
	Reached     []bool
	Refusals    []*Reject // each validator's last refusal, or nil
	Rivals      []Rival   // the strongest first
	WaitsFor    []Dependency
	// Home is the signer index of the only validator that can settle the payment, or -1 if any of them can.
	Home int
	// DeadlineOf is the payment of the closure that expires first, if that is before ValidBefore.
	DeadlineOf ID
	Incomplete bool   // a part of the closure is unknown or not certified
	Outlives   bool   // it has a QC and outlives its committee's epoch
	Unfunded   []bool // validators that cannot pay the chain's fees, by signer index; nil if unknown
}

// Rival is a competing payment for the same slot.
type Rival struct {
	ID        ID
	Stage     Stage
	Voted     []bool // by signer index
	Certified bool   // by its own QC or a descendant's
}

// Dependency is a payment that another one depends on.
type Dependency struct {
	ID     ID
	Parent bool  // it is cited as a credit; otherwise it is the predecessor
	Held   bool  // this peer has the payment
	Stage  Stage // unknown unless Held
	// Certified is set if the payment has a QC or, for a predecessor, if a descendant has one.
	Certified bool
}

// Diagnosis is the result of analyzing a [Case].
type Diagnosis struct {
	Reason Reason
	// Code is the reject code with the most weight behind it. It is set for ReasonRefused.
	Code Code
	// Members are the signer indexes of the validators that the reason concerns: those that are unreachable, refuse
	// with Code or cannot pay, or the home validator.
	Members []int
	// On is the rival, predecessor or parent that the reason concerns, or zero.
	On ID
}

// Diagnose explains a payment's stage. It reports first the causes that no validator can change, then missing
// validators, then payments that this one is waiting for.
func Diagnose(c *Case) Diagnosis {
	switch c.Stage {
	case StageFinalized:
		return Diagnosis{Reason: ReasonFinalized}
	case StageExpired, StageFailed, StageConflicted:
		d := Diagnosis{Reason: ReasonEnded}
		if c.Evidence != nil {
			d.On = c.Evidence.Parent
		}
		return d
	case StageRejected:
		if c.Outlives {
			return Diagnosis{Reason: ReasonEpoch}
		}
		return c.refused()
	case StageIncluded:
		if c.Stale {
			return Diagnosis{Reason: ReasonStale}
		}
		return Diagnosis{Reason: ReasonIncluded}
	case StageCertified, StageQueuedOnchain:
		return c.settling()
	}
	return c.voting()
}

// voting diagnoses a payment without a QC.
func (c *Case) voting() Diagnosis {
	if c.overdue() {
		return Diagnosis{Reason: ReasonOverdue}
	}
	if r, found := c.rival(); found {
		return Diagnosis{Reason: ReasonRival, On: r.ID}
	}
	if c.weight(func(i int) bool { return c.Voted[i] || c.Reached[i] }) < c.Committee.Quorum() {
		return Diagnosis{Reason: ReasonUnreached, Members: c.unreached(func(i int) bool { return !c.Voted[i] })}
	}
	for _, d := range c.WaitsFor {
		if !d.Certified && d.Stage.Rank() < StageCertified.Rank() {
			return d.reason()
		}
	}
	if c.weight(func(i int) bool { return c.Voted[i] || c.Reached[i] && c.Refusals[i] == nil }) < c.Committee.Quorum() {
		return c.refused()
	}
	return Diagnosis{Reason: ReasonVotes}
}

// settling diagnoses a certified payment that no block has executed.
func (c *Case) settling() Diagnosis {
	switch {
	case c.Stale:
		return Diagnosis{Reason: ReasonStale}
	case c.overdue():
		return Diagnosis{Reason: ReasonOverdue}
	}
	for _, d := range c.WaitsFor {
		if d.Stage.Rank() < StageIncluded.Rank() && (!d.Stage.Terminal() || !d.Parent) {
			return d.reason()
		}
	}
	if c.Incomplete {
		return Diagnosis{Reason: ReasonClosure}
	}
	if c.Home >= 0 && !c.Reached[c.Home] {
		return Diagnosis{Reason: ReasonHome, Members: []int{c.Home}}
	}
	if !slices.Contains(c.Reached, true) {
		return Diagnosis{Reason: ReasonUnreached, Members: c.unreached(func(int) bool { return true })}
	}
	var unfunded []int
	for i, reached := range c.Reached {
		switch {
		case !reached || c.Home >= 0 && i != c.Home:
		case c.Unfunded == nil || !c.Unfunded[i]:
			return Diagnosis{Reason: ReasonSettling}
		default:
			unfunded = append(unfunded, i)
		}
	}
	return Diagnosis{Reason: ReasonUnfunded, Members: unfunded}
}

func (c *Case) overdue() bool { return c.Finalized >= c.ValidBefore }

// reason diagnoses a payment that is waiting for d.
func (d *Dependency) reason() Diagnosis {
	if d.Parent {
		return Diagnosis{Reason: ReasonParent, On: d.ID}
	}
	return Diagnosis{Reason: ReasonPredecessor, On: d.ID}
}

// rival returns the strongest rival if the rivals together leave no quorum: a validator that voted for one cannot vote
// for this payment. A certified rival never leaves a quorum.
func (c *Case) rival() (Rival, bool) {
	for _, r := range c.Rivals {
		if r.Certified {
			return r, true
		}
	}
	free := c.weight(func(i int) bool {
		return c.Voted[i] || !slices.ContainsFunc(c.Rivals, func(r Rival) bool { return r.Voted[i] })
	})
	if free < c.Committee.Quorum() {
		return c.Rivals[0], true
	}
	return Rival{}, false
}

// refused diagnoses a payment that validators refuse. It picks the code with the most weight, and breaks ties in the
// order of [Codes].
func (c *Case) refused() Diagnosis {
	weights := make(map[Code]uint64)
	for i, r := range c.Refusals {
		if r != nil && !c.Voted[i] {
			weights[r.Code] += c.Committee.Weight(i)
		}
	}
	d := Diagnosis{Reason: ReasonRefused}
	for _, code := range Codes() {
		if weights[code] > weights[d.Code] {
			d.Code = code
		}
	}
	for i, r := range c.Refusals {
		if r != nil && !c.Voted[i] && r.Code == d.Code {
			d.Members = append(d.Members, i)
		}
	}
	return d
}

// unreached returns the unreachable validators for which counts is true.
func (c *Case) unreached(counts func(signer int) bool) []int {
	var out []int
	for i, reached := range c.Reached {
		if !reached && counts(i) {
			out = append(out, i)
		}
	}
	return out
}

// weight returns the total weight of the validators for which holds is true.
func (c *Case) weight(holds func(signer int) bool) (sum uint64) {
	for i := range c.Committee.Len() {
		if holds(i) {
			sum += c.Committee.Weight(i)
		}
	}
	return sum
}
