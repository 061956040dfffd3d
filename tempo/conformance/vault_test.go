//go:build e2e

package conformance_test

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"math/big"
	"slices"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// exitDelay is how long an exit from the tests' vaults takes, in seconds.
const exitDelay = 1000

// vaultFixture is a vault on a chain, with the committee that votes for its payments.
type vaultFixture struct {
	*chain
	version   vault.Version
	address   common.Address
	committee *fastpay.Committee
	keys      []ed25519.PrivateKey // by signer index
	sent      map[common.Address]uint64
}

// vaultVersions are the versions of the contract. Unless a case says otherwise, their rules are the same.
var vaultVersions = []vault.Version{vault.V1, vault.V2}

// withContracts returns the chains that run contracts.
func withContracts() []kind { return kindsWith(func(k kind) bool { return k.contracts }) }

// inEmptyVaults runs a case in a new vault of each version, on the given kinds of chain.
func inEmptyVaults(t *testing.T, some []kind, versions []vault.Version, run func(t *testing.T, s *vaultFixture)) {
	for _, version := range versions {
		t.Run(fmt.Sprintf("version %d", version), func(t *testing.T) {
			among(t, some, func(t *testing.T, c *chain) { run(t, newVaultFixture(t, c, version)) })
		})
	}
}

// inVaults runs a case for both versions on every chain that runs contracts. There are four validators, of which three
// are a quorum. Alice has 15 dollars in the vault, Bob has 5, and neither has money outside.
func inVaults(t *testing.T, run func(t *testing.T, s *vaultFixture)) {
	inVaultsOf(t, vaultVersions, run)
}

// inVaultsV2 is inVaults for a rule that only version 2 has.
func inVaultsV2(t *testing.T, run func(t *testing.T, s *vaultFixture)) {
	inVaultsOf(t, []vault.Version{vault.V2}, run)
}

func inVaultsOf(t *testing.T, versions []vault.Version, run func(t *testing.T, s *vaultFixture)) {
	inEmptyVaults(t, withContracts(), versions, func(t *testing.T, s *vaultFixture) {
		s.deposit(s.alice, dollars(15))
		s.deposit(s.bob, dollars(5))
		run(t, s)
	})
}

// newVaultFixture deploys an empty vault on a chain.
func newVaultFixture(t *testing.T, c *chain, version vault.Version) *vaultFixture {
	s := &vaultFixture{chain: c, version: version, address: vault.Factory, sent: make(map[common.Address]uint64)}
	s.committee, s.keys = s.newCommittee(1, "member", 4)
	s.create(exitDelay, 1, 1, 1, 1)
	return s
}

// create creates a vault for the first members of s.committee with the given weights, and makes it the vault of s. The
// transaction has the gas limit that vault deploy asks for, which must be close to what it uses.
func (s *vaultFixture) create(delay uint64, weights ...uint64) {
	s.t.Helper()
	var members []fastpay.Member
	for i, weight := range weights {
		members = append(members, s.committee.Member(i))
		members[i].Weight = weight
	}
	build := func() *fastpay.Committee { return s.committeeOf(1, s.committee.Start(), s.committee.End(), members) }
	if s.version == vault.V1 {
		s.address = s.nextContract(s.carol)
	} else {
		s.address = vaultlist.Address(build(), delay)
	}
	s.committee = build()
	to, input, gas := vaultlist.Creation(s.committee, delay)
	creation := tx76.Call{To: to, Input: input}
	gas, err := s.node.GasLimit(s.t.Context(), s.carol.address, creation, gas)
	require.NoError(s.t, err)
	tx := s.draft(s.carol, creation)
	tx.Gas = gas
	r := s.run(tx, s.carol)
	require.Equal(s.t, types.ReceiptStatusSuccessful, r.Status, "gas %d of %d", r.GasUsed, gas)
	require.InEpsilon(s.t, gas, r.GasUsed, 0.15)
	code, err := s.eth.CodeAt(s.t.Context(), s.address, nil)
	require.NoError(s.t, err)
	require.Equal(s.t, s.version.CodeHash(), crypto.Keccak256Hash(code))
}

// creation returns the call that creates a vault with any arguments.
func (s *vaultFixture) creation(c vault.Committee, delay uint64) tx76.Call {
	if s.version == vault.V1 {
		return tx76.Call{Input: vault.EncodeCreation(c, delay)}
	}
	return call(vault.Factory, vault.EncodeFactoryCall(c, delay))
}

// newContract has Bob create a contract, and returns its address.
func (s *vaultFixture) newContract(code []byte) common.Address {
	s.t.Helper()
	address := s.nextContract(s.bob)
	require.True(s.t, s.calls(s.bob, tx76.Call{Input: code}))
	return address
}

func (s *vaultFixture) committeeOf(epoch, start, end uint64, members []fastpay.Member) *fastpay.Committee {
	build := fastpay.NewVaultCommitteeV2
	if s.version == vault.V1 {
		build = fastpay.NewVaultCommittee
	}
	c, err := build(s.id, epoch, start, end, s.address, members)
	require.NoError(s.t, err)
	return c
}

// requestExit and completeExit return the two calls of an owner's exit.
func (s *vaultFixture) requestExit(owner person) tx76.Call {
	return call(s.address, s.version.EncodeRequestExit(tempo.PathUSD, owner.address))
}

func (s *vaultFixture) completeExit(owner person) tx76.Call {
	return call(s.address, s.version.EncodeCompleteExit(tempo.PathUSD, owner.address))
}

// newCommittee returns a committee that is active from now on, and its validators' keys.
func (s *vaultFixture) newCommittee(epoch uint64, name string, members int) (*fastpay.Committee, []ed25519.PrivateKey) {
	byKey := make(map[[32]byte]ed25519.PrivateKey)
	var all []fastpay.Member
	for i := range members {
		key := ed25519.NewKeyFromSeed(crypto.Keccak256([]byte(name), []byte{byte(i)}))
		voter, err := fastpay.VaultKey(key)
		require.NoError(s.t, err)
		m := fastpay.Member{Key: [32]byte(key.Public().(ed25519.PublicKey)), Weight: 1, NodeKey: fastpay.VaultVoter(voter)}
		byKey[m.Key] = key
		all = append(all, m)
	}
	slices.SortFunc(all, func(a, b fastpay.Member) int { return bytes.Compare(a.Key[:], b.Key[:]) })
	now := s.head().Time
	c := s.committeeOf(epoch, now, now+100_000, all)
	var keys []ed25519.PrivateKey
	for _, m := range all {
		keys = append(keys, byKey[m.Key])
	}
	return c, keys
}

// inContract converts a committee to the contract's representation.
func (s *vaultFixture) inContract(c *fastpay.Committee) vault.Committee {
	out := vault.Committee{Body: c.VaultBody(), Start: c.Start(), End: c.End()}
	for i := range c.Len() {
		m := c.Member(i)
		out.Members = append(out.Members, vault.Member(common.Address(m.NodeKey[12:]), uint32(m.Weight)))
	}
	return out
}

// draft returns a person's next transaction.
func (s *vaultFixture) draft(from person, calls ...tx76.Call) *tx76.Transaction {
	tx := draft(s.sent[from.address], calls...)
	tx.Gas = 29_000_000 // anvil charges more for code than a node does
	s.sent[from.address]++
	return tx
}

// run sends a transaction, produces a block and returns the receipt.
func (s *vaultFixture) run(tx *tx76.Transaction, from person) *types.Receipt {
	s.t.Helper()
	hash := s.send(s.sponsored(tx, from))
	s.mine()
	r, err := s.eth.TransactionReceipt(s.t.Context(), hash)
	require.NoError(s.t, err)
	return r
}

// calls runs calls from a person, and reports whether they succeeded.
func (s *vaultFixture) calls(from person, calls ...tx76.Call) bool {
	s.t.Helper()
	return s.run(s.draft(from, calls...), from).Status == types.ReceiptStatusSuccessful
}

func (s *vaultFixture) deposit(who person, amount *uint256.Int) {
	s.t.Helper()
	require.True(s.t, s.calls(who, call(tempo.PathUSD, tempo.EncodeApprove(s.address, amount)), call(s.address, vault.EncodeDeposit(tempo.PathUSD, amount.ToBig()))))
}

// inside returns a person's account in the vault.
func (s *vaultFixture) inside(who person) vault.Account {
	s.t.Helper()
	a, err := vault.DecodeAccount(s.view(s.address, vault.EncodeAccount(tempo.PathUSD, who.address)))
	require.NoError(s.t, err)
	return a
}

// requireInside checks the balances in the vault, in dollars.
func (s *vaultFixture) requireInside(alice, bob, carol uint64) {
	s.t.Helper()
	for i, who := range []person{s.alice, s.bob, s.carol} {
		require.Equal(s.t, dollars([]uint64{alice, bob, carol}[i]).Dec(), s.inside(who).Balance.String(), "person %d", i)
	}
}

// order is a signed payment.
type order struct {
	vault.Payment
	id fastpay.ID
}

// order signs a payment.
func (s *vaultFixture) order(from, to person, seq uint64, amount *uint256.Int, change ...func(*fastpay.Envelope)) order {
	s.t.Helper()
	e := fastpay.Envelope{
		ChainID: s.id, CommitteeID: s.committee.ID(), Asset: tempo.PathUSD, Sender: from.address, Seq: seq, Prev: common.Hash{1},
		Recipient: to.address, Amount: *amount, Parents: []fastpay.ID{{2}, {3}}, ValidBefore: s.head().Time + 500, Note: common.Hash{4},
	}
	for _, f := range change {
		f(&e)
	}
	id := s.committee.TxID(&e)
	signature, err := tx76.SignSecp256k1(id, from.key)
	require.NoError(s.t, err)
	return order{id: id, Payment: vault.Payment{
		Asset: e.Asset, From: e.Sender, Seq: e.Seq, To: e.Recipient, Amount: e.Amount.ToBig(), Fee: e.Fee.ToBig(), Payout: e.Payout,
		ValidBefore: e.ValidBefore, Context: e.VaultContext(), Signature: signature,
	}}
}

// votes returns the given validators' signatures on a whole list.
func (s *vaultFixture) votes(list []order, signers ...int) []vault.Vote {
	s.t.Helper()
	var ids []fastpay.ID
	for _, o := range list {
		ids = append(ids, o.id)
	}
	var votes []vault.Vote
	for _, i := range signers {
		signature, err := s.committee.SignList(s.keys[i], ids)
		require.NoError(s.t, err)
		votes = append(votes, vault.Vote{Signer: big.NewInt(int64(i)), R: common.Hash(signature[:32]), Vs: common.Hash(signature[32:])})
	}
	return votes
}

// proofs returns one validator's votes for the payments at the given indexes, from a batch that also contains other
// payments.
func (s *vaultFixture) proofs(list []order, signer int, places ...int) []vault.Proof {
	s.t.Helper()
	ids := []fastpay.ID{{1}, {0x80}, {0xff}}
	for _, i := range places {
		ids = append(ids, list[i].id)
	}
	batch, err := fastpay.SignBatch(s.committee, signer, ids, s.keys[signer])
	require.NoError(s.t, err)
	var proofs []vault.Proof
	for _, i := range places {
		at := slices.Index(batch.IDs(), list[i].id)
		c := batch.Certificate(at)
		index, count, path, signature := c.Proof()
		proofs = append(proofs, vault.Proof{
			Payment: big.NewInt(int64(i)), Signer: big.NewInt(int64(signer)), Index: big.NewInt(int64(index)), Count: big.NewInt(int64(count)),
			Path: path, R: common.Hash(signature[:32]), Vs: common.Hash(signature[32:]),
		})
	}
	return proofs
}

// settle settles payments with the votes of the first three validators, and returns the contract's result for each.
func (s *vaultFixture) settle(list ...order) []vault.Result {
	s.t.Helper()
	results, ok := s.settleBy(s.committee, list, s.votes(list, 0, 1, 2), nil)
	require.True(s.t, ok)
	return results
}

// settleBy simulates a call of settle and then sends it. It returns false if the call reverts.
func (s *vaultFixture) settleBy(c *fastpay.Committee, list []order, votes []vault.Vote, proofs []vault.Proof) ([]vault.Result, bool) {
	s.t.Helper()
	var payments []vault.Payment
	for _, o := range list {
		payments = append(payments, o.Payment)
	}
	input := s.version.EncodeSettle(s.inContract(c), payments, votes, proofs)
	out, err := s.eth.CallContract(s.t.Context(), ethereum.CallMsg{To: &s.address, Data: input}, nil)
	ok := s.calls(s.carol, call(s.address, input))
	require.Equal(s.t, err == nil, ok, "simulation and execution differ: %v", err)
	if !ok {
		return nil, false
	}
	results, err := vault.DecodeSettle(out)
	require.NoError(s.t, err)
	return results, true
}

// The demo scene: Alice pays Bob 10 dollars, which Bob immediately spends. One list settles both payments.
func TestVaultScene(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		t1, t2 := s.order(s.alice, s.bob, 0, dollars(10)), s.order(s.bob, s.carol, 0, dollars(10))
		require.Equal(t, []vault.Result{vault.Funds, vault.Settled}, s.settle(t2, t1), "the child first is left out, and loses nothing")
		s.requireInside(5, 15, 0)
		require.Equal(t, []vault.Result{vault.Turn, vault.Settled}, s.settle(t1, t2))
		s.requireInside(5, 5, 10)
		require.EqualValues(t, 1, s.inside(s.alice).Next)
	})
}

// A payment that cannot be settled is skipped with a reason, and changes no balance.
func TestVaultRefuses(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		now := s.head().Time
		var refused []order
		var want []vault.Result
		try := func(why vault.Result, from person, seq uint64, amount *uint256.Int, change ...func(*fastpay.Envelope)) *order {
			refused, want = append(refused, s.order(from, s.carol, seq, amount, change...)), append(want, why)
			return &refused[len(refused)-1]
		}
		try(vault.Turn, s.alice, 1, dollars(1))
		try(vault.Funds, s.alice, 0, dollars(16))
		try(vault.Expired, s.alice, 0, dollars(1), func(e *fastpay.Envelope) { e.ValidBefore = now })
		try(vault.Expired, s.alice, 0, dollars(1), func(e *fastpay.Envelope) { e.ValidBefore = s.committee.End() + 1 })
		try(vault.Malformed, s.alice, 0, dollars(0))
		try(vault.Malformed, s.alice, 0, dollars(1), func(e *fastpay.Envelope) { e.Recipient = common.Address{} })
		try(vault.Malformed, s.alice, 0, dollars(1), func(e *fastpay.Envelope) { e.Asset = s.bob.address })
		try(vault.Funds, s.alice, 0, dollars(1), func(e *fastpay.Envelope) { e.Asset = noToken })
		bobs := s.order(s.bob, s.carol, 0, dollars(1))
		try(vault.Signature, s.alice, 0, dollars(1)).Signature = bobs.Signature
		keyless := try(vault.Signature, s.alice, 0, dollars(1))
		keyless.Signature = append(append([]byte{4}, s.alice.address[:]...), keyless.Signature...) // signed by an access key, which can be revoked
		require.Equal(t, want, s.settle(refused...))

		results, ok := s.settleBy(s.committee, []order{bobs}, s.votes([]order{bobs}, 0, 1), nil)
		require.True(t, ok)
		require.Equal(t, []vault.Result{vault.Votes}, results, "two of four are no quorum")
		s.requireInside(15, 5, 0)
	})
}

// A vote is valid for one list and one committee, and each validator counts once.
func TestVaultVotes(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		list := []order{s.order(s.alice, s.bob, 0, dollars(1)), s.order(s.bob, s.carol, 0, dollars(2))}
		reverts := func(why string, list []order, votes []vault.Vote, proofs []vault.Proof) {
			t.Helper()
			_, ok := s.settleBy(s.committee, list, votes, proofs)
			require.False(t, ok, why)
		}
		votes := s.votes(list, 0, 1, 2)
		reverts("a list without one of its payments", list[:1], votes, nil)
		reverts("a list in another order", []order{list[1], list[0]}, votes, nil)
		more := slices.Clone(list)
		more[0].Amount = big.NewInt(15_000_000)
		reverts("another amount", more, votes, nil)
		reverts("a duplicate validator", list, []vault.Vote{votes[0], votes[1], votes[1]}, nil)
		reverts("a vote with the wrong signer", list, []vault.Vote{votes[0], {Signer: votes[1].Signer, R: votes[2].R, Vs: votes[2].Vs}}, nil)
		reverts("a validator with both a list vote and a proof", list, votes[:2], s.proofs(list, 1, 0))
		proof := s.proofs(list, 2, 0, 1)
		reverts("a vote for another payment", list, votes[:2], []vault.Proof{{
			Payment: big.NewInt(1), Signer: proof[0].Signer, Index: proof[0].Index, Count: proof[0].Count, Path: proof[0].Path, R: proof[0].R, Vs: proof[0].Vs,
		}})
		reverts("votes in another order", list, votes[:2], []vault.Proof{proof[1], proof[0]})
		stranger, _ := s.newCommittee(1, "stranger", 4)
		_, ok := s.settleBy(stranger, list, votes, nil)
		require.False(t, ok, "an unregistered committee")
		s.requireInside(15, 5, 0)

		// Bob settles his payment with the single votes that he holds, because no validator signed a list for him.
		alone := list[:1]
		results, ok := s.settleBy(s.committee, alone, nil, slices.Concat(s.proofs(alone, 0, 0), s.proofs(alone, 1, 0), s.proofs(alone, 3, 0)))
		require.True(t, ok)
		require.Equal(t, []vault.Result{vault.Settled}, results)
		s.requireInside(14, 6, 0)
		// Votes of both kinds add up.
		list[0] = s.order(s.alice, s.carol, 1, dollars(1))
		results, ok = s.settleBy(s.committee, list, s.votes(list, 0, 1), s.proofs(list, 2, 1))
		require.True(t, ok)
		require.Equal(t, []vault.Result{vault.Votes, vault.Settled}, results)
		s.requireInside(14, 4, 2)
	})
}

// A payout reaches the payee's account outside the vault. If that transfer is impossible, the payee is credited inside.
func TestVaultPayout(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		out := func(e *fastpay.Envelope) { e.Payout = true }
		toToken := func(e *fastpay.Envelope) { out(e); e.Recipient = tempo.BetaUSD } // a token's address cannot receive transfers
		list := []order{s.order(s.alice, s.carol, 0, dollars(4), out), s.order(s.alice, s.carol, 1, dollars(1), toToken)}
		if s.fork == "T12" {
			refuse := call(tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(0, 1, common.Address{}))
			require.True(t, s.calls(s.bob, refuse))
			list = append(list, s.order(s.alice, s.bob, 2, dollars(2), out))
		}
		for _, r := range s.settle(list...) {
			require.Equal(t, vault.Settled, r)
		}
		s.has(s.carol, dollars(4))
		require.Equal(t, dollars(1).Dec(), s.inside(person{address: tempo.BetaUSD}).Balance.String())
		if s.fork == "T12" {
			s.has(s.bob, dollars(0))
			s.requireInside(8, 7, 0)
		} else {
			s.requireInside(10, 5, 0)
		}
	})
}

// Only the owner can exit, and the delay exceeds the lifetime of any certificate.
func TestVaultExit(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		s.skipLive("it sets the chain's time")
		request, exit := s.requestExit(s.alice), s.completeExit(s.alice)
		require.False(t, s.calls(s.bob, request), "only the owner can exit")
		before := s.order(s.alice, s.bob, 0, dollars(10), func(e *fastpay.Envelope) { e.ValidBefore = s.head().Time + exitDelay })
		require.True(t, s.calls(s.alice, request))
		asked := s.head().Time
		require.Equal(t, asked+exitDelay, s.inside(s.alice).Exit)
		require.False(t, s.calls(s.alice, exit), "not at once")
		require.Equal(t, []vault.Result{vault.Settled}, s.settle(before), "payments certified earlier come first")
		s.mineAt(asked + exitDelay - 2)
		require.False(t, s.calls(s.alice, exit), "a second too early")
		require.True(t, s.calls(s.alice, exit))
		s.has(s.alice, dollars(5))
		s.requireInside(0, 15, 0)
		require.Equal(t, uint64(1), s.inside(s.alice).Next, "no payment can come again")
		require.Zero(t, s.inside(s.alice).Exit)
		s.deposit(s.alice, dollars(5))
		s.requireInside(5, 15, 0)
	})
}

// A quorum registers the next committee, once. The old committee's certificates expire with its epoch.
func TestVaultSuccession(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		first, keys := s.committee, s.keys
		next, nextKeys := s.newCommittee(2, "successor", 3)
		other, _ := s.newCommittee(2, "rival", 3)
		votes := func(for_ *fastpay.Committee, signers ...int) (votes []vault.Vote) {
			for _, i := range signers {
				key, err := fastpay.VaultKey(keys[i])
				require.NoError(t, err)
				signature, err := fastpay.SignForVault(fastpay.VaultSuccessorDigest(first.ID(), for_.ID()), key)
				require.NoError(t, err)
				votes = append(votes, vault.Vote{Signer: big.NewInt(int64(i)), R: common.Hash(signature[:32]), Vs: common.Hash(signature[32:])})
			}
			return votes
		}
		appoint := func(by, c *fastpay.Committee, votes []vault.Vote) bool {
			return s.calls(s.carol, call(s.address, vault.EncodeAppoint(s.inContract(by), s.inContract(c), votes)))
		}
		require.False(t, appoint(first, next, votes(next, 0, 1)), "no quorum")
		require.False(t, appoint(first, next, votes(other, 0, 1, 2)), "votes for another one")
		late := s.order(s.alice, s.bob, 0, dollars(1), func(e *fastpay.Envelope) { e.ValidBefore = next.Start() + 100 })
		require.True(t, appoint(first, next, votes(next, 0, 1, 3)))
		require.False(t, appoint(first, other, votes(other, 0, 1, 2)), "there is one successor")
		end, relieved, err := vault.DecodeOffice(s.view(s.address, vault.EncodeOffice(first.ID())))
		require.NoError(t, err)
		require.Equal(t, []any{next.Start(), true}, []any{end, relieved})
		require.Equal(t, []vault.Result{vault.Expired}, s.settle(late), "it expires after its committee's epoch")
		s.committee, s.keys = next, nextKeys
		require.Equal(t, []vault.Result{vault.Settled}, s.settle(s.order(s.alice, s.bob, 0, dollars(1))))
		s.requireInside(14, 6, 0)
	})
}

// A deposit requires the caller's approval and a valid token, and is credited to the caller.
func TestVaultDeposit(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		s.give(tempo.PathUSD, s.carol.address, dollars(3))
		s.mine()
		deposit := func(asset common.Address, amount *uint256.Int) tx76.Call {
			return call(s.address, vault.EncodeDeposit(asset, amount.ToBig()))
		}
		approve := call(tempo.PathUSD, tempo.EncodeApprove(s.address, dollars(2)))
		require.False(t, s.calls(s.carol, deposit(tempo.PathUSD, dollars(1))), "nothing is approved")
		require.False(t, s.calls(s.carol, approve, deposit(tempo.PathUSD, dollars(3))), "more than is approved")
		require.False(t, s.calls(s.carol, approve, deposit(tempo.PathUSD, dollars(0))))
		require.False(t, s.calls(s.carol, deposit(s.bob.address, dollars(1))), "no token")
		require.False(t, s.calls(s.carol, deposit(noToken, dollars(1))), "no token that there is")
		require.True(t, s.calls(s.carol, approve, deposit(tempo.PathUSD, dollars(2))))
		require.True(t, s.calls(s.carol, transfer(person{address: s.address}, dollars(1))), "money sent there has no owner")
		s.requireInside(15, 5, 2)
	})
}

// TestVaultGas measures the gas of a payment between existing accounts, by batch size. It shows the cost of any change
// to the contract.
func TestVaultGas(t *testing.T) {
	inEmptyVaults(t, named("anvil T4"), vaultVersions, func(t *testing.T, s *vaultFixture) {
		s.deposit(s.alice, dollars(15))
		s.deposit(s.bob, dollars(5))
		s.settle(s.order(s.alice, s.bob, 0, dollars(1))) // the first payment initializes a storage slot
		seq := uint64(1)
		for _, want := range map[vault.Version][]struct{ payments, gas uint64 }{
			vault.V1: {{1, 89_876}, {10, 24_541}, {100, 18_095}},
			vault.V2: {{1, 91_847}, {10, 26_001}, {100, 19_533}},
		}[s.version] {
			var list []order
			for range want.payments {
				list = append(list, s.order(s.alice, s.bob, seq, uint256.NewInt(1)))
				seq++
			}
			var payments []vault.Payment
			for _, o := range list {
				payments = append(payments, o.Payment)
			}
			r := s.run(s.draft(s.carol, call(s.address, s.version.EncodeSettle(s.inContract(s.committee), payments, s.votes(list, 0, 1, 2), nil))), s.carol)
			t.Logf("each of %d payments takes %d gas", want.payments, r.GasUsed/want.payments)
			require.InEpsilon(t, want.gas, r.GasUsed/want.payments, 0.01, "gas of each of %d payments", want.payments)
		}
		require.Equal(t, seq, s.inside(s.alice).Next)
	})
}
