package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/allegro-p2p/allegro/aggregator/relay"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
)

// PrepareRequest requests a payment for a wallet to sign.
type PrepareRequest struct {
	From    string  `json:"from"`
	To      string  `json:"to"`
	Amount  string  `json:"amount"`  // token units, decimal
	Asset   string  `json:"asset"`   // address or symbol
	Parents Parents `json:"parents"` // "auto" (the default) or tx ids
	Note    string  `json:"note"`    // the payment carries its SHA-256
}

// maxNote bounds a note, in bytes. The note is only hashed, not stored.
const maxNote = 1 << 10

// Parents selects the incoming payments that a payment cites. In JSON it is "auto" or a list of tx ids. A nil list
// means "auto"; an empty list cites none.
type Parents struct{ planner.Parents }

// MarshalJSON implements [json.Marshaler].
func (p Parents) MarshalJSON() ([]byte, error) {
	if p.Auto || p.IDs == nil {
		return json.Marshal("auto")
	}
	return json.Marshal(p.IDs)
}

// UnmarshalJSON implements [json.Unmarshaler].
func (p *Parents) UnmarshalJSON(data []byte) error {
	var word string
	if json.Unmarshal(data, &word) == nil {
		if word != "auto" {
			return fmt.Errorf("parents %q: expected \"auto\" or a list of tx ids", word)
		}
		p.Parents = planner.Parents{Auto: true}
		return nil
	}
	var list []string
	if err := json.Unmarshal(data, &list); err != nil {
		return fmt.Errorf("parents: expected \"auto\" or a list of tx ids: %w", err)
	}
	p.Parents = planner.Parents{IDs: []fastpay.ID{}}
	for _, text := range list {
		id, err := httpkit.ParseHash("parents", text)
		if err != nil {
			return err
		}
		p.IDs = append(p.IDs, id)
	}
	return nil
}

// Prepared is a payment for a wallet to sign. Before signing, the wallet recomputes tx_id from the envelope, and the
// transaction from both.
type Prepared struct {
	TxID        string         `json:"tx_id"`
	Envelope    string         `json:"envelope"` // canonical RLP, 0x-hex
	Fields      EnvelopeFields `json:"envelope_fields"`
	Fee         string         `json:"fee"`          // token units that the payer pays in addition to the amount
	SigningHash string         `json:"signing_hash"` // keccak256 of transaction, or tx_id on a vault network
	Transaction string         `json:"transaction"`  // the sponsored Tempo transaction, encoded for the sender's signature; empty on a vault network
	// Stage is null if the payment still has to be signed. If it was already submitted with the same idempotency key,
	// Stage is its stage, or STAGE_UNSPECIFIED before the first vote.
	Stage   *string `json:"stage"`
	Explain string  `json:"explain"` // reason for the choice of parents, or the status of an earlier plan
}

// EnvelopeFields are the fields of an envelope, named as in the specification.
type EnvelopeFields struct {
	ChainID     string   `json:"chain_id"`
	CommitteeID string   `json:"committee_id"`
	Asset       string   `json:"asset"`
	Sender      string   `json:"sender"`
	Seq         string   `json:"seq"`
	Prev        string   `json:"prev"`
	Recipient   string   `json:"recipient"`
	Amount      string   `json:"amount"`
	Fee         string   `json:"fee"`
	MaxFee      string   `json:"max_fee"`
	Parents     []string `json:"parents"`
	ValidBefore string   `json:"valid_before"`
	Restart     string   `json:"restart"`
	Note        string   `json:"note"`
}

func (s *Server) servePrepare(ctx context.Context, r *http.Request) (any, error) {
	req := PrepareRequest{Parents: Parents{planner.Parents{Auto: true}}}
	if err := httpkit.Read(r, &req); err != nil {
		return nil, err
	}
	from, order, err := s.order(&req)
	if err != nil {
		return nil, err
	}
	key, err := httpkit.IdempotencyKey(r)
	if err != nil {
		return nil, err
	}
	planned, err := s.plan(ctx, key, from, order)
	if err != nil {
		return nil, err
	}
	env := &planned.Envelope
	stage, why, err := s.explain(ctx, &planned, order.Parents.Auto)
	if err != nil {
		return nil, err
	}
	committee, ok := s.cfg.Rules.Committee(env.CommitteeID)
	if !ok {
		return nil, fmt.Errorf("the plan is for committee %s, which is not in the network file", env.CommitteeID)
	}
	hash, tx := s.format.toSign(committee, env)
	return Prepared{
		TxID: committee.TxID(env).Hex(), Envelope: hexutil.Encode(env.Encode()), Fields: fieldsOf(env), Fee: env.Fee.Dec(),
		SigningHash: hash.Hex(), Transaction: hexutil.Encode(tx), Stage: stage, Explain: why,
	}, nil
}

// plan plans a payment, or returns the earlier plan of an idempotency key.
func (s *Server) plan(ctx context.Context, key string, from common.Address, o planner.Order) (relay.Planned, error) {
	if key == "" {
		env, funds, err := s.cfg.Relay.Plan(ctx, from, o)
		return relay.Planned{Envelope: env, Funds: &funds}, err
	}
	if s.rememberer == nil {
		return relay.Planned{}, httpkit.BadRequestf("this aggregator does not support %s: omit the header", httpkit.KeyHeader)
	}
	planned, err := s.rememberer.PlanOnce(ctx, key, from, o)
	if errors.Is(err, relay.ErrOtherOrder) {
		return planned, &Error{
			Status: http.StatusUnprocessableEntity, Code: KeyReused, Message: fmt.Sprintf("%s %q: %v", httpkit.KeyHeader, key, err),
			Hint: "repeat the original request, or use a new key for a different payment",
		}
	}
	return planned, err
}

// order validates a request and converts it to a payment order.
func (s *Server) order(req *PrepareRequest) (from common.Address, o planner.Order, err error) {
	if from, err = httpkit.ParseAddress("from", req.From); err != nil {
		return from, o, err
	}
	if o.To, err = httpkit.ParseAddress("to", req.To); err != nil {
		return from, o, err
	}
	asset, err := s.asset(req.Asset)
	if err != nil {
		return from, o, err
	}
	o.Asset = common.Address(asset.Address)
	if o.Amount, err = httpkit.ParseUnits(req.Amount, &asset); err != nil {
		return from, o, err
	}
	if len(req.Note) > maxNote {
		return from, o, httpkit.BadRequestf("note has %d bytes: it must be at most %d", len(req.Note), maxNote)
	}
	o.Parents, o.Note = req.Parents.Parents, req.Note
	return from, o, nil
}

// explain returns [Prepared.Stage] and [Prepared.Explain].
func (s *Server) explain(ctx context.Context, p *relay.Planned, auto bool) (stage *string, why string, err error) {
	switch {
	case p.Submitted:
		doc, err := s.awaitArchived(ctx, s.cfg.Rules.TxID(&p.Envelope), nil)
		if err != nil {
			return nil, "", err
		}
		if doc.Stage == nil {
			return new(stageOf(&doc)), "this payment was already submitted with the same key and has no votes yet: submit it again; there is nothing new to sign", nil
		}
		why = fmt.Sprintf("this payment was already submitted with the same key and is %s: there is nothing new to sign", *doc.Stage)
		if fastpay.Stage(*doc.Stage) == fastpay.StageRejected {
			why += fmt.Sprintf(" until it expires at chain time %d", p.Envelope.ValidBefore)
		}
		return doc.Stage, why, nil
	case p.Funds == nil:
		return nil, "this payment was already prepared with the same key but not submitted: sign and submit it", nil
	}
	return nil, explainParents(&p.Envelope, p.Funds, auto), nil
}

// explainParents describes how a payment's parents were chosen.
func explainParents(env *fastpay.Envelope, f *fastpay.Funds, auto bool) string {
	switch n := len(env.Parents); {
	case !auto && n == 0:
		return "the payment cites no incoming payments, as requested"
	case !auto:
		return fmt.Sprintf("the payment cites the requested incoming payments (%d)", n)
	case n == 0:
		return fmt.Sprintf("the confirmed balance of %s units, minus pending payments, covers the payment, so it cites no incoming payments", f.Confirmed.Dec())
	default:
		return fmt.Sprintf("the confirmed balance of %s units, minus pending payments, does not cover the payment, so it cites as few certified incoming payments as possible (%d)", f.Confirmed.Dec(), n)
	}
}

func fieldsOf(e *fastpay.Envelope) EnvelopeFields {
	number := func(n uint64) string { return strconv.FormatUint(n, 10) }
	f := EnvelopeFields{
		ChainID: number(e.ChainID), CommitteeID: e.CommitteeID.Hex(), Asset: e.Asset.Hex(), Sender: e.Sender.Hex(), Seq: number(e.Seq),
		Prev: e.Prev.Hex(), Recipient: e.Recipient.Hex(), Amount: e.Amount.Dec(), Fee: e.Fee.Dec(), MaxFee: e.MaxFee.Dec(), Parents: []string{},
		ValidBefore: number(e.ValidBefore), Restart: number(e.Restart), Note: e.Note.Hex(),
	}
	for _, id := range e.Parents {
		f.Parents = append(f.Parents, id.Hex())
	}
	return f
}
