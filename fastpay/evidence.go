package fastpay

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// EvidenceKind identifies the party that equivocated.
type EvidenceKind uint64

const (
	// PayerEvidence proves that a payer signed two payments for one slot.
	PayerEvidence EvidenceKind = 0
	// ValidatorEvidence proves that a validator voted for two payments of one slot and generation.
	ValidatorEvidence EvidenceKind = 1
)

// Evidence is a verified proof of equivocation (section 1). It never accuses an honest peer: a valid restart releases
// the slot, and votes in different generations do not conflict. Immutable; safe for concurrent use.
type Evidence struct {
	kind   EvidenceKind
	a, b   *Tx
	signer int // set for ValidatorEvidence
	raw    []byte
}

// evidenceBody is the RLP form of Evidence. For a payer each side is a
// FastPayTx; for a validator each is [FastPayTx, CertBatch].
type evidenceBody struct {
	Kind EvidenceKind
	A, B rlp.RawValue
}

// voteBody is one side of ValidatorEvidence.
type voteBody struct {
	Tx    rlp.RawValue
	Batch rlp.RawValue
}

// NewPayerEvidence returns the proof that two payments equivocate, or an
// InvalidFormat error if they do not.
func NewPayerEvidence(a, b *Tx) (*Evidence, error) {
	if a.env.Restart > b.env.Restart || a.env.Restart == b.env.Restart && a.id.Cmp(b.id) > 0 {
		a, b = b, a
	}
	body := evidenceBody{PayerEvidence, a.Encode(), b.Encode()}
	return verifyPayerEvidence(a, b, encode(&body))
}

// NewValidatorEvidence returns the proof that a validator voted for both payments, or an InvalidFormat error if the
// votes do not conflict.
func NewValidatorEvidence(a *Tx, voteA *Batch, b *Tx, voteB *Batch) (*Evidence, error) {
	if a.id.Cmp(b.id) > 0 {
		a, voteA, b, voteB = b, voteB, a, voteA
	}
	body := evidenceBody{ValidatorEvidence, encode(&voteBody{a.Encode(), voteA.Encode()}), encode(&voteBody{b.Encode(), voteB.Encode()})}
	return verifyValidatorEvidence(a, voteA, b, voteB, encode(&body))
}

// ParseEvidence decodes and verifies evidence.
func (r *Rules) ParseEvidence(raw []byte) (*Evidence, error) {
	if len(raw) > MaxMessageSize {
		return nil, invalid("evidence has %d bytes: must be at most %d", len(raw), MaxMessageSize)
	}
	var body evidenceBody
	if err := decode("evidence", raw, &body); err != nil {
		return nil, err
	}
	raw = append([]byte(nil), raw...)
	switch body.Kind {
	case PayerEvidence:
		a, err := r.ParseTx(body.A)
		if err != nil {
			return nil, err
		}
		b, err := r.ParseTx(body.B)
		if err != nil {
			return nil, err
		}
		return verifyPayerEvidence(a, b, raw)
	case ValidatorEvidence:
		a, voteA, err := r.parseVote(body.A)
		if err != nil {
			return nil, err
		}
		b, voteB, err := r.parseVote(body.B)
		if err != nil {
			return nil, err
		}
		return verifyValidatorEvidence(a, voteA, b, voteB, raw)
	default:
		return nil, invalid("evidence kind %d is unknown", body.Kind)
	}
}

func (r *Rules) parseVote(raw []byte) (*Tx, *Batch, error) {
	var body voteBody
	if err := decode("evidence: vote", raw, &body); err != nil {
		return nil, nil, err
	}
	tx, err := r.ParseTx(body.Tx)
	if err != nil {
		return nil, nil, err
	}
	batch, err := r.ParseBatch(body.Batch)
	return tx, batch, err
}

// verifyPayerEvidence checks that a and b conflict, with no valid restart between them.
func verifyPayerEvidence(a, b *Tx, raw []byte) (*Evidence, error) {
	if err := sameSlot(a, b); err != nil {
		return nil, err
	}
	if a.env.Restart > b.env.Restart || b.env.Restart >= a.env.ValidBefore {
		return nil, invalid("evidence: a valid restart separates the two payments")
	}
	return &Evidence{kind: PayerEvidence, a: a, b: b, raw: raw}, nil
}

func verifyValidatorEvidence(a *Tx, voteA *Batch, b *Tx, voteB *Batch, raw []byte) (*Evidence, error) {
	if err := sameSlot(a, b); err != nil {
		return nil, err
	}
	_, namesA := voteA.indexOf(a.id)
	_, namesB := voteB.indexOf(b.id)
	switch {
	case a.env.Restart != b.env.Restart:
		return nil, invalid("evidence: votes in different generations do not conflict")
	case voteA.signer != voteB.signer:
		return nil, invalid("evidence: the votes are from different validators")
	case voteA.CommitteeID() != a.CommitteeID() || voteB.CommitteeID() != a.CommitteeID():
		return nil, invalid("evidence: the votes and payments belong to different committees")
	case !namesA || !namesB:
		return nil, invalid("evidence: a batch does not contain its payment")
	}
	return &Evidence{kind: ValidatorEvidence, a: a, b: b, raw: raw, signer: voteA.signer}, nil
}

func sameSlot(a, b *Tx) error {
	if a.id == b.id || a.lane != b.lane || a.env.Seq != b.env.Seq || a.env.CommitteeID != b.env.CommitteeID {
		return invalid("evidence: requires two different payments with the same slot and committee")
	}
	return nil
}

// Kind returns the kind of party that equivocated.
func (e *Evidence) Kind() EvidenceKind { return e.kind }

// Payments returns the two conflicting payments.
func (e *Evidence) Payments() (a, b *Tx) { return e.a, e.b }

// CommitteeID returns the id of both payments' committee.
func (e *Evidence) CommitteeID() common.Hash { return e.a.CommitteeID() }

// Signer returns the signer index of the accused validator. It reports false for PayerEvidence.
func (e *Evidence) Signer() (int, bool) { return e.signer, e.kind == ValidatorEvidence }

// Key identifies the offence, independent of the bytes that prove it. One proof per offender and slot is enough.
func (e *Evidence) Key() common.Hash {
	return H(tagOffence, encode([]any{uint64(e.kind), uint64(e.signer), e.a.lane, e.a.env.Seq, e.a.env.CommitteeID}))
}

// Encode returns the canonical bytes. Do not modify.
func (e *Evidence) Encode() []byte { return e.raw }
