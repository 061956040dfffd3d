package daemon

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/allegro-p2p/allegro/validator/signer"
	"github.com/ethereum/go-ethereum/common"
)

// ErrNewVoteKey ends [Daemon.Run] when the active committee includes the validator's next vote key and no longer its
// old one. The key has already been replaced in the home directory, and the caller must start the peer again.
var ErrNewVoteKey = errors.New("this validator now votes with its next key")

// proposalWait is how long an approval waits for the proposal to arrive from another validator.
const proposalWait = 10 * time.Second

// validatorRole connects a validator to the control socket. It implements [control.Validator].
type validatorRole struct {
	*validator.Validator
	server  *control.Server
	voteKey ed25519.PublicKey
}

func (d *Daemon) attachValidator() (err error) {
	cfg := validator.ConfigOn(d.Peer)
	if cfg.Settlement.Budget, err = d.Home.Config().Validator.Budget(cfg.Settlement.Budget); err != nil {
		return err
	}
	if cfg.Settlement.Sponsor = d.AccountKey; d.VoteKey.Signer == "" {
		cfg.Signer = validator.NewKeySigner(d.VoteKey.Private)
	} else if cfg.Signer, err = signer.NewClient(d.VoteKey.Signer, d.Identity); err != nil {
		return err
	}
	v := &validatorRole{server: d.Server, voteKey: d.VoteKey.Public[:]}
	if v.Validator, err = validator.New(cfg); err != nil {
		return err
	}
	d.Attach(control.Role{Role: v, Validator: v, Describe: v.describe, Monitor: v.rotateVoteKey, Routes: func(m *control.Mux) {
		m.JSON("POST", api.RouteProposals, control.WithBody(v.servePropose))
		m.JSON("POST", api.RouteApprove, v.withProposal(v.serveApprove))
		m.JSON("GET", api.RouteApproval, v.withProposal(v.serveApprovalRequest))
		m.JSON("POST", api.RouteApproval, v.withProposal(v.serveSignedApproval))
	}})
	return nil
}

// rotateVoteKey installs the next vote key as soon as the old one has left the committee.
func (v *validatorRole) rotateVoteKey(ctx context.Context) error {
	for book := v.server.Peer.Successions; ; {
		changed := book.Changed()
		if replaced, err := v.server.Home.ReplaceVoteKey(book.Last()); err != nil || replaced {
			return cmp.Or(err, ErrNewVoteKey)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

func (v *validatorRole) describe(doc *api.Self) {
	s := v.server
	_, reason := v.MayVote(s.Committee().ID())
	if doc.Running.Signing = new(reason == nil); reason != nil {
		doc.Running.WhyNot = new(reason.Error())
	}
	if err := s.VoteKey.Describe(doc, s.File); err != nil {
		doc.VaultKey = nil // one key in 2^128 has none
	}
}

// Decide implements [why.Validator].
func (v *validatorRole) Decide(ctx context.Context, tx *fastpay.Tx) error {
	results := v.Submit(ctx, v.Node().ID(), []fastpay.Payment{v.Replica().Payment(tx)})
	return v.Replica().Update(func(b *fastpay.Board) { replica.NoteAnswer(b, v.voteKey, tx, results[0]) })
}

// Attempts implements [why.Validator].
func (v *validatorRole) Attempts(id fastpay.ID) *document.Submission {
	s, tried := v.Submission(id)
	doc := &document.Submission{Attempts: s.Attempts}
	if tried {
		doc.LastMicros, doc.Result = new(document.Micros(s.Last)), &s.Result
	}
	if s.Err != nil {
		doc.Problem = new(s.Err.Error())
	}
	return doc
}

func (v *validatorRole) servePropose(ctx context.Context, req *api.ProposeRequest) (any, error) {
	last := v.server.Peer.Successions.Last()
	next := netfile.Committee{
		Epoch: last.Epoch() + 1, Start: req.Start, End: req.End, GasLimit: req.GasLimit, TipPerGas: req.TipPerGas, Fee: req.Fee, Surcharge: req.Surcharge,
	}
	proofs := make(map[netfile.Key][]byte)
	for _, m := range req.Members {
		next.Members = append(next.Members, m.Member())
		if m.Proof != nil {
			proof, err := hex.DecodeString(*m.Proof)
			if err != nil {
				return nil, httpkit.BadRequestf("the proof of %s is not hex", m.Name)
			}
			proofs[m.Key] = proof
		}
	}
	p, err := v.Propose(ctx, next, proofs)
	if err != nil {
		return nil, httpkit.BadRequestf("%v", err)
	}
	return v.server.Proposal(last, p), nil
}

// withProposal returns a handler that waits for the proposal in the request's path.
func (v *validatorRole) withProposal(serve func(context.Context, *http.Request, *fastpay.Proposal) (any, error)) func(context.Context, *http.Request) (any, error) {
	return func(ctx context.Context, r *http.Request) (any, error) {
		var hash common.Hash
		if err := hash.UnmarshalText([]byte(r.PathValue("id"))); err != nil {
			return nil, httpkit.BadRequestf("%q is not a proposal hash: expected 0x and 64 hex digits", r.PathValue("id"))
		}
		book := v.server.Peer.Successions
		waiting, cancel := context.WithTimeout(ctx, proposalWait)
		defer cancel()
		if p, err := book.Await(waiting, hash); err == nil {
			return serve(ctx, r, p)
		}
		var known []string
		for _, p := range book.Proposals() {
			known = append(known, p.Hash().Hex())
		}
		return nil, &api.Error{
			Status: http.StatusNotFound, Code: api.CodeNotFound, Message: "this validator knows no such proposal",
			Hint: "known proposals: " + cmp.Or(strings.Join(known, ", "), "none"),
		}
	}
}

func (v *validatorRole) serveApprove(ctx context.Context, _ *http.Request, p *fastpay.Proposal) (any, error) {
	tx, err := v.Approve(ctx, p.Hash())
	return approved(p, tx, err)
}

func (v *validatorRole) serveApprovalRequest(_ context.Context, _ *http.Request, p *fastpay.Proposal) (any, error) {
	return api.Approval{Schema: api.ApprovalSchema, Successions: v.server.File.Now().Successions, Proposal: p.Encode()}, nil
}

func (v *validatorRole) serveSignedApproval(ctx context.Context, r *http.Request, p *fastpay.Proposal) (any, error) {
	return control.WithBody(func(ctx context.Context, a *api.Approval) (any, error) {
		tx, err := v.SubmitApproval(ctx, p.Hash(), a.Transaction)
		return approved(p, tx, err)
	})(ctx, r)
}

func approved(p *fastpay.Proposal, tx common.Hash, err error) (any, error) {
	if err != nil {
		return nil, &api.Error{Status: http.StatusConflict, Code: api.CodeUsage, Message: err.Error()}
	}
	return api.Approved{Schema: api.ApprovedSchema, Proposal: p.Hash().Hex(), Transaction: tx.Hex()}, nil
}
