package succession_test

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/succession"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// testNetwork has four validators, whose keys are in signer order.
type testNetwork struct {
	t    *testing.T
	file *netfile.File
	keys []ed25519.PrivateKey
}

func newTestNetwork(t *testing.T) *testNetwork {
	f := &testNetwork{t: t, file: testnet.NewFile(netfile.PaymentLane, time.Second)}
	c := netfile.Committee{Epoch: 1, End: 1 << 40}
	for i := range byte(4) {
		key := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{i + 1}, ed25519.SeedSize))
		f.keys = append(f.keys, key)
		c.Members = append(c.Members, netfile.Member{Name: string('a' + rune(i)), Key: netfile.Key(key.Public().(ed25519.PublicKey)), Weight: 1, Sponsor: netfile.Address{i + 1}})
	}
	slices.SortFunc(f.keys, func(x, y ed25519.PrivateKey) int { return bytes.Compare(x[32:], y[32:]) })
	f.file.Committees = []netfile.Committee{c}
	return f
}

// peer returns the book of a peer that knows only the network file.
func (f *testNetwork) peer() *succession.Book {
	f.t.Helper()
	rules, err := f.file.Rules()
	require.NoError(f.t, err)
	return succession.New(f.file.Following(rules), rules, func(*fastpay.Succession) error { return nil })
}

// propose makes validator 0 propose the unchanged committee with a new start time.
func (f *testNetwork) propose(b *succession.Book, start uint64) *fastpay.Proposal {
	f.t.Helper()
	all := b.Network().AllCommittees()
	next := all[len(all)-1]
	next.Epoch, next.Start = next.Epoch+1, start
	c, seats, err := b.Network().Propose(next, nil)
	require.NoError(f.t, err)
	content := fastpay.ProposalContent(b.Last(), c, seats)
	digest := fastpay.ProposalDigest(content)
	require.NoError(f.t, b.Propose(fastpay.NewProposal(content, 0, ed25519.Sign(f.keys[0], digest[:]))))
	return b.Proposal(digest)
}

// vote adds the succession votes of some validators for the proposal that a book has chosen.
func (f *testNetwork) vote(b *succession.Book, p *fastpay.Proposal, members ...int) {
	f.t.Helper()
	for _, i := range members {
		digest := fastpay.SuccessionDigest(p.Predecessor(), p.Hash())
		require.NoError(f.t, b.Say(p.Hash(), fastpay.Word{Signer: uint64(i), Signature: ed25519.Sign(f.keys[i], digest[:])}))
	}
}

// poll makes one peer query another, which has proved a validator's key.
func (f *testNetwork) poll(to, from *succession.Book, member int) {
	f.t.Helper()
	req := to.Request()
	require.NoError(f.t, to.Take(req, from.Successors(req), f.keys[member].Public().(ed25519.PublicKey)))
}

// A peer that was offline for long learns the successions from any peer, and the next choice from the validators.
func TestOfflinePeerFollowsAfterItReturns(t *testing.T) {
	f := newTestNetwork(t)
	member, wallet := f.peer(), f.peer()
	for start := uint64(100); start < 400; start += 100 {
		p := f.propose(member, start)
		member.Choose(p)
		f.vote(member, p, 0, 1)
		require.NotEqual(t, p.Committee().ID(), member.Last().ID(), "two of four are no quorum")
		f.vote(member, p, 3)
		require.Equal(t, p.Committee().ID(), member.Last().ID())
	}
	f.poll(wallet, member, 0)
	require.Equal(t, member.Last().ID(), wallet.Last().ID())
	require.Equal(t, uint64(4), wallet.Last().Epoch())
	require.Len(t, wallet.Network().AllCommittees(), 4)

	// An exported file contains the same committees and has the same digest.
	data, err := wallet.Network().Now().Encode()
	require.NoError(t, err)
	again, err := netfile.Parse(data)
	require.NoError(t, err)
	require.Equal(t, f.file.Digest(), again.Digest())
	require.Len(t, again.AllCommittees(), 4)
}

// A dishonest validator cannot end a wallet's epoch early by reporting the chosen proposal with a false start.
func TestReportedStartNeedsAThirdOfTheWeight(t *testing.T) {
	f := newTestNetwork(t)
	member, wallet := f.peer(), f.peer()
	p := f.propose(member, 500)
	member.Choose(p)
	lie := p2p.SuccessionResponse{Chosen: p.Hash(), Start: 100}
	require.NoError(t, wallet.Take(wallet.Request(), lie, f.keys[0].Public().(ed25519.PublicKey)))
	f.poll(wallet, member, 1)
	require.Equal(t, wallet.Last().End(), wallet.Rules().End(wallet.Last()))
	f.poll(wallet, member, 2)
	require.Equal(t, uint64(500), wallet.Rules().End(wallet.Last()))
}

// A wallet trusts the validators' reports of the chosen proposal once they cannot all be dishonest. A validator that
// has read the choice from the chain ignores the reports.
func TestTrustedSourcesOfTheNextCommittee(t *testing.T) {
	f := newTestNetwork(t)
	wallet := f.peer()
	ends := func(b *succession.Book) uint64 {
		rules, err := f.file.Rules()
		require.NoError(t, err)
		at, _ := b.Rules().Relieved(rules.Committees()[0])
		return at
	}
	var members []*succession.Book
	for i, start := range []uint64{500, 600, 600, 500} {
		m := f.peer()
		m.Choose(f.propose(m, start))
		members = append(members, m)
		f.poll(wallet, m, i)
		require.Equal(t, []uint64{0, 0, 600, 500}[i], ends(wallet))
	}
	f.poll(members[1], members[0], 0)
	f.poll(members[1], members[3], 3)
	require.Equal(t, uint64(600), ends(members[1]))
}

// The book keeps one proposal per validator, plus all approved proposals.
func TestProposalFloodIsBounded(t *testing.T) {
	f := newTestNetwork(t)
	b := f.peer()
	kept := f.propose(b, 100)
	b.Approved([]fastpay.Approval{{Sponsor: common.Address{1}, Proposal: kept.Hash()}})
	for start := uint64(200); start < 230; start++ {
		f.propose(b, start)
	}
	require.Len(t, b.Proposals(), 2)
	require.NotNil(t, b.Proposal(kept.Hash()))
}

// A succession takes effect only after it was persisted.
func TestASuccessionIsDurableFirst(t *testing.T) {
	f := newTestNetwork(t)
	rules, err := f.file.Rules()
	require.NoError(t, err)
	full := errors.New("no space")
	b := succession.New(f.file.Following(rules), rules, func(*fastpay.Succession) error { return full })
	p := f.propose(b, 100)
	b.Choose(p)
	f.vote(b, p, 0, 1)
	digest := fastpay.SuccessionDigest(p.Predecessor(), p.Hash())
	err = b.Say(p.Hash(), fastpay.Word{Signer: 2, Signature: ed25519.Sign(f.keys[2], digest[:])})
	require.ErrorIs(t, err, succession.ErrStore)
	require.ErrorIs(t, err, full)
	require.Len(t, rules.Committees(), 1)
}

// A forged succession is an error.
func TestForgedSuccession(t *testing.T) {
	f := newTestNetwork(t)
	member, wallet := f.peer(), f.peer()
	p := f.propose(member, 100)
	member.Choose(p)
	f.vote(member, p, 0, 1, 2)
	req := wallet.Request()
	resp := member.Successors(req)
	resp.Successions[0] = slices.Clone(resp.Successions[0])
	resp.Successions[0][len(resp.Successions[0])-1] ^= 1
	require.ErrorIs(t, wallet.Take(req, resp, nil), fastpay.InvalidFormat)
	require.Equal(t, uint64(1), wallet.Last().Epoch())
	require.Empty(t, member.Successors(p2p.SuccessionRequest{Committee: common.Hash{1}}).Successions, "of another network")
}
