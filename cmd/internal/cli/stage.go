package cli

import (
	"fmt"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
)

// ParseStage parses the value of --wait.
func ParseStage(text string) (fastpay.Stage, error) {
	stage := fastpay.Stage(strings.ToUpper(text))
	if stage.Rank() == 0 || stage == fastpay.StageQueuedOnchain {
		return "", Usagef("--wait %q: use accepted, certified, included or finalized", text)
	}
	return stage, nil
}

// StageError returns the error for a payment that has not reached the target stage, or nil if it has. homeArg is the
// result of [HomeArg].
func StageError(doc *document.Payment, target fastpay.Stage, timeout time.Duration, homeArg string) error {
	stage := StageOf(doc)
	switch {
	case stage.Rank() >= target.Rank():
		return nil
	case stage == fastpay.StageExpired:
		return Fail(ExitDeadline, "payment %s is EXPIRED: %s", doc.TxID, doc.Why)
	case stage == fastpay.StageConflicted:
		return Fail(ExitConflict, "payment %s is CONFLICTED: %s", doc.TxID, doc.Why)
	case stage.Terminal():
		return Fail(ExitRejected, "payment %s is %s: %s%s", doc.TxID, stage, doc.Why, missingVotes(doc))
	}
	progress := fmt.Sprintf("%d of %d votes, %d needed", doc.Weight, doc.Total, doc.Threshold)
	if stage.Rank() >= fastpay.StageCertified.Rank() {
		progress = "it is " + string(stage)
	}
	return WithHint(Fail(ExitDeadline, "payment %s is not %s after %s: %s%s", doc.TxID, target, timeout, progress, missingVotes(doc)),
		fmt.Sprintf("do not pay again: the payment continues while this home's peer is running; see allegro why %s%s", doc.TxID, homeArg))
}

// missingVotes lists the validators that have not voted, with their reasons.
func missingVotes(doc *document.Payment) string {
	var parts []string
	for _, w := range doc.Waiting {
		text := w.Validator
		if w.Problem != nil {
			text += ": " + *w.Problem
		}
		parts = append(parts, text)
	}
	if len(parts) == 0 {
		return ""
	}
	return "; " + strings.Join(parts, "; ")
}

// StageOf returns a payment's stage.
func StageOf(doc *document.Payment) fastpay.Stage {
	if doc.Stage == nil {
		return fastpay.StageUnknown
	}
	return fastpay.Stage(*doc.Stage)
}
