package draft

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// Review sets a proposal's Changes and Warnings.
func Review(p *api.Proposal, current netfile.Committee) {
	p.Changes, p.Warnings = nil, weightWarnings(p)
	for _, m := range p.Members {
		if i := slices.IndexFunc(current.Members, func(old netfile.Member) bool { return old.Name == m.Name }); i >= 0 {
			p.Changes = append(p.Changes, seatChanges(current.Members[i], m)...)
			continue
		}
		text := fmt.Sprintf("new: %s, weight %d, vote key %s, sponsor %s, at %s", m.Name, m.Weight, m.Key, m.Sponsor, addressText(m.Addresses))
		if m.NodeKey != (netfile.Key{}) {
			text += fmt.Sprintf(", node key %s", m.NodeKey)
		}
		if m.Approver != (netfile.Address{}) {
			text += fmt.Sprintf(", approver %s", m.Approver)
		}
		p.Changes = append(p.Changes, text)
	}
	for _, old := range current.Members {
		if !slices.ContainsFunc(p.Members, func(m api.Seat) bool { return m.Name == old.Name }) {
			p.Changes = append(p.Changes, old.Name+" leaves")
		}
	}
	if len(p.Changes) == 0 {
		p.Changes = []string{"the members are unchanged"}
	}
	gas := current.Gas()
	if limit, tip := strconv.FormatUint(gas.Limit, 10), gas.Tip.Dec(); limit != p.GasLimit || tip != p.TipPerGas {
		p.Changes = append(p.Changes, fmt.Sprintf("the gas limit becomes %s and the tip %s attodollars per gas; they were %s and %s", p.GasLimit, p.TipPerGas, limit, tip))
	}
	if p.Fee != current.Fee || p.Surcharge != current.Surcharge {
		p.Changes = append(p.Changes, fmt.Sprintf("the fee becomes %s; it was %s and %s units", FeeText(p.Fee.String(), p.Surcharge.String()), current.Fee, current.Surcharge))
	}
}

func seatChanges(old netfile.Member, m api.Seat) (out []string) {
	if old.Key != m.Key {
		out = append(out, fmt.Sprintf("%s has a new vote key, %s", m.Name, m.Key))
	}
	if old.Weight != m.Weight {
		out = append(out, fmt.Sprintf("%s has weight %d instead of %d", m.Name, m.Weight, old.Weight))
	}
	if old.Sponsor != m.Sponsor {
		out = append(out, fmt.Sprintf("%s has a new sponsor, %s", m.Name, m.Sponsor))
	}
	if old.Approver != m.Approver {
		out = append(out, fmt.Sprintf("%s approves committees with account %s instead of %s", m.Name, m.Member().ApprovalAccount(), old.ApprovalAccount()))
	}
	if old.NodeKey != m.NodeKey {
		out = append(out, fmt.Sprintf("%s has a new node key, %s", m.Name, m.NodeKey))
	}
	if !slices.Equal(old.Addresses, m.Addresses) {
		out = append(out, fmt.Sprintf("%s is at %s instead of %s", m.Name, addressText(m.Addresses), addressText(old.Addresses)))
	}
	return out
}

func addressText(addresses []string) string {
	return cmp.Or(strings.Join(addresses, ", "), "no address")
}

// weightWarnings names the validators on which the proposed committee depends alone.
func weightWarnings(p *api.Proposal) (out []string) {
	total, quorum, _ := Quorum(Weights(p))
	for _, m := range p.Members {
		switch {
		case m.Weight >= quorum:
			out = append(out, m.Name+" alone is a quorum, and can certify any payment and choose the next committee")
		case m.Weight > total-quorum:
			out = append(out, m.Name+" has at least a third of the weight, and can stop all payments")
		}
	}
	return out
}

// Weights returns the weights of a proposal's validators.
func Weights(p *api.Proposal) (weights []uint64) {
	for _, m := range p.Members {
		weights = append(weights, m.Weight)
	}
	return weights
}

// FeeText describes a fee and a surcharge, both in units.
func FeeText(fee, surcharge string) string {
	return fmt.Sprintf("%s units for each payment, and %s units more for one that creates an account", fee, surcharge)
}

// ReviewApproval verifies the proposal in an approval against a trusted network file, and describes it. It also returns
// the file with the approval's successions.
func ReviewApproval(trusted *netfile.File, a *api.Approval) (*netfile.File, *fastpay.Proposal, *api.Proposal, error) {
	network := trusted.Now()
	network.Successions = append(slices.Clip(network.Successions), a.Successions[min(len(network.Successions), len(a.Successions)):]...)
	rules, err := network.Rules()
	if err != nil {
		return nil, nil, nil, err
	}
	last := rules.Committees()[len(rules.Committees())-1]
	p, err := network.ParseProposal(last, a.Proposal)
	if err != nil {
		return nil, nil, nil, err
	}
	doc := api.ProposalOf(network, last, p)
	Review(&doc, Newest(network))
	return network, p, &doc, nil
}
