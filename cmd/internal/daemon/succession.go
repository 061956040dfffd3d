package daemon

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// ErrNewVoteKey ends [Daemon.Run] of a validator whose next vote key has a seat in the committee that has taken
// office, and the old one has none. The home has the new one in the old one's place: start the peer again.
var ErrNewVoteKey = errors.New("this validator votes with its next key from now on")

// replaceVoteKey puts the next vote key into the place of the old one as soon as that has no seat any more.
func (d *Daemon) replaceVoteKey(ctx context.Context) error {
	if d.validator == nil {
		return nil
	}
	for {
		changed := d.peer.Successions.Changed()
		if replaced, err := d.home.ReplaceVoteKey(d.peer.Successions.Last()); err != nil {
			return err
		} else if replaced {
			return ErrNewVoteKey
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// seatProof is this validator's signature for a seat as it describes itself, null for others.
func (d *Daemon) seatProof(doc *api.Self) *string {
	if d.validator == nil || doc.Account == nil {
		return nil
	}
	return new(hex.EncodeToString(netfile.SignSeat(d.Rules.ChainID(), api.MemberOf(doc, d.File.Chain.Lane), d.VoteKey)))
}

func (d *Daemon) serveSuccession(context.Context, *http.Request) (any, error) {
	return d.succession(), nil
}

// succession describes what this peer knows of the next committee.
func (d *Daemon) succession() *api.Succession {
	book := d.peer.Successions
	last := book.Last()
	doc := &api.Succession{Schema: api.SuccessionSchema, CommitteeID: last.ID().Hex(), Epoch: strconv.FormatUint(last.Epoch(), 10), Proposals: []api.Proposal{}}
	if at, chosen := d.Rules.Relieved(last); chosen {
		doc.Start = new(strconv.FormatUint(at, 10))
	}
	for _, p := range book.Proposals() {
		doc.Proposals = append(doc.Proposals, d.proposal(last, p))
	}
	return doc
}

func (d *Daemon) proposal(last *fastpay.Committee, p *fastpay.Proposal) api.Proposal {
	c, gas := p.Committee(), p.Committee().Gas()
	members := d.File.MembersOf(last.ID())
	doc := api.Proposal{
		Hash: p.Hash().Hex(), Proposer: members[p.Proposer()].Name, Epoch: strconv.FormatUint(c.Epoch(), 10),
		Start: strconv.FormatUint(c.Start(), 10), End: strconv.FormatUint(c.End(), 10), Threshold: last.Quorum(), ApprovedBy: []string{},
		GasLimit: strconv.FormatUint(gas.Limit, 10), TipPerGas: gas.Tip.Dec(),
		Fee: netfile.Amount(c.Fees().Base), Surcharge: netfile.Amount(c.Fees().Surcharge),
	}
	if chosen := d.peer.Successions.Chosen(); chosen != nil {
		doc.Chosen = chosen.Hash() == p.Hash()
	}
	approved := d.peer.Successions.ApprovedBy(p.Hash())
	for i, m := range members {
		if approved[common.Address(m.Sponsor)] {
			doc.ApprovedBy, doc.Weight = append(doc.ApprovedBy, m.Name), doc.Weight+last.Weight(i)
		}
	}
	for i, seat := range p.Seats() {
		m := c.Member(i)
		told := api.Seat{
			Name: seat.Name, Key: m.Key, Weight: m.Weight, NodeKey: m.NodeKey, Sponsor: netfile.Address(seat.Sponsor), Addresses: document.List(seat.Addresses),
		}
		if len(seat.Proof) > 0 {
			told.Proof = new(hex.EncodeToString(seat.Proof))
		}
		doc.Members = append(doc.Members, told)
	}
	return doc
}

// isValidator refuses who is no validator.
func (d *Daemon) isValidator() error {
	if d.validator == nil {
		return &api.Error{Status: http.StatusConflict, Code: api.CodeWrongRole, Message: "only validators choose the next committee: ask the operator of one"}
	}
	return nil
}

func (d *Daemon) servePropose(ctx context.Context, r *http.Request) (any, error) {
	if err := d.isValidator(); err != nil {
		return nil, err
	}
	var req api.ProposeRequest
	if err := json.NewDecoder(r.Body).Decode(&req); err != nil {
		return nil, badRequest("the proposal is not readable: %v", err)
	}
	last := d.peer.Successions.Last()
	next := netfile.Committee{Epoch: last.Epoch() + 1, Start: req.Start, End: req.End, GasLimit: req.GasLimit, TipPerGas: req.TipPerGas, Fee: req.Fee, Surcharge: req.Surcharge}
	proofs := make(map[netfile.Key][]byte)
	for _, m := range req.Members {
		next.Members = append(next.Members, netfile.Member{Name: m.Name, Key: m.Key, Weight: m.Weight, NodeKey: m.NodeKey, Sponsor: m.Sponsor, Addresses: m.Addresses})
		if m.Proof != nil {
			proof, err := hex.DecodeString(*m.Proof)
			if err != nil {
				return nil, badRequest("the proof of %s is not hex", m.Name)
			}
			proofs[m.Key] = proof
		}
	}
	p, err := d.validator.Propose(ctx, next, proofs)
	if err != nil {
		return nil, badRequest("%v", err)
	}
	return d.proposal(last, p), nil
}

// proposalWait is how long another member may take to tell of a proposal.
const proposalWait = 10 * time.Second

func (d *Daemon) serveApprove(ctx context.Context, r *http.Request) (any, error) {
	if err := d.isValidator(); err != nil {
		return nil, err
	}
	var hash common.Hash
	if err := hash.UnmarshalText([]byte(r.PathValue("id"))); err != nil {
		return nil, badRequest("%q is no proposal: want 0x and 64 hex digits", r.PathValue("id"))
	}
	asked, cancel := context.WithTimeout(ctx, proposalWait)
	defer cancel()
	if _, err := d.peer.Successions.Await(asked, hash); err != nil {
		var known []string
		for _, p := range d.peer.Successions.Proposals() {
			known = append(known, p.Hash().Hex())
		}
		return nil, &api.Error{Status: http.StatusNotFound, Code: api.CodeNotFound, Message: "this validator knows no such proposal",
			Hint: map[bool]string{true: "nothing is proposed", false: "there are " + strings.Join(known, ", ")}[len(known) == 0]}
	}
	tx, err := d.validator.Approve(ctx, hash)
	if err != nil {
		return nil, &api.Error{Status: http.StatusConflict, Code: api.CodeUsage, Message: err.Error()}
	}
	return api.Approved{Schema: api.ApprovedSchema, Proposal: hash.Hex(), Transaction: tx.Hex()}, nil
}
