package control

import (
	"encoding/hex"
	"strconv"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// succession describes the known proposals for the next committee.
func (s *Server) succession() *api.Succession {
	book := s.Peer.Successions
	last := book.Last()
	doc := &api.Succession{Schema: api.SuccessionSchema, CommitteeID: last.ID().Hex(), Epoch: strconv.FormatUint(last.Epoch(), 10), Proposals: []api.Proposal{}}
	if at, chosen := s.Rules.Relieved(last); chosen {
		doc.Start = new(strconv.FormatUint(at, 10))
	}
	for _, p := range book.Proposals() {
		doc.Proposals = append(doc.Proposals, s.Proposal(last, p))
	}
	return doc
}

// Proposal describes a proposal for the committee that succeeds last.
func (s *Server) Proposal(last *fastpay.Committee, p *fastpay.Proposal) api.Proposal {
	c, gas := p.Committee(), p.Committee().Gas()
	members := s.File.MembersOf(last.ID())
	doc := api.Proposal{
		Hash: p.Hash().Hex(), Proposer: members[p.Proposer()].Name, Epoch: strconv.FormatUint(c.Epoch(), 10),
		Start: strconv.FormatUint(c.Start(), 10), End: strconv.FormatUint(c.End(), 10), Threshold: last.Quorum(), ApprovedBy: []string{},
		GasLimit: strconv.FormatUint(gas.Limit, 10), TipPerGas: gas.Tip.Dec(),
		Fee: netfile.Amount(c.Fees().Base), Surcharge: netfile.Amount(c.Fees().Surcharge),
	}
	if chosen := s.Peer.Successions.Chosen(); chosen != nil {
		doc.Chosen = chosen.Hash() == p.Hash()
	}
	approved := s.Peer.Successions.ApprovedBy(p.Hash())
	for i, m := range members {
		if approved[common.Address(m.Sponsor)] {
			doc.ApprovedBy, doc.Weight = append(doc.ApprovedBy, m.Name), doc.Weight+last.Weight(i)
		}
	}
	for i, seat := range p.Seats() {
		m := c.Member(i)
		member := api.Seat{
			Name: seat.Name, Key: m.Key, Weight: m.Weight, NodeKey: m.NodeKey, Sponsor: netfile.Address(seat.Sponsor), Addresses: document.List(seat.Addresses),
		}
		if len(seat.Proof) > 0 {
			member.Proof = new(hex.EncodeToString(seat.Proof))
		}
		doc.Members = append(doc.Members, member)
	}
	if !doc.Chosen {
		doc.Missing = append(
			missingApprovals("current", last, func(i int) (string, bool) { return members[i].Name, approved[common.Address(members[i].Sponsor)] }),
			missingApprovals("proposed", c, func(i int) (string, bool) {
				return doc.Members[i].Name, approved[common.Address(doc.Members[i].Sponsor)]
			})...)
	}
	return doc
}

// missingApprovals returns one entry unless a quorum of a committee has approved.
func missingApprovals(which string, c *fastpay.Committee, member func(signer int) (name string, approves bool)) []api.MissingApprovals {
	missing := api.MissingApprovals{Committee: which, Weight: c.Quorum()}
	for i := range c.Len() {
		if name, approves := member(i); approves {
			missing.Weight -= min(missing.Weight, c.Weight(i))
		} else {
			missing.Validators = append(missing.Validators, name)
		}
	}
	if missing.Weight == 0 {
		return nil
	}
	return []api.MissingApprovals{missing}
}
