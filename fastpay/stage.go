package fastpay

import (
	"cmp"
	"fmt"
	"strings"
)

// Stage is a payment's progress (section 6). It is always derived from evidence and never stored. Peers with the same
// evidence and block derive the same stage, except for QUEUED_ONCHAIN, which is local.
type Stage string

const (
	// StageUnknown means that the payment is unknown or has no votes.
	StageUnknown Stage = ""
	// StageAccepted means that the payment has at least one valid vote.
	StageAccepted Stage = "ACCEPTED"
	// StageCertified means that the payment has a QC. It is conditional until the chain executes it.
	StageCertified Stage = "CERTIFIED"
	// StageQueuedOnchain means that the payment is certified and this peer has submitted it to its chain node.
	StageQueuedOnchain Stage = "QUEUED_ONCHAIN"
	// StageIncluded means that a block that is not final yet has executed the payment. A reorg can undo that.
	StageIncluded Stage = "INCLUDED"
	// StageFinalized means that a finalized block has executed the payment.
	StageFinalized Stage = "FINALIZED"
	// StageRejected means that permanent refusals leave no quorum, or that the payment's QC outlives its committee's
	// epoch.
	StageRejected Stage = "REJECTED"
	// StageExpired means that the slot was still unused when a finalized block reached valid_before, or was first used
	// after that time. In a vault a certified payment also expires when its pending predecessor does.
	StageExpired Stage = "EXPIRED"
	// StageFailed means that the payment executed without effect and used up its slot, and that no known foreign
	// transaction caused this.
	StageFailed Stage = "FAILED"
	// StageConflicted means that a foreign transaction took the slot or the money.
	StageConflicted Stage = "CONFLICTED"
)

// stages holds the properties of each stage: first the stages of a successful payment in order, then the failures.
var stages = []stageRow{
	{StageUnknown, 0, false, false, "none", "it does not have a quorum of votes yet"},
	{StageAccepted, 1, false, false, "none", "it does not have a quorum of votes yet"},
	{StageCertified, 2, false, false, conditional, conditionalRisk},
	{StageQueuedOnchain, 3, false, false, conditional, conditionalRisk},
	{StageIncluded, 4, false, true, conditional, conditionalRisk},
	{StageFinalized, 5, true, true, "final", "a finalized block has executed it"},
	{StageRejected, 0, true, false, "none", "too many validators rejected it permanently, so it cannot reach a quorum"},
	{StageExpired, 0, true, false, "none", "it expired before a block executed it"},
	{StageConflicted, 0, true, false, "none", "another transaction used its slot, or its money went elsewhere"},
	{StageFailed, 0, true, true, "none", "the chain executed it without effect"},
}

const conditional = "conditional"

const conditionalRisk = "until it is in a finalized block, it can be voided by another transaction of the payer, by a receive policy, " +
	"or by the issuer freezing its payer or the payer of a payment that it depends on"

type stageRow struct {
	stage     Stage
	rank      int  // position among the stages of a successful payment; 0 for others
	terminal  bool // only a reorg can change it
	executed  bool // the payment's own chain transaction was executed
	guarantee string
	why       string // explains the guarantee to people
}

// row returns the stage's properties, or those of StageUnknown if s is not a stage.
func (s Stage) row() *stageRow {
	for i := range stages {
		if stages[i].stage == s {
			return &stages[i]
		}
	}
	return &stages[0]
}

// Stages returns all stages except StageUnknown: first those of a successful payment in order, then the failures.
func Stages() []Stage {
	out := make([]Stage, 0, len(stages))
	for _, row := range stages[1:] {
		out = append(out, row.stage)
	}
	return out
}

// ParseStage parses the name of a stage, ignoring case.
func ParseStage(text string) (Stage, error) {
	var names []string
	for _, s := range Stages() {
		if strings.EqualFold(text, string(s)) {
			return s, nil
		}
		names = append(names, strings.ToLower(string(s)))
	}
	return StageUnknown, fmt.Errorf("%q is not a stage: use one of %s", text, strings.Join(names, ", "))
}

// Terminal reports whether the stage can change only through a reorg of blocks that are not final.
func (s Stage) Terminal() bool { return s.row().terminal }

// Rank orders the stages of a successful payment, rising to FINALIZED. It returns 0 for StageUnknown and the failures.
func (s Stage) Rank() int { return s.row().rank }

// AwaitsQuorum reports whether the payment's progress still depends on votes. The lack of a QC does not imply that,
// because a peer can see a payment in a block before it receives the votes.
func (s Stage) AwaitsQuorum() bool { return s.Rank() < StageCertified.Rank() && !s.Terminal() }

// BadEnd reports whether the stage is terminal and not FINALIZED.
func (s Stage) BadEnd() bool {
	row := s.row()
	return row.terminal && row.rank == 0
}

// Executed reports whether a chain transaction has executed the payment, with or without effect.
func (s Stage) Executed() bool { return s.row().executed }

// Guarantee returns the guarantee that the stage gives the payee ("none", "conditional" or "final") and an explanation
// for people. For a failed payment, [StageEvidence] has more details.
func (s Stage) Guarantee() (word, why string) {
	row := s.row()
	return row.guarantee, row.why
}

// securedRisk explains the guarantee of a certified payment in a vault.
const securedRisk = "the payer cannot take it back: it is lost only if no block executes it before its deadline, or if the issuer " +
	"freezes its payer or the payer of a payment that it depends on"

// GuaranteeOf is like [Stage.Guarantee] for a payment of this committee. In a vault it returns "secured" instead of
// "conditional".
func (c *Committee) GuaranteeOf(s Stage) (word, why string) {
	if word, why = s.Guarantee(); word == conditional {
		return cmp.Or(c.traits.guarantee, word), cmp.Or(c.traits.risk, why)
	}
	return word, why
}
