package control

import (
	"strconv"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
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
	doc, members := api.ProposalOf(s.File, last, p), s.File.MembersOf(last.ID())
	if chosen := s.Peer.Successions.Chosen(); chosen != nil {
		doc.Chosen = chosen.Hash() == p.Hash()
	}
	approved := s.Peer.Successions.ApprovedBy(p.Hash())
	for i, m := range members {
		if approved[m.ApprovalAccount()] {
			doc.ApprovedBy, doc.Weight = append(doc.ApprovedBy, m.Name), doc.Weight+last.Weight(i)
		}
	}
	if !doc.Chosen {
		doc.Missing = append(
			missingApprovals("current", last, func(i int) (string, bool) { return members[i].Name, approved[members[i].ApprovalAccount()] }),
			missingApprovals("proposed", p.Committee(), func(i int) (string, bool) {
				return doc.Members[i].Name, approved[p.Seats()[i].ApprovalAccount()]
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
