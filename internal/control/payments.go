package control

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/internal/why"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/replica"
)

// UnknownPayment returns the error for a payment of which the peer has no record.
func UnknownPayment(id fastpay.ID) error {
	return &api.Error{
		Status: http.StatusNotFound, Code: api.CodeNotFound, Message: fmt.Sprintf("payment %s is not known to this peer", id),
		Hint: "check the tx id, or query the payer's or the payee's peer",
	}
}

// Payment describes a payment. ok is false if the peer has no record of it.
func (s *Server) Payment(id fastpay.ID) (doc document.Payment, ok bool, err error) {
	rec, ok, err := s.role.History.Record(id)
	if err != nil || !ok {
		return doc, false, err
	}
	doc, ok = s.Describer.PaymentOf(&rec)
	return doc, ok, nil
}

func (s *Server) describeAll(records []replica.Record) []document.Payment {
	docs := []document.Payment{}
	for i := range records {
		if doc, ok := s.Describer.PaymentOf(&records[i]); ok {
			docs = append(docs, doc)
		}
	}
	return docs
}

// fetch makes a client request an unknown payment from the validators. Other roles receive all payments anyway.
func (s *Server) fetch(ctx context.Context, id fastpay.ID) {
	if _, known := s.replica.Record(id); !known && s.role.Wallet != nil {
		if err := s.role.Wallet.Ask(ctx, id); err != nil {
			logger.Debugw("fetching a payment failed", "tx", id, "error", err)
		}
	}
}

// servePayment describes a payment, optionally after waiting for the stage in ?wait=. A timeout is not an error: the
// response then shows the stage that was reached.
func (s *Server) servePayment(ctx context.Context, r *http.Request, id fastpay.ID) (any, error) {
	if wait := r.URL.Query().Get("wait"); wait != "" {
		stage := fastpay.Stage(strings.ToUpper(wait))
		if stage.Rank() == 0 {
			return nil, httpkit.BadRequestf("wait=%q must be accepted, certified, included or finalized", wait)
		}
		timeout, err := parseTimeout(r)
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		if err := s.awaitStage(ctx, id, stage); err != nil && !errors.Is(err, context.DeadlineExceeded) {
			return nil, err
		}
	}
	s.fetch(ctx, id)
	doc, ok, err := s.Payment(id)
	if err == nil && !ok {
		err = UnknownPayment(id)
	}
	return doc, err
}

// awaitStage waits until a payment reaches the given stage or a terminal one, or ctx ends.
func (s *Server) awaitStage(ctx context.Context, id fastpay.ID, stage fastpay.Stage) error {
	if s.role.Wallet != nil {
		_, err := s.role.Wallet.Wait(ctx, id, stage)
		return err
	}
	for {
		changed := s.role.History.Changed()
		rec, ok, err := s.role.History.Record(id)
		if err != nil || ok && (rec.Stage.Rank() >= stage.Rank() || rec.Stage.Terminal()) {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (s *Server) serveQC(ctx context.Context, r *http.Request, id fastpay.ID) (any, error) {
	if r.URL.Query().Get("held") != "true" {
		s.fetch(ctx, id)
	}
	rec, known, err := s.role.History.Record(id)
	switch {
	case err != nil:
		return nil, err
	case rec.QC != nil:
		return rec.QC.File(), nil
	case known:
		return nil, &api.Error{
			Status: http.StatusConflict, Code: api.CodeNotFound, Message: fmt.Sprintf("payment %s has no QC here yet", id),
			Hint: "allegro tx show lists the validators that have not voted",
		}
	}
	return nil, UnknownPayment(id)
}

func (s *Server) serveWhy(ctx context.Context, _ *http.Request, id fastpay.ID) (any, error) {
	return s.Inquirer().Explain(ctx, id)
}

// Inquirer returns the inquirer that explains payments from this peer's point of view.
func (s *Server) Inquirer() *why.Inquirer {
	return &why.Inquirer{
		Peer: s.Peer, Role: s.role.Role, Describer: s.Describer, Archived: s.role.History.Record, Wallet: s.role.Wallet, Validator: s.role.Validator,
	}
}

func (s *Server) servePayments(_ context.Context, r *http.Request) (any, error) {
	p, err := ParsePage(r, "account", "stage")
	if err != nil {
		return nil, err
	}
	return s.Payments(r, p, CursorOf)
}

// Payments returns a page of the payments that the parameters account and stage select.
func (s *Server) Payments(r *http.Request, p httpkit.Page, cursor func(next uint64) *string) (_ any, err error) {
	f := replica.Filter{Since: p.Since, Until: p.Until, Limit: p.Limit, Before: p.Before}
	if text := r.URL.Query().Get("account"); text != "" {
		account, err := httpkit.ParseAddress("account", text)
		if err != nil {
			return nil, err
		}
		f.Address = &account
	}
	if text := r.URL.Query().Get("stage"); text != "" {
		if f.Stage, err = fastpay.ParseStage(text); err != nil {
			return nil, httpkit.BadRequestf("%v", err)
		}
	}
	page, err := s.role.History.Records(f)
	return document.Payments{Schema: document.PaymentsSchema, Payments: s.describeAll(page.Records), NextCursor: cursor(page.Next)}, err
}
