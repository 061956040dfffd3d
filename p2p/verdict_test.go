package p2p

import (
	"errors"
	"fmt"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
)

// verdicts has a row for each result of verifying or storing a message.
var verdicts = []struct {
	err  error
	want pubsub.ValidationResult
}{
	{nil, pubsub.ValidationAccept},
	{fastpay.ErrKnown, pubsub.ValidationIgnore},
	{fastpay.ErrBusy, pubsub.ValidationIgnore},
	{fastpay.InvalidFormat, pubsub.ValidationReject},
	{fastpay.WrongChain, pubsub.ValidationReject},
	{fastpay.WrongCommittee, pubsub.ValidationIgnore},
	{fastpay.Expired, pubsub.ValidationIgnore},
	{fastpay.NotPaymentTx, pubsub.ValidationIgnore},
	{fastpay.ReceivePolicy, pubsub.ValidationIgnore},
	{fastpay.NonceSeqTooLow, pubsub.ValidationIgnore},
	{fastpay.NonceSeqTooHigh, pubsub.ValidationIgnore},
	{fastpay.Equivocation, pubsub.ValidationIgnore},
	{fastpay.InsufficientFunds, pubsub.ValidationIgnore},
	{fastpay.MissingParentQC, pubsub.ValidationIgnore},
	{fastpay.InvalidParentQC, pubsub.ValidationReject},
	{fastpay.TemporaryUnavailable, pubsub.ValidationIgnore},
	{fastpay.FeeTooLow, pubsub.ValidationIgnore},
	{fastpay.SponsorUnfunded, pubsub.ValidationIgnore},
	{fastpay.BudgetExhausted, pubsub.ValidationIgnore},
	{fastpay.PayerLimit, pubsub.ValidationIgnore},
	{fastpay.SettlementBacklog, pubsub.ValidationIgnore},
	{errors.New("some fault of this peer"), pubsub.ValidationIgnore},
}

func TestVerdicts(t *testing.T) {
	rows := make(map[error]bool)
	for _, v := range verdicts {
		rows[v.err] = true
		if got := gossip.Verdict(v.err); got != v.want {
			t.Errorf("%v: verdict %d, want %d", v.err, got, v.want)
		}
		if v.err == nil {
			continue
		}
		if got := gossip.Verdict(fmt.Errorf("in a message: %w", v.err)); got != v.want {
			t.Errorf("%v, wrapped: verdict %d, want %d", v.err, got, v.want)
		}
	}
	for _, code := range fastpay.Codes() {
		if !rows[code] {
			t.Errorf("%s has no row", code)
		}
	}
}

func TestWorst(t *testing.T) {
	known, stale, junk := fastpay.ErrKnown, error(fastpay.Expired), error(fastpay.InvalidFormat)
	for _, c := range []struct {
		name string
		errs []error
		want error
	}{
		{"all new", []error{nil, nil}, nil},
		{"one new", []error{known, nil, stale}, nil},
		{"none new", []error{known, stale}, known},
		{"one invalid among new", []error{nil, junk}, junk},
		{"one invalid among known", []error{known, junk, known}, junk},
	} {
		if got := gossip.Worst(c.errs); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}
