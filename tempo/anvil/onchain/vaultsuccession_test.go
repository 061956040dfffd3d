//go:build e2e

package onchain_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"math/big"
	"slices"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
)

// eachValidator changes the config of each validator, after all other changes.
func eachValidator(change func(name string, c *validator.Config)) func(*testnet.Config) {
	return func(cfg *testnet.Config) {
		edit := cfg.EditValidator
		cfg.EditValidator = func(name string, c *validator.Config) {
			edit(name, c)
			change(name, c)
		}
	}
}

// choose makes all operators approve a next committee with the given members.
func (s *vaultNetwork) choose(members []netfile.Member, proofs map[netfile.Key][]byte) *fastpay.Committee {
	s.t.Helper()
	dave, start := s.Peer("dave").Validator, s.final().Time+uint64(2*maxLife/time.Second)
	p, err := dave.Propose(s.ctx, netfile.Committee{Epoch: s.Committee().Epoch() + 1, Start: start, End: 2 * start, Members: members}, proofs)
	require.NoError(s.t, err)
	for _, operator := range s.validators() {
		_, err := operator.Validator.Successions().Await(s.ctx, p.Hash())
		require.NoError(s.t, err)
		_, err = operator.Validator.Approve(s.ctx, p.Hash())
		require.NoError(s.t, err)
	}
	s.until("the choice", func() bool { return dave.Successions().Chosen() != nil })
	return p.Committee()
}

// activate advances the clock to the start of the next committee's epoch, and returns the rules that include the
// succession.
func (s *vaultNetwork) activate(next *fastpay.Committee) *fastpay.Rules {
	s.t.Helper()
	s.advanceClock(2 * maxLife)
	for _, p := range s.Peers {
		s.wait(p, "the succession", func(b *fastpay.Board) bool { _, known := b.Rules().Committee(next.ID()); return known })
	}
	return s.Peer("dave").Validator.Successions().Rules()
}

// Nora replaces Edgar. The first calls of appoint are lost, and the new committee refuses to vote until a later call is
// final.
func TestVaultCommitteeIsFollowed(t *testing.T) {
	t.Parallel()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	s := inVault(t, eachValidator(func(name string, c *validator.Config) {
		if name == "nora" {
			c.Signer = validator.NewKeySigner(key)
		}
	}))
	require.NoError(t, s.Add(s.ctx, "nora", p2p.RoleValidator))
	s.setBalance(testnet.FeeToken, s.sponsors["nora"], 100*testnet.Dollar)
	voter, err := testnet.VaultMember(key)
	require.NoError(t, err)
	nora := netfile.Member{
		Name: "nora", Key: netfile.Key(key.Public().(ed25519.PublicKey)), Weight: 1, NodeKey: voter,
		Sponsor: netfile.Address(crypto.PubkeyToAddress(s.sponsors["nora"].PublicKey)), Addresses: p2p.ForPeers(s.Peer("nora").Node.Addrs()),
	}
	stay := slices.DeleteFunc(slices.Clone(s.File().Committees[0].Members), func(m netfile.Member) bool { return m.Name == "edgar" })
	next := s.choose(append(stay, nora), map[netfile.Key][]byte{nora.Key: netfile.SignSeat(s.File().Chain.ID, nora, key)})
	s.waitStage(s.pay("alice", "bob", 4), fastpay.StageFinalized)

	s.swallow(true)
	rules := s.activate(next)
	require.NoError(t, s.Remove("edgar"))
	require.NoError(t, peer.CheckVault(s.ctx, s.chain, rules, next.Start()), "a peer that starts now")
	waiting, err := s.Peer("alice").Client.Pay(s.ctx, s.order("bob", 6))
	require.NoError(t, err)
	for _, p := range s.validators() {
		s.until("calls of "+p.Name, func() bool { return s.nodes[p.Name].swallowed() > 1 })
	}
	s.requireRefused(fastpay.TemporaryUnavailable, s.tx(waiting))

	s.swallow(false)
	s.waitStage(waiting, fastpay.StageFinalized)
	require.Equal(t, next.ID(), s.tx(waiting).CommitteeID())
	s.waitStage(s.pay("bob", "carol", 12), fastpay.StageFinalized)
	s.balances(map[string]uint64{"alice": 5, "bob": 3, "carol": 17})
	require.NoError(t, peer.CheckVault(s.ctx, s.chain, rules, next.Start()))
}

// trustingNode is a node that returns the first committee's epoch record for every committee.
type trustingNode struct {
	*tempo.Chain
	first common.Hash
}

func (c trustingNode) ViewAt(ctx context.Context, block tempo.Header, contract common.Address, input []byte) ([]byte, error) {
	if office := vault.EncodeOffice(c.first); bytes.HasPrefix(input, office[:4]) {
		input = office
	}
	return c.Chain.ViewAt(ctx, block, contract, input)
}

// Validators vote before the vault has registered their committee. Bob cannot settle his certificate, and it has
// expired by the time a stranger registers the committee from the succession.
func TestVaultLossIfTheSuccessorDoesNotWait(t *testing.T) {
	t.Parallel()
	s := inVault(t, eachValidator(func(_ string, c *validator.Config) {
		c.Chain = trustingNode{c.Chain.(*tempo.Chain), c.Rules.Committees()[0].ID()}
	}))
	rules := s.activate(s.choose(s.File().Committees[0].Members, nil))
	list := s.list("bob", s.pay("alice", "bob", 10))
	require.False(t, s.succeeded(s.settle(s.payer, list)), "the vault does not know who has voted")

	s.advanceClock(maxLife)
	input, gas := vaultlist.Appointment(s.Committee(), rules.Successions()[0])
	require.True(t, s.succeeded(s.send(s.payer, gas, tx76.Call{To: &s.vault, Input: input})))
	require.Equal(t, []vault.Result{vault.Expired}, s.results(list.Input()))
	s.balances(map[string]uint64{"alice": 15, "bob": 5})
}

// Dishonest validators register a different next committee with the contract than they announced to peers. No
// certificate of the announced committee could be settled, so no peer starts with it.
func TestVaultWithAnotherSuccessorIsRefused(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	first, next := s.Committee(), s.choose(s.File().Committees[0].Members, nil)
	other, err := fastpay.NewVaultCommitteeV2(next.ChainID(), next.Epoch(), next.Start(), next.End(), s.vault, []fastpay.Member{next.Member(0)})
	require.NoError(t, err)
	var votes []vault.Vote
	for i := range first.Len() {
		vote, err := s.signers[s.File().MemberName(first.ID(), i)].(*validator.KeySigner).SignVaultSuccessor(s.ctx, first.ID(), other.ID())
		require.NoError(t, err)
		votes = append(votes, vault.Vote{Signer: big.NewInt(int64(i)), R: common.Hash(vote[:32]), Vs: common.Hash(vote[32:])})
	}
	input := vault.EncodeAppoint(vaultlist.CommitteeOf(first), vaultlist.CommitteeOf(other), votes)
	require.True(t, s.succeeded(s.send(s.payer, 1_000_000, tx76.Call{To: &s.vault, Input: input})))
	require.ErrorIs(t, peer.CheckVault(s.ctx, s.chain, s.activate(next), next.Start()), peer.ErrWrongVault)
}
