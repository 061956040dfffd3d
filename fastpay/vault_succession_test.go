package fastpay

import (
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
)

// vaultProposal proposes three new validators for a vault. Their sponsors are consecutive accounts, starting at
// sponsors.
func (n *network) vaultProposal(t testing.TB, vault common.Address, sponsors int) *Proposal {
	t.Helper()
	all, keys := members(20, equalWeights(3))
	var seats []Seat
	for i, key := range keys {
		voter, err := VaultKey(key)
		noError(t, err)
		all[i].NodeKey = VaultVoter(voter)
		seat := Seat{Name: fmt.Sprintf("new-%d", i), Sponsor: account(sponsors + i)}
		digest := SeatDigest(testChainID, all[i], seat)
		seat.Proof = ed25519.Sign(key, digest[:])
		seats = append(seats, seat)
	}
	next, err := NewVaultCommittee(testChainID, 2, epochEnd-1, 2*epochEnd, vault, all)
	noError(t, err)
	p, err := decodeContent(ProposalContent(n.c, next, seats))
	noError(t, err)
	return p
}

// vaultVotes returns a quorum's succession votes for a proposal.
func (n *network) vaultVotes(t testing.TB, p *Proposal) (out []Word) {
	t.Helper()
	for i, key := range n.keys[n.c.ID()][:3] {
		voter, err := VaultKey(key)
		noError(t, err)
		forVault, err := SignForVault(VaultSuccessorDigest(n.c.ID(), p.Committee().ID()), voter)
		noError(t, err)
		digest := SuccessionDigest(n.c.ID(), p.Hash())
		out = append(out, Word{uint64(i), append(ed25519.Sign(key, digest[:]), forVault[:]...)})
	}
	return out
}

type vaultChangeVector struct {
	After      committeeVector `json:"after"`
	Proposal   common.Hash     `json:"proposal"`
	Succession hexutil.Bytes   `json:"succession"`
}

func vectorOfVaultChange(t testing.TB, n *network) vaultChangeVector {
	p := n.vaultProposal(t, theVault, 50)
	s, err := n.c.ParseSuccession(n.c.NewSuccession(p, n.vaultVotes(t, p)).Encode())
	noError(t, err)
	return vaultChangeVector{vectorOfCommittee(p.Committee()), p.Hash(), s.Encode()}
}

// Peers accept no succession that the contract would refuse, and none whose seats the validators have not signed.
func TestVaultSuccessionRefusals(t *testing.T) {
	n := newVaultNetwork(t)
	p, reseated, elsewhere := n.vaultProposal(t, theVault, 50), n.vaultProposal(t, theVault, 60), n.vaultProposal(t, common.Address{7}, 50)
	equal(t, "what the contract knows of a committee with other seats", reseated.Committee().ID(), p.Committee().ID())
	good, foreign := n.vaultVotes(t, p), n.vaultVotes(t, elsewhere)
	ending := func(forVault []byte) []Word {
		return []Word{good[0], good[1], {2, slices.Concat(good[2].Signature[:64], forVault)}}
	}
	for name, tc := range map[string]struct {
		proposal *Proposal
		words    []Word
		want     string
	}{
		"nothing for the contract":           {p, ending(nil), "has 64 bytes: must have 128"},
		"another member's for the contract":  {p, ending(good[1].Signature[64:]), "vault signature of validator 2 does not verify"},
		"another successor for the contract": {p, ending(foreign[2].Signature[64:]), "vault signature of validator 2 does not verify"},
		"no member":                          {p, []Word{{4, good[0].Signature}}, "signer 4 is not in committee"},
		"no quorum":                          {p, good[:2], "the quorum is 3"},
		"other seats":                        {reseated, good, "validator 0 does not verify"},
		"another vault":                      {elsewhere, foreign, "it uses vault"},
	} {
		_, err := n.c.ParseSuccession(encode(&successionBody{tc.proposal.content, tc.words}))
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %q", name, err, tc.want)
		}
	}
}
