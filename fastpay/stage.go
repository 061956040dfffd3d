package fastpay

import (
	"fmt"
	"strings"
)

// Stage is how far a payment has come, derived from evidence and never stored
// as a claim (section 6). Peers with the same evidence and block derive the same
// stage, QUEUED_ONCHAIN aside, which is local.
type Stage string

const (
	// StageUnknown: no evidence about the payment, or no vote seen.
	StageUnknown Stage = ""
	// StageAccepted: at least one valid vote is held.
	StageAccepted Stage = "ACCEPTED"
	// StageCertified: a QC is held. It is conditional until the chain has it.
	StageCertified Stage = "CERTIFIED"
	// StageQueuedOnchain: certified, and this peer has handed it to its node.
	StageQueuedOnchain Stage = "QUEUED_ONCHAIN"
	// StageIncluded: executed in a block that is not final yet. It may regress.
	StageIncluded Stage = "INCLUDED"
	// StageFinalized: executed in a finalized block.
	StageFinalized Stage = "FINALIZED"
	// StageRejected: members refused it for good, so that no quorum is left, or its QC outlives the
	// epoch of its committee.
	StageRejected Stage = "REJECTED"
	// StageExpired: a finalized block's time reached valid_before with the slot unused,
	// or a block after that time was the first to use it. In a vault a certified payment also
	// expires with its pending predecessor.
	StageExpired Stage = "EXPIRED"
	// StageFailed: executed without effect, through no foreign transaction that is
	// known; the slot is burnt.
	StageFailed Stage = "FAILED"
	// StageConflicted: something foreign took the slot or the money.
	StageConflicted Stage = "CONFLICTED"
)

// stages is the one table of what follows from a stage alone: in the order of a payment's life, and
// then its bad ends.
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
	rank      int  // on the way of a payment that goes well; 0 off it
	terminal  bool // changed only by a reorganisation
	executed  bool // by a chain transaction of its own
	guarantee string
	why       string // for people
}

// row is the stage's row in the table; a word that is no stage has that of StageUnknown.
func (s Stage) row() *stageRow {
	for i := range stages {
		if stages[i].stage == s {
			return &stages[i]
		}
	}
	return &stages[0]
}

// Stages returns all that evidence can come to, in the order of a payment's life, and then
// its bad ends.
func Stages() []Stage {
	out := make([]Stage, 0, len(stages))
	for _, row := range stages[1:] {
		out = append(out, row.stage)
	}
	return out
}

// ParseStage reads a stage that a person wrote, in either case.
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

// Terminal reports whether the stage can change only by a reorganisation of
// blocks that are not final.
func (s Stage) Terminal() bool { return s.row().terminal }

// Rank orders the stages of a payment that goes well: 0 for an unknown one and for
// every stage off that way, then rising to FINALIZED.
func (s Stage) Rank() int { return s.row().rank }

// BadEnd reports whether a payment has ended, and not with FINALIZED.
func (s Stage) BadEnd() bool {
	row := s.row()
	return row.terminal && row.rank == 0
}

// Executed reports whether a chain transaction has executed the payment, with effect or without.
func (s Stage) Executed() bool { return s.row().executed }

// Guarantee returns what the stage is worth to the payee, "none", "conditional" or "final", and why,
// for people. Of a bad end [StageEvidence] tells more.
func (s Stage) Guarantee() (word, why string) {
	row := s.row()
	return row.guarantee, row.why
}

// untilBlock says what a certificate is worth where the money is in a vault.
const securedRisk = "the payer cannot take it back: it is lost only if no block executes it before its deadline, or if the issuer " +
	"freezes its payer or the payer of a payment that it depends on"

// GuaranteeOf is [Stage.Guarantee] for a payment of a committee. Where its money is in a vault, "secured" stands for
// "conditional".
func (c *Committee) GuaranteeOf(s Stage) (word, why string) {
	if word, why = s.Guarantee(); word == conditional {
		return c.traits.guarantee, c.traits.risk
	}
	return word, why
}
