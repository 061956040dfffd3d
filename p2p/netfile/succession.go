package netfile

import (
	"cmp"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// Succession is an encoded [fastpay.Succession]. Its text form is 0x and hex digits.
type Succession []byte

// MarshalText returns the text in lower case.
func (s Succession) MarshalText() ([]byte, error) { return []byte("0x" + hex.EncodeToString(s)), nil }

// UnmarshalText parses a succession, which [File.Validate] verifies.
func (s *Succession) UnmarshalText(text []byte) error {
	digits, ok := strings.CutPrefix(strings.TrimSpace(string(text)), "0x")
	raw, err := hex.DecodeString(digits)
	if !ok || err != nil {
		return fmt.Errorf("%.20q is not a succession: expected 0x and hex digits, as allegro committee export writes it", text)
	}
	*s = raw
	return nil
}

// Following returns a copy of the file that includes every committee that is added to rules, now or later.
func (f *File) Following(rules *fastpay.Rules) *File {
	next := *f
	next.liveRules = rules
	return &next
}

// Now returns a copy of the file whose Successions are up to date, ready to be written for a new peer.
func (f *File) Now() *File {
	next := *f
	if next.liveRules != nil {
		next.Successions = nil
		for _, s := range next.liveRules.Successions() {
			next.Successions = append(next.Successions, s.Encode())
		}
		next.liveRules = nil
	}
	return &next
}

// SuccessionsName is the name of the file in a peer's database directory that lists the successions it has received,
// one per line.
const SuccessionsName = "successions"

// Continue returns the file extended by the successions that a peer has stored in dir. It returns f itself if dir has
// none, or fewer than f.
func (f *File) Continue(dir string) (*File, error) {
	text, err := os.ReadFile(filepath.Join(dir, SuccessionsName))
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return nil, err
	}
	next := *f
	next.Successions = nil
	for _, line := range strings.Fields(string(text)) {
		var s Succession
		if err := s.UnmarshalText([]byte(line)); err != nil {
			return nil, err
		}
		next.Successions = append(next.Successions, s)
	}
	if len(next.Successions) < len(f.Successions) {
		return f, nil
	}
	if err := next.check(); err != nil {
		return nil, fmt.Errorf("network file contradicts the committee changes stored in %s: restore this peer's previous network file: %w",
			filepath.Join(dir, SuccessionsName), err)
	}
	return &next, nil
}

// AllCommittees returns the file's committees followed by their successors, in order of epoch. The caller owns the
// slice, but not the member lists in it.
func (f *File) AllCommittees() []Committee {
	all := slices.Clone(f.Committees)
	for _, s := range f.Now().Successions {
		p, err := fastpay.ProposalOf(s)
		if err != nil {
			break // the file is not valid
		}
		all = append(all, committeeOf(p))
	}
	return all
}

// committeeOf converts a proposed committee to its form in a network file.
func committeeOf(p *fastpay.Proposal) Committee {
	c := p.Committee()
	out := Committee{Epoch: c.Epoch(), Start: c.Start(), End: c.End(), Fee: Amount(c.Fees().Base), Surcharge: Amount(c.Fees().Surcharge)}
	if gas := c.Gas(); gas != defaultGas {
		out.GasLimit, out.TipPerGas = gas.Limit, Amount(gas.Tip)
	}
	for i, seat := range p.Seats() {
		m := c.Member(i)
		out.Members = append(out.Members, Member{
			Name: seat.Name, Key: m.Key, Weight: m.Weight, NodeKey: m.NodeKey, Sponsor: Address(seat.Sponsor), Addresses: seat.Addresses,
			Approver: Address(seat.Approver()),
		})
	}
	return out
}

// Propose validates the next committee and returns it with its seats, in the form that a proposal needs. proofs maps
// vote keys to their signatures of their seats: see [fastpay.Seat].
func (f *File) Propose(next Committee, proofs map[Key][]byte) (*fastpay.Committee, []fastpay.Seat, error) {
	if err := next.check(f.Chain.Lane, f.Fees); err != nil {
		return nil, nil, err
	}
	c, err := f.committee(next)
	if err != nil {
		return nil, nil, err
	}
	var seats []fastpay.Seat
	for _, m := range bySigner(next.Members) {
		seat := fastpay.Seat{Name: m.Name, Sponsor: common.Address(m.Sponsor), Addresses: m.Addresses, Proof: proofs[m.Key]}
		seats = append(seats, seat.WithApprover(common.Address(m.Approver)))
	}
	return c, seats, nil
}

// SignSeat signs a member's seat with its vote key: see [fastpay.SeatDigest].
func SignSeat(chainID uint64, m Member, key ed25519.PrivateKey) []byte {
	digest := fastpay.SeatDigest(chainID, fastpay.Member{Key: m.Key, NodeKey: m.NodeKey},
		fastpay.Seat{Name: m.Name, Sponsor: common.Address(m.Sponsor), Addresses: m.Addresses})
	return ed25519.Sign(key, digest[:])
}

// ParseProposal decodes and verifies a proposal for the successor of the last committee.
func (f *File) ParseProposal(last *fastpay.Committee, raw []byte) (*fastpay.Proposal, error) {
	p, err := last.ParseProposal(raw, f.Sponsors(last.ID()))
	if err != nil {
		return nil, err
	}
	if err := committeeOf(p).check(f.Chain.Lane, f.Fees); err != nil {
		return nil, fmt.Errorf("proposal: %w", err)
	}
	return p, nil
}

// ParseSuccession decodes and verifies a succession from the last committee to the next.
func (f *File) ParseSuccession(last *fastpay.Committee, raw []byte) (*fastpay.Succession, error) {
	parse := last.ParseSuccession
	if p, err := fastpay.ProposalOf(raw); err == nil && slices.Contains(f.Recoveries, p.Hash()) {
		parse = last.ParseRecovery
	}
	s, err := parse(raw)
	if err != nil {
		return nil, err
	}
	if err := committeeOf(s.Proposal()).check(f.Chain.Lane, f.Fees); err != nil {
		return nil, fmt.Errorf("succession: %w", err)
	}
	return s, nil
}

// Sponsors returns the sponsors of a committee's members, by signer index.
func (f *File) Sponsors(committeeID common.Hash) []common.Address {
	var out []common.Address
	for _, m := range f.MembersOf(committeeID) {
		out = append(out, common.Address(m.Sponsor))
	}
	return out
}

// Approvers returns the accounts that approve proposals for a committee's members, by signer index.
func (f *File) Approvers(committeeID common.Hash) []common.Address {
	var out []common.Address
	for _, m := range f.MembersOf(committeeID) {
		out = append(out, m.ApprovalAccount())
	}
	return out
}

// ApprovalAccount returns the member's Approver, or its Sponsor if it has none.
func (m Member) ApprovalAccount() common.Address {
	return common.Address(cmp.Or(m.Approver, m.Sponsor))
}

// applySuccessions verifies the file's successions and adds their committees to r.
func (f *File) applySuccessions(r *fastpay.Rules) error {
	for i, raw := range f.Successions {
		committees := r.Committees()
		s, err := f.ParseSuccession(committees[len(committees)-1], raw)
		if err == nil {
			err = r.Succeed(s)
		}
		if err != nil {
			return fmt.Errorf("succession %d: %w", i+1, err)
		}
	}
	for _, hash := range f.Recoveries {
		if !slices.ContainsFunc(r.Successions(), func(s *fastpay.Succession) bool { return s.Proposal().Hash() == hash }) {
			return fmt.Errorf("recovery %s is not among the successions", hash)
		}
	}
	return nil
}
