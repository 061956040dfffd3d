//go:build e2e

package vault

import (
	"bytes"
	"crypto/ecdsa"
	"math/big"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

const (
	people  = 3
	stake   = 100 // each person's initial balance, both inside and outside the vault
	genesis = 1_900_000_000
)

// scene is a vault on the embedded chain. Each person has money inside and outside, has approved the latter, and has an
// exit that is due.
type scene struct {
	version   Version
	keys      [people]*ecdsa.PrivateKey
	owners    [people]common.Address
	members   [2]*ecdsa.PrivateKey // a quorum requires both
	address   common.Address
	committee Committee
	id        common.Hash // of the committee

	chain *devchain.Chain
	node  *tempo.Chain
	sent  [people]uint64
}

func keyOf(t testing.TB, name string, i int) *ecdsa.PrivateKey {
	key, err := crypto.ToECDSA(crypto.Keccak256([]byte(name), []byte{byte(i)}))
	require.NoError(t, err)
	return key
}

func newScene(t testing.TB, version Version) *scene {
	s := &scene{version: version, committee: Committee{Start: genesis, End: 2 * genesis}}
	for i := range s.members {
		s.members[i] = keyOf(t, "member", i)
		s.committee.Members = append(s.committee.Members, Member(crypto.PubkeyToAddress(s.members[i].PublicKey), 1))
	}
	now := time.Unix(genesis, 0)
	cfg := devchain.DefaultConfig()
	cfg.Manual, cfg.Fork, cfg.Now = true, devchain.T12, func() time.Time { return now }
	cfg.Alloc = map[common.Address]map[common.Address]*uint256.Int{tempo.PathUSD: {}, tempo.AlphaUSD: {}}
	for i := range s.keys {
		s.keys[i] = keyOf(t, "owner", i)
		s.owners[i] = crypto.PubkeyToAddress(s.keys[i].PublicKey)
		cfg.Alloc[tempo.PathUSD][s.owners[i]], cfg.Alloc[tempo.AlphaUSD][s.owners[i]] = uint256.NewInt(2*stake), uint256.NewInt(1<<60)
	}
	var err error
	s.chain, err = devchain.New(cfg)
	require.NoError(t, err)
	s.address = crypto.CreateAddress(s.owners[0], 0)
	creation := tx76.Call{Input: EncodeCreation(s.committee, 1)}
	if version == V2 {
		s.address, creation = Address(s.committee, 1), tx76.Call{To: &Factory, Input: EncodeFactoryCall(s.committee, 1)}
	}
	s.node = s.chain.Dial(tempo.Options{Vault: s.address})
	s.run(t, 0, creation)
	for i, owner := range s.owners {
		s.run(t, i, tx76.Call{To: &tempo.PathUSD, Input: tempo.EncodeApprove(s.address, uint256.NewInt(2*stake))},
			tx76.Call{To: &s.address, Input: EncodeDeposit(tempo.PathUSD, big.NewInt(stake))},
			tx76.Call{To: &s.address, Input: version.EncodeRequestExit(tempo.PathUSD, owner)})
	}
	now = now.Add(time.Minute)
	s.id = common.Hash(s.view(t, s.address, call("idOf", s.committee)))
	return s
}

func (s *scene) close(t testing.TB) {
	s.node.Close()
	require.NoError(t, s.chain.Close())
}

// run mines a block with one person's calls, and reports whether they succeeded.
func (s *scene) run(t testing.TB, who int, calls ...tx76.Call) bool {
	tx := &tx76.Transaction{
		ChainID: devchain.DefaultConfig().ChainID, Gas: 15_000_000, MaxFeePerGas: *uint256.NewInt(devchain.MaxBaseFee),
		FeeToken: &tempo.AlphaUSD, Nonce: s.sent[who], Calls: calls,
	}
	s.sent[who]++
	var err error
	tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), s.keys[who])
	require.NoError(t, err)
	hash, err := s.node.Send(t.Context(), tx.Encode())
	require.NoError(t, err)
	_, err = s.chain.Mine()
	require.NoError(t, err)
	client := s.chain.Client()
	defer client.Close()
	var receipt struct{ Status string }
	require.NoError(t, client.CallContext(t.Context(), &receipt, "eth_getTransactionReceipt", hash))
	require.NotEmpty(t, receipt.Status)
	return receipt.Status == "0x1"
}

func (s *scene) view(t testing.TB, contract common.Address, input []byte) []byte {
	answer, err := s.node.View(t.Context(), contract, input)
	require.NoError(t, err)
	return answer
}

// hashOf hashes values as words. A string is replaced by its hash.
func hashOf(values ...any) common.Hash {
	var words []byte
	for _, value := range values {
		var word common.Hash
		switch v := value.(type) {
		case string:
			word = crypto.Keccak256Hash([]byte(v))
		case uint64:
			word = uint256.NewInt(v).Bytes32()
		case bool:
			if v {
				word[31] = 1
			}
		default:
			word = common.BytesToHash(v.(interface{ Bytes() []byte }).Bytes())
		}
		words = append(words, word[:]...)
	}
	return crypto.Keccak256Hash(words)
}

// idOf returns the id of any payment, even one without a valid envelope.
func (s *scene) idOf(p Payment) common.Hash {
	domain := hashOf("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)", "Allegro", strconv.Itoa(int(s.version)), devchain.DefaultConfig().ChainID, s.address)
	body := hashOf("Payment(bytes32 committee,address asset,address from,uint64 seq,address to,uint128 amount,bool payout,uint64 validBefore,Context context)"+
		"Context(bytes32 prev,uint64 restart,bytes32[] parents,bytes32 note)", s.id, p.Asset, p.From, p.Seq, p.To, p.Amount, p.Payout, p.ValidBefore, p.Context)
	if s.version == V2 {
		body = hashOf("Payment(bytes32 committee,address asset,address from,uint64 seq,address to,uint128 amount,uint128 fee,bool payout,uint64 validBefore,Context context)"+
			"Context(bytes32 prev,uint64 restart,bytes32[] parents,bytes32 note)", s.id, p.Asset, p.From, p.Seq, p.To, p.Amount, p.Fee, p.Payout, p.ValidBefore, p.Context)
	}
	return crypto.Keccak256Hash([]byte{0x19, 0x01}, domain[:], body[:])
}

// votes returns the votes of all validators for a digest.
func (s *scene) votes(t testing.TB, digest common.Hash) (votes []Vote) {
	for i, key := range s.members {
		signature, err := fastpay.SignForVault(digest, key)
		require.NoError(t, err)
		votes = append(votes, Vote{Signer: big.NewInt(int64(i)), R: common.Hash(signature[:32]), Vs: common.Hash(signature[32:])})
	}
	return votes
}

// certified returns a call of settle in which every payment has the votes of all validators, from a batch of two.
func (s *scene) certified(t testing.TB, list []Payment) []byte {
	var proofs []Proof
	for i, p := range list {
		other := common.Hash{1}
		for _, v := range s.votes(t, hashOf("allegro/v1/vault/votes", s.id, uint64(2), hashOf(other, s.idOf(p)))) {
			proofs = append(proofs, Proof{big.NewInt(int64(i)), v.Signer, big.NewInt(1), big.NewInt(2), []common.Hash{other}, v.R, v.Vs})
		}
	}
	return s.version.EncodeSettle(s.committee, list, nil, proofs)
}

// listIn returns the payments in a call of settle, or nil for any other call.
func (s *scene) listIn(input []byte) (list []Payment) {
	settle := s.version.artifact().ABI.Methods["settle"]
	arguments, is := bytes.CutPrefix(input, settle.ID)
	values, err := settle.Inputs.Unpack(arguments)
	if !is || err != nil {
		return nil
	}
	// The ABI package copies fields by position, and version 1 lacks one.
	for _, decoded := range reflect.ValueOf(values[1]).Seq2() {
		var p Payment
		for field, value := range decoded.Fields() {
			into := reflect.ValueOf(&p).Elem().FieldByName(field.Name)
			into.Set(value.Convert(into.Type()))
		}
		list = append(list, p)
	}
	return list
}

// audit requires that the vault holds the sum of its accounts, and that money has moved only through the given payments
// and the caller's own deposit or exit. It returns the number of settled payments.
func (s *scene) audit(t testing.TB, caller int, payments []Payment) (settled int) {
	var accounts [people]Account
	for i, owner := range s.owners {
		var err error
		accounts[i], err = DecodeAccount(s.view(t, s.address, EncodeAccount(tempo.PathUSD, owner)))
		require.NoError(t, err)
	}
	inside, outside := [people]int64{stake, stake, stake}, [people]int64{stake, stake, stake}
	var next [people]uint64
	for _, p := range payments {
		from, to := slices.Index(s.owners[:], p.From), slices.Index(s.owners[:], p.To)
		if p.Seq >= accounts[from].Next {
			continue
		}
		settled++
		next[from]++
		inside[from] -= p.Fee.Int64()
		outside[caller] += p.Fee.Int64()
		if inside[from] -= p.Amount.Int64(); p.Payout {
			outside[to] += p.Amount.Int64()
		} else {
			inside[to] += p.Amount.Int64()
		}
	}
	var sum uint64
	for i, a := range accounts {
		has := new(big.Int).SetBytes(s.view(t, tempo.PathUSD, tempo.EncodeBalanceOf(s.owners[i])))
		require.Equal(t, next[i], a.Next, "payments of person %d", i)
		require.Equal(t, inside[i]+outside[i], a.Balance.Int64()+has.Int64(), "all that person %d has", i)
		if i != caller {
			require.Equal(t, inside[i], a.Balance.Int64(), "vault balance of person %d", i)
		}
		sum += a.Balance.Uint64()
	}
	head, err := s.node.Header(t.Context(), tempo.Latest)
	require.NoError(t, err)
	backing, err := s.node.Backing(t.Context(), head, tempo.PathUSD)
	require.NoError(t, err)
	require.Equal(t, []uint64{sum, sum}, []uint64{backing.Held.Uint64(), backing.Owed.Uint64()})
	return settled
}

// FuzzCalldata sends the contract calls with changed, added or removed bytes. Random bytes would never pass the vote
// check, so the validators can collude and vote for the mutated payments.
func FuzzCalldata(f *testing.F) { fuzzCalldata(f, V2) }

func FuzzCalldataV1(f *testing.F) { fuzzCalldata(f, V1) }

func fuzzCalldata(f *testing.F, version Version) {
	s := newScene(f, version)
	f.Cleanup(func() { s.close(f) })
	var signed []Payment // the second one needs the money of the first
	for i, amount := range []int64{10, stake + 5} {
		p := Payment{Asset: tempo.PathUSD, From: s.owners[i], To: s.owners[i+1], Amount: big.NewInt(amount), Payout: i == 1, ValidBefore: s.committee.End}
		if p.Fee = new(big.Int); version == V2 {
			p.Fee.SetInt64(2)
		}
		var err error
		p.Signature, err = tx76.SignSecp256k1(s.idOf(p), s.keys[i])
		require.NoError(f, err)
		signed = append(signed, p)
	}
	votes := s.votes(f, hashOf("allegro/v1/vault/list", s.id, hashOf(s.idOf(signed[0]), s.idOf(signed[1]))))
	next := s.committee
	next.Start++
	appointment := s.votes(f, fastpay.VaultSuccessorDigest(s.id, common.Hash(s.view(f, s.address, call("idOf", next)))))
	calls := []struct {
		input     []byte
		certified []Payment
	}{
		{version.EncodeSettle(s.committee, signed, votes, nil), signed},
		{s.certified(f, signed), signed},
		{version.EncodeSettle(s.committee, signed, votes[:1], nil), nil},
		{EncodeDeposit(tempo.PathUSD, big.NewInt(7)), nil},
		{version.EncodeCompleteExit(tempo.PathUSD, s.owners[0]), nil},
		{EncodeAppoint(s.committee, next, appointment), nil},
	}
	for i, c := range calls {
		f.Add(uint8(i), uint8(0), uint16(0), []byte{}, uint16(0), false)
		for at := 4 + 31; at < len(c.input); at += 32 { // the lowest bit of every word
			f.Add(uint8(i), uint8(at), uint16(at), []byte{1}, uint16(0), i == 0)
		}
	}
	f.Fuzz(func(t *testing.T, which, who uint8, at uint16, change []byte, cut uint16, collude bool) {
		c, caller := calls[int(which)%len(calls)], int(who)%people
		from, change := int(at)%len(c.input), change[:min(len(change), 4096)]
		input := make([]byte, max(len(c.input), from+len(change)))
		copy(input, c.input)
		for i, b := range change {
			input[from+i] ^= b
		}
		input = input[:len(input)-int(cut)%len(input)]
		if list := s.listIn(input); collude && list != nil {
			input, c.certified = s.certified(t, list), signed
		}
		intact := bytes.Equal(input, c.input) && caller == 0
		if !s.run(t, caller, tx76.Call{To: &s.address, Input: input}) {
			require.False(t, intact, "the call as it was reverts")
			return // the state is unchanged
		}
		defer func() { s.close(t); s = newScene(t, version) }()
		if settled := s.audit(t, caller, c.certified); intact {
			require.Equal(t, len(c.certified), settled)
		}
	})
}
