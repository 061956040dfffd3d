package cli

import (
	"fmt"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
)

// ParseStage reads a stage that one can wait for.
func ParseStage(text string) (fastpay.Stage, error) {
	stage := fastpay.Stage(strings.ToUpper(text))
	if stage.Rank() == 0 || stage == fastpay.StageQueuedOnchain {
		return "", Usagef("--wait %q: use accepted, certified, included or finalized", text)
	}
	return stage, nil
}

// StageError is how a command ends that waited for a stage of a payment.
func StageError(doc *document.Payment, want fastpay.Stage, timeout time.Duration, inHome string) error {
	at := StageOf(doc)
	switch {
	case at.Rank() >= want.Rank():
		return nil
	case at == fastpay.StageExpired:
		return Fail(ExitDeadline, "payment %s is EXPIRED: %s", doc.TxID, doc.Why)
	case at == fastpay.StageConflicted:
		return Fail(ExitConflict, "payment %s is CONFLICTED: %s", doc.TxID, doc.Why)
	case at.Terminal():
		return Fail(ExitRejected, "payment %s is %s: %s%s", doc.TxID, at, doc.Why, waitingText(doc))
	}
	have := fmt.Sprintf("%d of %d votes, %d needed", doc.Weight, doc.Total, doc.Threshold)
	if at.Rank() >= fastpay.StageCertified.Rank() {
		have = "it is " + string(at)
	}
	return WithHint(Fail(ExitDeadline, "payment %s is not %s after %s: %s%s", doc.TxID, want, timeout, have, waitingText(doc)),
		fmt.Sprintf("do not pay again: the payment continues while this home's peer is running; see allegro why %s%s", doc.TxID, inHome))
}

// waitingText says who has not voted, and why.
func waitingText(doc *document.Payment) string {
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

// StageOf is a payment's stage.
func StageOf(doc *document.Payment) fastpay.Stage {
	if doc.Stage == nil {
		return fastpay.StageUnknown
	}
	return fastpay.Stage(*doc.Stage)
}
