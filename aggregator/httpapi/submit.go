package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/relay"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
)

const (
	// resubmitInterval is how often a waiting submit is resent to the validators that have not voted. A temporary
	// refusal usually ends with the next block or QC.
	resubmitInterval = time.Second
	// maxRequestID bounds client_request_id, in bytes.
	maxRequestID = 128
)

// SubmitRequest is a signed payment.
type SubmitRequest struct {
	SignedTx string `json:"signed_tx"` // Tempo transaction of type 0x76 with its sender's signature, 0x-hex
	Envelope string `json:"envelope"`  // the payment's envelope; if empty, the aggregator reconstructs it
	// Expiry, in chain seconds, and ParentQCHash, a tx id, are optional. If set, they must match the envelope.
	Expiry          *uint64 `json:"expiry"`
	ParentQCHash    string  `json:"parent_qc_hash"`
	ClientRequestID string  `json:"client_request_id"` // only echoed; resending the same bytes is idempotent anyway
}

// Submitted is the response to a submit: the payment's stage and votes.
type Submitted struct {
	TxHash          string   `json:"tx_hash"` // tx id
	Stage           string   `json:"stage"`   // STAGE_UNSPECIFIED before the first vote
	CertCount       int      `json:"cert_count"`
	QCFormed        bool     `json:"qc_formed"`
	TxID            string   `json:"tx_id"`
	TempoTxHash     *string  `json:"tempo_tx_hash"` // hash of the chain transaction; null until a block includes it
	Weight          uint64   `json:"weight"`        // total weight of the votes
	Threshold       uint64   `json:"threshold"`     // weight that a QC requires
	Rejects         []Reject `json:"rejects"`
	ClientRequestID *string  `json:"client_request_id"`
}

// Reject is a validator's refusal.
type Reject struct {
	Validator string `json:"validator"`
	Code      string `json:"code"`
	Message   string `json:"message"`
}

// stageUnspecified is the stage that Submitted, Status and Prepared report for a payment without a vote.
const stageUnspecified = "STAGE_UNSPECIFIED"

func (s *Server) serveSubmit(ctx context.Context, r *http.Request) (any, error) {
	wait, err := httpkit.ParseWait(r, "certified")
	if err != nil {
		return nil, err
	}
	var req SubmitRequest
	if err := httpkit.Read(r, &req); err != nil {
		return nil, err
	}
	tx, err := s.verifyRequest(ctx, &req)
	if err != nil {
		return nil, err
	}
	if wait > 0 {
		leave, err := s.kit.Enter(r)
		if err != nil {
			return nil, err
		}
		defer leave()
	}
	answers, err := s.submit(ctx, tx, wait)
	if err != nil {
		return nil, err
	}
	doc, err := s.awaitArchived(ctx, tx.ID(), answers)
	if err != nil {
		return nil, err
	}
	rejects := s.rejectsOf(tx, answers)
	if refusal := refusalOf(tx, answers, rejects); refusal != nil {
		return nil, refusal
	}
	out := Submitted{
		TxHash: doc.TxID, Stage: stageOf(&doc), CertCount: len(doc.Votes), QCFormed: qcFormed(&doc), TxID: doc.TxID,
		TempoTxHash: doc.ChainTxHash, Weight: doc.Weight, Threshold: doc.Threshold, Rejects: rejects,
		ClientRequestID: document.OrNull(req.ClientRequestID),
	}
	return out, nil
}

// verifyRequest returns the verified payment of a request.
func (s *Server) verifyRequest(ctx context.Context, req *SubmitRequest) (*fastpay.Tx, error) {
	if len(req.ClientRequestID) > maxRequestID {
		return nil, httpkit.BadRequestf("client_request_id has %d bytes: it must be at most %d", len(req.ClientRequestID), maxRequestID)
	}
	bytes, err := httpkit.ParseHex("signed_tx", req.SignedTx)
	if err != nil {
		return nil, err
	}
	return s.format.parse(ctx, bytes, req)
}

// submit sends a payment to the validators, and repeats that until it is certified or wait has passed.
func (s *Server) submit(ctx context.Context, tx *fastpay.Tx, wait time.Duration) ([]relay.Answer, error) {
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		answers, err := s.cfg.Relay.Submit(ctx, tx)
		if err != nil || !mayCertify(answers) {
			return answers, err
		}
		next := time.NewTimer(resubmitInterval)
		certified := s.awaitQC(waiting, next.C, tx.ID())
		next.Stop()
		if certified || waiting.Err() != nil {
			return answers, ctx.Err()
		}
	}
}

// mayCertify reports whether waiting can help, which it cannot if every answer is a permanent refusal.
func mayCertify(answers []relay.Answer) bool {
	for _, a := range answers {
		if a.Certificate != nil || a.Reject.Retryable {
			return true
		}
	}
	return len(answers) == 0
}

// awaitQC reports whether a payment is certified before the timer fires or ctx ends.
func (s *Server) awaitQC(ctx context.Context, timer <-chan time.Time, id fastpay.ID) bool {
	for {
		changed := s.cfg.Chain.Changed()
		certified := false
		s.cfg.Chain.Read(func(b *fastpay.Board) { certified = b.Proved(id) })
		if certified {
			return true
		}
		select {
		case <-changed:
		case <-timer:
			return false
		case <-ctx.Done():
			return false
		}
	}
}

func (s *Server) rejectsOf(tx *fastpay.Tx, answers []relay.Answer) []Reject {
	rejects := []Reject{}
	for _, a := range answers {
		if a.Reject != nil {
			name := s.cfg.File.MemberName(tx.CommitteeID(), a.Signer)
			rejects = append(rejects, Reject{name, string(a.Reject.Code), a.Reject.Text})
		}
	}
	return rejects
}

// refusalOf returns an error if a payment has refusals and no vote. It has the code of the first refusal, and all
// refusals in its details.
func refusalOf(tx *fastpay.Tx, answers []relay.Answer, rejects []Reject) error {
	for _, a := range answers {
		if a.Certificate != nil {
			return nil
		}
	}
	if len(rejects) == 0 {
		return nil
	}
	first := rejects[0]
	return &Error{
		Status: fastpay.Classify(fastpay.Code(first.Code)).HTTP, Code: first.Code, Message: fmt.Sprintf("%s refused the payment: %s", first.Validator, first.Message),
		Details: map[string]any{"tx_id": tx.ID().Hex(), "rejects": rejects},
	}
}

// awaitArchived describes a payment once the archive has all the answers, so that no later request returns an older
// state.
func (s *Server) awaitArchived(ctx context.Context, id fastpay.ID, answers []relay.Answer) (document.Payment, error) {
	for {
		changed := s.cfg.Archive.Changed()
		doc, known, err := s.cfg.Archive.Payment(id)
		if err != nil || known && len(doc.Votes)+len(rejectsIn(&doc)) >= len(answers) {
			return doc, err
		}
		if err := s.cfg.Archive.Failed(); err != nil {
			return doc, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return doc, ctx.Err()
		}
	}
}

// rejectsIn returns the refusals in a payment's document.
func rejectsIn(doc *document.Payment) []Reject {
	rejects := []Reject{}
	for _, w := range doc.Waiting {
		if w.Code != nil && w.Problem != nil {
			rejects = append(rejects, Reject{w.Validator, *w.Code, *w.Problem})
		}
	}
	return rejects
}

// Status is a summary of a payment's progress.
type Status struct {
	TxHash      string           `json:"tx_hash"` // tx id
	Stage       string           `json:"stage"`
	CertCount   int              `json:"cert_count"`
	QCFormed    bool             `json:"qc_formed"`
	QCHash      *string          `json:"qc_hash,omitempty"` // the tx id, because a QC has no id of its own; omitted until there is a QC
	TempoTxHash *string          `json:"tempo_tx_hash"`
	Weight      uint64           `json:"weight"`
	Threshold   uint64           `json:"threshold"`
	Timeline    []document.Event `json:"timeline"`
	Rejects     []Reject         `json:"rejects"`
}

func (s *Server) serveStatus(_ context.Context, r *http.Request) (any, error) {
	doc, err := s.payment(r, "hash")
	if err != nil {
		return nil, err
	}
	out := Status{
		TxHash: doc.TxID, Stage: stageOf(&doc), CertCount: len(doc.Votes), QCFormed: qcFormed(&doc), TempoTxHash: doc.ChainTxHash,
		Weight: doc.Weight, Threshold: doc.Threshold, Timeline: doc.Timeline, Rejects: rejectsIn(&doc),
	}
	if out.QCFormed {
		out.QCHash = &doc.TxID
	}
	return out, nil
}

func stageOf(doc *document.Payment) string {
	if doc.Stage == nil {
		return stageUnspecified
	}
	return *doc.Stage
}

func qcFormed(doc *document.Payment) bool { return len(doc.Signers) > 0 }
