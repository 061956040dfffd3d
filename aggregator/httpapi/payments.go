package httpapi

import (
	"context"
	"fmt"
	"mime"
	"net/http"
	"strconv"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
)

// Payments is a page of payments, newest first.
type Payments struct {
	Schema     string             `json:"schema"`
	Payments   []document.Payment `json:"payments"`
	NextCursor *string            `json:"next_cursor"` // cursor of the next page; null at the end
}

// PaymentsSchema names the format of Payments.
const PaymentsSchema = "allegro.payments/v1"

func (s *Server) servePayments(_ context.Context, r *http.Request) (any, error) {
	q := r.URL.Query()
	p, err := httpkit.ParsePage(r)
	if err != nil {
		return nil, err
	}
	f := Filter{Limit: p.Limit, Before: p.Before, Since: p.Since, Until: p.Until}
	if text := q.Get("address"); text != "" {
		address, err := httpkit.ParseAddress("address", text)
		if err != nil {
			return nil, err
		}
		f.Address = &address
	}
	if text := q.Get("stage"); text != "" {
		if f.Stage, err = fastpay.ParseStage(text); err != nil {
			return nil, httpkit.BadRequestf("%v", err)
		}
	}
	if text := q.Get("hash"); text != "" {
		hash, err := httpkit.ParseHash("hash", text)
		if err != nil {
			return nil, err
		}
		f.Hash = &hash
	}
	if text := q.Get("block"); text != "" {
		if f.Block, err = strconv.ParseUint(text, 10, 64); err != nil || f.Block == 0 {
			return nil, httpkit.BadRequestf("block %q is not a height: expected a number of at least 1", text)
		}
	}
	page, err := s.cfg.Archive.Payments(f)
	if err != nil {
		return nil, err
	}
	doc := Payments{Schema: PaymentsSchema, Payments: page.Payments, NextCursor: httpkit.CursorOf(page.Next)}
	if doc.Payments == nil {
		doc.Payments = []document.Payment{}
	}
	return doc, nil
}

// resolve returns the tx id of the payment that a path parameter identifies.
func (s *Server) resolve(r *http.Request, name string) (fastpay.ID, error) {
	hash, err := httpkit.ParseHash(name, r.PathValue(name))
	if err != nil {
		return fastpay.ID{}, err
	}
	id, known, err := s.cfg.Archive.Resolve(hash)
	if err == nil && !known {
		err = &Error{
			Status: http.StatusNotFound, Code: NotFound, Message: fmt.Sprintf("this aggregator has no payment with the tx id or chain transaction hash %s", hash),
			Hint: "check the hash, or ask the payer's or payee's peer",
		}
	}
	return id, err
}

// payment describes the payment that a path parameter identifies.
func (s *Server) payment(r *http.Request, name string) (document.Payment, error) {
	id, err := s.resolve(r, name)
	if err != nil {
		return document.Payment{}, err
	}
	doc, known, err := s.cfg.Archive.Payment(id)
	if err == nil && !known {
		err = &Error{Status: http.StatusNotFound, Code: NotFound, Message: fmt.Sprintf("payment %s is no longer stored", id)}
	}
	return doc, err
}

func (s *Server) servePayment(_ context.Context, r *http.Request) (any, error) {
	return s.payment(r, "id")
}

// Certificates lists the known votes for a payment.
type Certificates struct {
	Schema       string        `json:"schema"`
	TxID         string        `json:"tx_id"`
	CommitteeID  string        `json:"committee_id"`
	Certificates []Certificate `json:"certificates"`
}

// CertificatesSchema names the format of Certificates.
const CertificatesSchema = "allegro.certificates/v1"

// Certificate is one validator's vote with its signed bytes.
type Certificate struct {
	document.Vote
	Key         string `json:"key"`         // the validator's public key
	Certificate string `json:"certificate"` // canonical RLP, 0x-hex
}

func (s *Server) serveCertificates(_ context.Context, r *http.Request) (any, error) {
	payment, err := s.payment(r, "id")
	if err != nil {
		return nil, err
	}
	id := common.HexToHash(payment.TxID)
	certificates, err := s.cfg.Archive.Certificates(id)
	if err != nil {
		return nil, err
	}
	doc := Certificates{Schema: CertificatesSchema, TxID: payment.TxID, CommitteeID: payment.CommitteeID, Certificates: []Certificate{}}
	committee, _ := s.cfg.Rules.Committee(common.HexToHash(payment.CommitteeID))
	for _, c := range certificates {
		for _, vote := range payment.Votes {
			if committee != nil && vote.Index == c.Signer() {
				doc.Certificates = append(doc.Certificates, Certificate{vote, hexutil.Encode(committee.Key(c.Signer())), hexutil.Encode(c.Encode())})
			}
		}
	}
	return doc, nil
}

const (
	// maxDepth is the maximum number of parent levels in a request. No chain of credits is longer.
	maxDepth = fastpay.MaxDepth
	// maxQCs bounds the QCs in one response. A QC usually has 1 KiB and at most 512 KiB.
	maxQCs = 64
)

// QCs lists the QC of a payment and those of the payments that it depends on.
type QCs struct {
	Schema  string           `json:"schema"`
	QCs     []fastpay.QCFile `json:"qcs"`     // the payment's own first, then level by level
	Missing []string         `json:"missing"` // tx ids of parents whose QC is unknown or did not fit
}

// QCsSchema names the format of QCs.
const QCsSchema = "allegro.qcs/v1"

func (s *Server) serveQC(_ context.Context, r *http.Request) (any, error) {
	depth, err := httpkit.ParseNumber(r, "depth", 0, 0, maxDepth)
	if err != nil {
		return nil, err
	}
	id, err := s.resolve(r, "id")
	if err != nil {
		return nil, err
	}
	qc, err := s.cfg.Archive.QC(id)
	if err != nil {
		return nil, err
	}
	if qc == nil {
		return nil, &Error{
			Status: http.StatusConflict, Code: NoQC, Message: fmt.Sprintf("payment %s has no QC on this aggregator yet", id),
			Hint: "the payment's waiting field lists the validators that have not voted",
		}
	}
	switch {
	case !accepts(r, "application/octet-stream"):
	case depth > 0:
		return nil, &Error{Status: http.StatusNotAcceptable, Code: NotAcceptable, Message: "a binary response holds only one QC: omit depth, or accept JSON"}
	default:
		return httpkit.Octets(qc.Encode()), nil
	}
	if depth == 0 {
		return qc.File(), nil
	}
	return s.closure(qc, depth)
}

// closure returns a QC and the QCs of its ancestors, down to a depth.
func (s *Server) closure(qc *fastpay.QC, depth int) (QCs, error) {
	doc := QCs{Schema: QCsSchema, QCs: []fastpay.QCFile{qc.File()}, Missing: []string{}}
	seen := map[fastpay.ID]bool{qc.Tx().ID(): true}
	for level := []*fastpay.QC{qc}; depth > 0 && len(level) > 0; depth-- {
		var next []*fastpay.QC
		for _, child := range level {
			for _, id := range child.Tx().Envelope().Parents {
				if seen[id] {
					continue
				}
				seen[id] = true
				parent, err := s.cfg.Archive.QC(id)
				if err != nil {
					return QCs{}, err
				}
				if parent == nil || len(doc.QCs) == maxQCs {
					doc.Missing = append(doc.Missing, id.Hex())
					continue
				}
				doc.QCs = append(doc.QCs, parent.File())
				next = append(next, parent)
			}
		}
		level = next
	}
	return doc, nil
}

// accepts reports whether a request's Accept header lists a media type explicitly.
func accepts(r *http.Request, kind string) bool {
	for _, header := range r.Header.Values("Accept") {
		for part := range strings.SplitSeq(header, ",") {
			if got, _, err := mime.ParseMediaType(part); err == nil && got == kind {
				return true
			}
		}
	}
	return false
}
