package netfile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/holiman/uint256"
)

// checkCommittees checks the committees and their order.
func checkCommittees(committees []Committee, lane Lane, fees Fees) error {
	if len(committees) == 0 {
		return fmt.Errorf("no committee: list the validators under [[committee]]")
	}
	if len(committees) > lane.kind().maxCommittees {
		return fmt.Errorf("%d committees with lane %q: a vault accepts a later committee only with the signatures of the previous one: "+
			"list only the first, and let its running validators choose the next (allegro committee propose)", len(committees), lane)
	}
	for i, c := range committees {
		if err := c.check(lane, fees); err != nil {
			return fmt.Errorf("committee of epoch %d: %w", c.Epoch, err)
		}
		if i == 0 {
			continue
		}
		last := committees[i-1]
		if c.Epoch <= last.Epoch {
			return fmt.Errorf("committee of epoch %d is listed after epoch %d: epochs must be ascending", c.Epoch, last.Epoch)
		}
		if c.Start < last.End {
			return fmt.Errorf("committee of epoch %d starts at %d, before epoch %d ends at %d: let it start at %d or later", c.Epoch, c.Start, last.Epoch, last.End, last.End)
		}
	}
	return nil
}

func (c Committee) check(lane Lane, fees Fees) error {
	if c.Start >= c.End {
		return fmt.Errorf("start %d is not before end %d", c.Start, c.End)
	}
	if len(c.Members) == 0 || len(c.Members) > fastpay.MaxMembers {
		return fmt.Errorf("%d members: list between 1 and %d under [[committee.member]]", len(c.Members), fastpay.MaxMembers)
	}
	for _, most := range fees.MaxFeePerGas {
		if tip, fee := uint256.Int(c.TipPerGas), uint256.Int(most); tip.Gt(&fee) {
			return fmt.Errorf("tip_per_gas %s is above %s of fees.max_fee_per_gas, which pays for it: a node refuses such payments", c.TipPerGas, most)
		}
	}
	names, keys, peers := make(map[string]bool), make(map[Key]string), make(map[string]string)
	for _, m := range c.Members {
		if err := checkName("member: name", m.Name); err != nil {
			return err
		}
		name := strings.ToLower(m.Name)
		if names[name] {
			return fmt.Errorf("member %s: two members have this name: rename one", m.Name)
		}
		names[name] = true
		peer, err := m.check(lane)
		if err != nil {
			return fmt.Errorf("member %s: %w", m.Name, err)
		}
		if other, taken := keys[m.Key]; taken {
			return fmt.Errorf("member %s: member %s has the same key: keys must be unique", m.Name, other)
		}
		keys[m.Key] = m.Name
		shared := func(other Member) bool {
			return other.Key != m.Key && (other.Approver == m.Approver || other.Sponsor == m.Approver)
		}
		if m.Approver != (Address{}) && slices.ContainsFunc(c.Members, shared) {
			return fmt.Errorf("member %s: approver %s also belongs to another member: each needs its own account", m.Name, m.Approver)
		}
		if other, taken := peers[peer]; taken && peer != "" {
			return fmt.Errorf("member %s: peer id %s also belongs to member %s: peer ids must be unique", m.Name, peer, other)
		}
		peers[peer] = m.Name
	}
	return nil
}

// check validates one member and returns the peer id in its addresses, or "" if it has no addresses.
func (m Member) check(lane Lane) (peer string, err error) {
	none, nodeKey := Key{}, lane.kind().nodeKey
	switch {
	case m.Key == none:
		return "", fmt.Errorf("key is missing: expected its Ed25519 vote key, 0x and 64 hex digits")
	case m.Weight == 0 || m.Weight > fastpay.MaxWeight:
		return "", fmt.Errorf("weight is %d: must be between 1 and 2^32", m.Weight)
	case nodeKey != "" && m.NodeKey == none:
		return "", fmt.Errorf("node_key is missing: lane %q needs %s", lane, nodeKey)
	case nodeKey == "" && m.NodeKey != none:
		return "", fmt.Errorf("node_key must be empty with lane %q", lane)
	case m.Sponsor == Address{}:
		return "", fmt.Errorf("sponsor is missing: set it to the account that pays the gas of the validator's transactions")
	}
	seen := make(map[string]bool)
	for _, addr := range m.Addresses {
		id, err := peerOf(addr)
		if err != nil {
			return "", err
		}
		if seen[addr] {
			return "", fmt.Errorf("address %q is listed twice: remove one", addr)
		}
		seen[addr] = true
		if peer != "" && id != peer {
			return "", fmt.Errorf("address %q has a different peer id than the member's first address: all must have the same", addr)
		}
		peer = id
	}
	return peer, nil
}
