package p2p_test

import (
	"crypto/ed25519"
	"fmt"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// A wallet learns of a new committee first, and dials its new validator. Whenever during the two hellos the validator
// learns of the committee too, it proves its vote key.
func TestNewValidatorProvesItsKeyAfterTheFirstHello(t *testing.T) {
	for step := range 10 {
		t.Run(fmt.Sprint(step), func(t *testing.T) {
			simulate(t, 1, func(s *simulation) {
				outside := p2p.NewForeignWorld(t)
				key, own := outside.Keys[0], p2p.NewWorld(t, 1).Rules
				succession := succeed(t, s.world, key)
				next := succession.Proposal().Committee()
				newcomer := s.start("newcomer", 0, func(c *p2p.Config) {
					c.Rules, c.ValidatorKey, c.SignHello = own, next.Key(0), outside.SignHello(0)
				})
				wallet := s.start("wallet", -1)
				learn := func(n *testNode, rules *fastpay.Rules) {
					require.NoError(t, rules.Succeed(succession))
					require.NoError(t, n.Join(next.ID()))
					require.NoError(t, n.SetMembers([]p2p.Member{{Key: next.Key(0), Name: "newcomer", Addrs: []string{newcomer.host.Addr()}}}))
				}
				learn(wallet, s.world.Rules)
				time.Sleep(time.Duration(step)*roundTrip/2 + roundTrip/4)
				learn(newcomer, own)
				s.until("the proof", time.Minute, func() bool { return wallet.Members(next.ID())[0].Reached() })
			})
		})
	}
}

// succeed returns the succession by which a world's only validator hands over to another key.
func succeed(t *testing.T, w *p2p.World, key ed25519.PrivateKey) *fastpay.Succession {
	last, member := w.Later, fastpay.Member{Key: [32]byte(key.Public().(ed25519.PublicKey)), Weight: 1}
	next, err := fastpay.NewCommittee(last.ChainID(), last.Epoch()+1, last.Start()+1, last.End(), fastpay.PaymentLane, []fastpay.Member{member})
	require.NoError(t, err)
	seat := fastpay.Seat{Name: "newcomer", Sponsor: common.Address{1}}
	seat.Proof = ed25519.Sign(key, fastpay.SeatDigest(last.ChainID(), member, seat).Bytes())
	content := fastpay.ProposalContent(last, next, []fastpay.Seat{seat})
	proposal, err := last.ParseProposal(fastpay.NewProposal(content, 0, ed25519.Sign(w.Keys[0], fastpay.ProposalDigest(content).Bytes())), nil)
	require.NoError(t, err)
	vote := ed25519.Sign(w.Keys[0], fastpay.SuccessionDigest(last.ID(), proposal.Hash()).Bytes())
	return last.NewSuccession(proposal, []fastpay.Word{{Signature: vote}})
}
