package p2ptest

import (
	"crypto/ed25519"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// Succession returns the succession by which the only validator of a committee hands over to a new vote key.
func Succession(t testing.TB, last *fastpay.Committee, oldKey, newKey ed25519.PrivateKey) *fastpay.Succession {
	t.Helper()
	member := fastpay.Member{Key: [32]byte(newKey.Public().(ed25519.PublicKey)), Weight: 1}
	next, err := fastpay.NewCommittee(last.ChainID(), last.Epoch()+1, last.Start()+1, last.End(), fastpay.PaymentLane, []fastpay.Member{member})
	if err != nil {
		t.Fatal(err)
	}
	seat := fastpay.Seat{Name: "newcomer", Sponsor: common.Address{1}}
	seat.Proof = ed25519.Sign(newKey, fastpay.SeatDigest(last.ChainID(), member, seat).Bytes())
	content := fastpay.ProposalContent(last, next, []fastpay.Seat{seat})
	proposal, err := last.ParseProposal(fastpay.NewProposal(content, 0, ed25519.Sign(oldKey, fastpay.ProposalDigest(content).Bytes())), nil)
	if err != nil {
		t.Fatal(err)
	}
	vote := ed25519.Sign(oldKey, fastpay.SuccessionDigest(last.ID(), proposal.Hash()).Bytes())
	return last.NewSuccession(proposal, []fastpay.Word{{Signature: vote}})
}
