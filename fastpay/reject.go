package fastpay

import (
	"errors"
	"fmt"
)

// Code identifies why a payment or message was refused (section 4.6). A Code is an error: wrap it with %w to add
// details, and test for it with [errors.Is].
type Code string

// Error returns the code.
func (c Code) Error() string { return string(c) }

// The reject codes. Each one calls for a different reaction from the submitter.
const (
	// InvalidFormat means that the message can never be valid.
	InvalidFormat Code = "INVALID_FORMAT"
	// WrongChain means that the message was signed for another chain.
	WrongChain Code = "WRONG_CHAIN"
	// WrongCommittee means that the message's committee is unknown or not active.
	WrongCommittee Code = "WRONG_COMMITTEE"
	// Expired means that valid_before has passed or leaves too little time to settle.
	Expired Code = "EXPIRED"
	// NotPaymentTx means that the payment is well formed, but this network does not accept it.
	NotPaymentTx Code = "NOT_PAYMENT_TX"
	// ReceivePolicy means that the payee's receive policy refuses the money.
	ReceivePolicy Code = "RECEIVE_POLICY"
	// NonceSeqTooLow means that the slot is already used on the chain.
	NonceSeqTooLow Code = "NONCE_SEQ_TOO_LOW"
	// NonceSeqTooHigh means that a predecessor is unknown, or that too many payments of the lane lack a QC.
	NonceSeqTooHigh Code = "NONCE_SEQ_TOO_HIGH"
	// Equivocation means that the slot or the branch is promised to another payment.
	Equivocation Code = "EQUIVOCATION"
	// InsufficientFunds means that the balance and credits, less pending debits, do not cover the payment.
	InsufficientFunds Code = "INSUFFICIENT_FUNDS"
	// MissingParentQC means that the QC of a cited payment is unknown.
	MissingParentQC Code = "MISSING_PARENT_QC"
	// InvalidParentQC means that a cited payment can never fund this one.
	InvalidParentQC Code = "INVALID_PARENT_QC"
	// TemporaryUnavailable means that the payment may be accepted later.
	TemporaryUnavailable Code = "TEMPORARY_UNAVAILABLE"
	// FeeTooLow means that the fee is below the one that the committee requires of this payment.
	FeeTooLow Code = "FEE_TOO_LOW"
	// SponsorUnfunded means that the validator's sponsor cannot pay for settling the payment.
	SponsorUnfunded Code = "SPONSOR_UNFUNDED"
	// BudgetExhausted means that the validator has used up its hourly budget for gas.
	BudgetExhausted Code = "BUDGET_EXHAUSTED"
	// PayerLimit means that the payer has used up the payments that a validator sponsors in an hour.
	PayerLimit Code = "PAYER_LIMIT"
	// SettlementBacklog means that the chain would not settle the payment well before its deadline.
	SettlementBacklog Code = "SETTLEMENT_BACKLOG"
)

// Errors from storing evidence. Neither says anything about the payment's validity.
var (
	// ErrKnown means that this peer already has the evidence.
	ErrKnown = errors.New("already known")
	// ErrBusy means that a bounded queue is full. The same bytes may be sent again later.
	ErrBusy = fmt.Errorf("%w: a queue is full: send again later", TemporaryUnavailable)
)

// Verdict is the action that gossip takes on a message (section 3).
type Verdict uint8

const (
	// VerdictAccept forwards the message.
	VerdictAccept Verdict = iota
	// VerdictIgnore drops the message without a penalty, because an honest relay may have sent it.
	VerdictIgnore
	// VerdictReject drops a message that can never be valid, and lowers the sender's score.
	VerdictReject
)

// String returns "accept", "ignore" or "reject".
func (v Verdict) String() string {
	switch v {
	case VerdictAccept:
		return "accept"
	case VerdictIgnore:
		return "ignore"
	default:
		return "reject"
	}
}

// Class describes how gossip, the HTTP APIs and the commands treat an error.
type Class struct {
	Code      Code    // returned to the submitter; empty for success and ErrKnown
	Verdict   Verdict // for gossip
	Retryable bool    // the same bytes may succeed later
	HTTP      int     // response status
	Exit      int     // exit code of a command
}

// Exit codes of the classes. The commands define further ones.
const (
	exitOK       = 0
	exitOther    = 1
	exitDeadline = 4
	exitRejected = 5
	exitConflict = 7
)

// classes maps each sentinel error to its class. A fault that an honest relay cannot detect never gets VerdictReject.
var classes = map[error]Class{
	InvalidFormat:        {InvalidFormat, VerdictReject, false, 400, exitRejected},
	WrongChain:           {WrongChain, VerdictReject, false, 400, exitRejected},
	WrongCommittee:       {WrongCommittee, VerdictIgnore, false, 409, exitRejected},
	Expired:              {Expired, VerdictIgnore, false, 410, exitDeadline},
	NotPaymentTx:         {NotPaymentTx, VerdictIgnore, false, 422, exitRejected},
	ReceivePolicy:        {ReceivePolicy, VerdictIgnore, true, 422, exitRejected},
	NonceSeqTooLow:       {NonceSeqTooLow, VerdictIgnore, false, 409, exitRejected},
	NonceSeqTooHigh:      {NonceSeqTooHigh, VerdictIgnore, true, 409, exitRejected},
	Equivocation:         {Equivocation, VerdictIgnore, false, 409, exitConflict},
	InsufficientFunds:    {InsufficientFunds, VerdictIgnore, true, 402, exitRejected},
	MissingParentQC:      {MissingParentQC, VerdictIgnore, true, 409, exitRejected},
	InvalidParentQC:      {InvalidParentQC, VerdictReject, false, 422, exitRejected},
	TemporaryUnavailable: {TemporaryUnavailable, VerdictIgnore, true, 503, exitRejected},
	FeeTooLow:            {FeeTooLow, VerdictIgnore, true, 402, exitRejected},
	SponsorUnfunded:      {SponsorUnfunded, VerdictIgnore, true, 503, exitRejected},
	BudgetExhausted:      {BudgetExhausted, VerdictIgnore, true, 503, exitRejected},
	PayerLimit:           {PayerLimit, VerdictIgnore, true, 429, exitRejected},
	SettlementBacklog:    {SettlementBacklog, VerdictIgnore, true, 503, exitRejected},
	ErrKnown:             {"", VerdictIgnore, false, 200, exitOK},
}

// Codes returns every reject code, in the order of section 4.6.
func Codes() []Code {
	return []Code{InvalidFormat, WrongChain, WrongCommittee, Expired, NotPaymentTx, ReceivePolicy, NonceSeqTooLow, NonceSeqTooHigh,
		Equivocation, InsufficientFunds, MissingParentQC, InvalidParentQC, TemporaryUnavailable,
		FeeTooLow, SponsorUnfunded, BudgetExhausted, PayerLimit, SettlementBacklog}
}

// Classify returns the class of err. nil is accepted. An error that wraps no sentinel of this package counts as a fault
// of this peer: it is ignored, retryable, and reported to the submitter as TEMPORARY_UNAVAILABLE.
func Classify(err error) Class {
	if err == nil {
		return Class{Verdict: VerdictAccept, HTTP: 200, Exit: exitOK}
	}
	var code Code
	if errors.As(err, &code) {
		if c, ok := classes[code]; ok {
			c.Retryable = (c.Retryable || errors.As(err, new(temporary))) && !errors.As(err, new(permanent))
			return c
		}
	}
	if errors.Is(err, ErrKnown) {
		return classes[ErrKnown]
	}
	return Class{TemporaryUnavailable, VerdictIgnore, true, 503, exitOther}
}

// Reject is a refusal as it is sent to the submitter: a code for programs and a text for people. It is not signed, so
// it is not evidence.
type Reject struct {
	Code      Code
	Text      string
	Retryable bool
}

// RejectOf converts err to a refusal.
func RejectOf(err error) *Reject {
	c := Classify(err)
	return &Reject{Code: c.Code, Text: err.Error(), Retryable: c.Retryable}
}

// Error returns the text.
func (r *Reject) Error() string { return r.Text }

// Unwrap returns the code, so that errors.Is(r, code) holds.
func (r *Reject) Unwrap() error { return r.Code }

// Lasting marks a refusal as permanent, although its code is normally retryable.
func Lasting(err error) error { return permanent{err} }

type permanent struct{ error }

// Unwrap returns the refusal.
func (l permanent) Unwrap() error { return l.error }

// temporary marks a refusal as retryable, although its code is normally permanent.
type temporary struct{ error }

// Unwrap returns the refusal.
func (p temporary) Unwrap() error { return p.error }

// refuse returns an error that wraps code and whose text starts with it.
func refuse(code Code, format string, args ...any) error {
	return fmt.Errorf("%w: %s", code, fmt.Sprintf(format, args...))
}

func invalid(format string, args ...any) error { return refuse(InvalidFormat, format, args...) }
