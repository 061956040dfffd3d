package planner

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

var (
	asset = common.HexToAddress("0x20c0000000000000000000000000000000000001")
	alice = common.HexToAddress("0xa11ce")
	bob   = common.HexToAddress("0xb0b")
)

// world is a committee of four and a planner on a frozen clock. Every account holds 100
// units and has paid nothing yet.
type world struct {
	*Planner
	committee *fastpay.Committee
	keys      []ed25519.PrivateKey // by signer index
	refusal   error                // returned for every transfer
	onRead    func()               // called for every lane that is read, if not nil
}

// newWorld returns a planner for four validators. The first ones have the given weights, and the others 1.
func newWorld(t *testing.T, weights ...uint64) *world {
	t.Helper()
	w := &world{}
	for i := range 4 {
		seed := sha256.Sum256(fmt.Appendf(nil, "member %d", i))
		w.keys = append(w.keys, ed25519.NewKeyFromSeed(seed[:]))
	}
	slices.SortFunc(w.keys, func(a, b ed25519.PrivateKey) int {
		return bytes.Compare(a.Public().(ed25519.PublicKey), b.Public().(ed25519.PublicKey))
	})
	var members []fastpay.Member
	for _, k := range w.keys {
		members = append(members, fastpay.Member{Key: [32]byte(k.Public().(ed25519.PublicKey)), Weight: 1})
	}
	for i, weight := range weights {
		members[i].Weight = weight
	}
	var err error
	w.committee, err = fastpay.NewCommittee(1337, 1, 0, 100_000, fastpay.PaymentLane, members)
	require.NoError(t, err)
	rules, err := fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{w.committee},
		Assets:     []fastpay.Asset{{Address: asset, MinAmount: *uint256.NewInt(1)}},
		MaxFees:    []uint256.Int{*uint256.NewInt(1_000)},
		MinSettle:  60, DefaultLife: 600, MaxLife: 3_600,
	})
	require.NoError(t, err)
	frozen := time.Unix(1_000, 0)
	now := func() time.Time { return frozen }
	r, err := replica.New(replica.Config{Rules: rules, Limits: fastpay.DefaultBoardLimits(), Now: now, Jitter: func() float64 { return 0 }})
	require.NoError(t, err)
	w.Planner = New(Config{Rules: rules, Replica: r, Chain: w, Now: now})
	return w
}

// pinAndTake pins a block with the given chain time, and takes the turn.
func (w *world) pinAndTake(t *testing.T, number, at uint64) *Turn {
	t.Helper()
	w.Pin(fastpay.Block{Number: number, Hash: common.Hash{byte(number)}, Time: at}, nil, true, w.cfg.Now())
	turn, err := w.Take(t.Context())
	require.NoError(t, err)
	return turn
}

func (w *world) AccountAt(context.Context, uint64, common.Hash, common.Address, common.Address, uint256.Int) (uint256.Int, uint64, *tx76.Outcome, error) {
	if w.onRead != nil {
		w.onRead()
	}
	return *uint256.NewInt(100), 0, nil, nil
}

func (w *world) RefusalAt(context.Context, uint64, common.Hash, common.Address, common.Address, common.Address) (refusal, err error) {
	return w.refusal, nil
}

// Take waits for the first block, and its error says so.
func TestNothingIsPlannedBeforeTheChainWasSeen(t *testing.T) {
	w := newWorld(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := w.Take(ctx)
	require.ErrorIs(t, err, context.Canceled)
	require.ErrorContains(t, err, "no finalized block has been received yet")
}

// A first plan has slot 0, no parents and the default lifetime, and comes with the account's funds.
func TestAPlanIsAnEnvelopeToSign(t *testing.T) {
	w := newWorld(t)
	turn := w.pinAndTake(t, 7, 1_000)
	defer turn.Release()
	order := Order{To: bob, Asset: asset, Amount: *uint256.NewInt(60), Parents: Parents{Auto: true}, Note: "rent"}
	env, funds, err := turn.Plan(t.Context(), alice, order)
	require.NoError(t, err)
	require.NoError(t, w.cfg.Rules.CheckEnvelope(&env))
	lane := fastpay.Lane{ChainID: 1337, Asset: asset, Sender: alice}
	require.Equal(t, fastpay.Envelope{
		ChainID: 1337, CommitteeID: w.committee.ID(), Asset: asset, Sender: alice, Prev: lane.Genesis(), Recipient: bob,
		Amount: *uint256.NewInt(60), MaxFee: *uint256.NewInt(1_000), ValidBefore: 1_600, Note: sha256.Sum256([]byte("rent")),
	}, env)
	require.Equal(t, uint64(100), funds.Confirmed.Uint64())

	order.Amount = *uint256.NewInt(101)
	_, funds, err = turn.Plan(t.Context(), alice, order)
	require.ErrorIs(t, err, fastpay.InsufficientFunds)
	require.Equal(t, int64(100), funds.Spendable.Int64(), "the funds are returned with the error")
	order.Asset = alice
	_, _, err = turn.Plan(t.Context(), alice, order)
	require.ErrorIs(t, err, fastpay.NotPaymentTx)
}

// Pin does not wait for a turn in progress. The next turn reads again every account that any of the pinned blocks
// touched.
func TestPinsArePutTogether(t *testing.T) {
	w := newWorld(t)
	turn := w.pinAndTake(t, 1, 1_000)
	for _, owner := range []common.Address{alice, bob} {
		_, err := turn.Funds(t.Context(), owner, asset)
		require.NoError(t, err)
	}
	w.Pin(fastpay.Block{Number: 2, Time: 1_005}, []common.Address{alice}, false, w.cfg.Now())
	w.Pin(fastpay.Block{Number: 3, Time: 1_010}, nil, false, w.cfg.Now())
	w.Pin(fastpay.Block{Number: 2, Time: 1_005}, nil, false, w.cfg.Now())
	require.Equal(t, uint64(1), turn.planner.snap.Block().Number)
	turn.Release()
	turn, err := w.Take(t.Context())
	require.NoError(t, err)
	require.Equal(t, uint64(3), w.snap.Block().Number)
	require.Equal(t, 1, w.snap.Len(), "bob's lane is kept, alice's is read again")
	w.Pin(fastpay.Block{Number: 4, Time: 1_015}, make([]common.Address, fastpay.MaxSnapshot+1), false, w.cfg.Now())
	turn.Release()
	turn, err = w.Take(t.Context())
	require.NoError(t, err)
	defer turn.Release()
	require.Zero(t, w.snap.Len(), "too many accounts to remember: all are read again")
}

// Decide applies the validators' rules, including the token's policy, to a signed payment. A recorded promise counts
// for the next plan.
func TestDecisionIsPredicted(t *testing.T) {
	w := newWorld(t)
	turn := w.pinAndTake(t, 1, 1_000)
	defer func() { turn.Release() }()
	key, err := crypto.ToECDSA(bytes.Repeat([]byte{1}, 32))
	require.NoError(t, err)
	from := crypto.PubkeyToAddress(key.PublicKey)
	plan := func() *fastpay.Tx {
		env, _, err := turn.Plan(t.Context(), from, Order{To: bob, Asset: asset, Amount: *uint256.NewInt(60), Parents: Parents{Auto: true}})
		require.NoError(t, err)
		tx, err := w.cfg.Rules.SignTx(env, key)
		require.NoError(t, err)
		return tx
	}
	w.refusal = errors.New("the issuer paused the token")
	_, err = turn.Decide(t.Context(), plan())
	require.ErrorIs(t, err, fastpay.NotPaymentTx)
	require.ErrorContains(t, err, "the issuer paused the token")

	w.refusal = nil
	turn.Release()
	turn = w.pinAndTake(t, 2, 1_005) // policies are read again
	promise, err := turn.Decide(t.Context(), plan())
	require.NoError(t, err)
	require.NoError(t, turn.Record(promise))
	_, _, err = turn.Plan(t.Context(), from, Order{To: bob, Asset: asset, Amount: *uint256.NewInt(60), Parents: Parents{Auto: true}})
	require.ErrorIs(t, err, fastpay.InsufficientFunds)
	funds, err := turn.Funds(t.Context(), from, asset)
	require.NoError(t, err)
	require.Equal(t, uint64(2), funds.Block.Number)
	require.Zero(t, funds.Nonce, "nothing is on the chain yet")
	require.Equal(t, int64(60), funds.CertifiedOut.Int64())
}

// credit adds a certified payment to alice from the account whose key repeats the given byte.
func (w *world) credit(t *testing.T, from byte, amount, validBefore uint64) fastpay.ID {
	t.Helper()
	return w.creditTo(t, alice, from, amount, validBefore)
}

// creditTo is like credit for any payee.
func (w *world) creditTo(t *testing.T, payee common.Address, from byte, amount, validBefore uint64) fastpay.ID {
	t.Helper()
	key, err := crypto.ToECDSA(bytes.Repeat([]byte{from}, 32))
	require.NoError(t, err)
	env := fastpay.Envelope{
		ChainID: 1337, CommitteeID: w.committee.ID(), Asset: asset, Sender: crypto.PubkeyToAddress(key.PublicKey), Recipient: payee,
		Amount: *uint256.NewInt(amount), MaxFee: *uint256.NewInt(1_000), ValidBefore: validBefore,
	}
	env.Prev = env.Lane().Genesis()
	tx, err := w.cfg.Rules.SignTx(env, key)
	require.NoError(t, err)
	require.NoError(t, w.cfg.Replica.AddPayment(fastpay.Payment{Tx: tx}))
	root, err := fastpay.BatchRoot([]fastpay.ID{tx.ID()})
	require.NoError(t, err)
	for signer := range 3 {
		digest := fastpay.BatchDigest(w.committee.ID(), w.committee.Key(signer), 1, root)
		batch, err := fastpay.NewBatch(w.committee, signer, []fastpay.ID{tx.ID()}, ed25519.Sign(w.keys[signer], digest[:]))
		require.NoError(t, err)
		require.NoError(t, w.cfg.Replica.GossipBatch("peer", batch))
	}
	return tx.ID()
}

// A credit that expires too soon cannot fund a payment. It is neither counted nor cited, and does not block the other
// credits.
func TestACreditThatEndsTooSoonIsNotSpendable(t *testing.T) {
	w := newWorld(t)
	turn := w.pinAndTake(t, 1, 1_000)
	defer turn.Release()
	w.credit(t, 1, 50, 1_064)
	lasting := w.credit(t, 2, 20, 1_065)
	funds, err := turn.Funds(t.Context(), alice, asset)
	require.NoError(t, err)
	require.Equal(t, []string{"20", "120", "120"}, []string{funds.CertifiedIn.String(), funds.Spendable.String(), funds.SpendableInAll.String()})
	env, _, err := turn.Plan(t.Context(), alice, Order{To: bob, Asset: asset, Amount: *uint256.NewInt(120), Parents: Parents{Auto: true}})
	require.NoError(t, err)
	require.Equal(t, []fastpay.ID{lasting}, env.Parents)
	require.Equal(t, uint64(1_065), env.ValidBefore)
}

// now is the weighted median of the validators' reports. Dishonest reports cannot move it before the block's time or far
// ahead of the own clock.
func TestMembersTimeIsBounded(t *testing.T) {
	for _, tc := range []struct {
		name    string
		reports []uint64
		want    uint64
		weights []uint64
	}{
		{"no reports", nil, 1_000, nil},
		{"all agree", []uint64{1_002, 1_002, 1_002}, 1_002, nil},
		{"one of four lies low", []uint64{0, 1_001, 1_002, 1_002}, 1_002, nil},
		{"the only one lies low", []uint64{0}, 1_000, nil},
		{"the only one lies high", []uint64{1 << 40}, 1_000 + clockSlack, nil},
		{"a light one lies high", []uint64{1 << 40, 1_002}, 1_002, []uint64{1, 3}},
		{"three light ones lie low", []uint64{1_002, 0, 0, 0}, 1_002, []uint64{7}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newWorld(t, tc.weights...)
			turn := w.pinAndTake(t, 1, 1_000)
			defer turn.Release()
			for signer, reported := range tc.reports {
				view := fastpay.HeadView{Height: 1, FinalizedHeight: 1, Time: reported}
				digest := fastpay.HeadDigest(w.committee, signer, view)
				h, err := fastpay.NewHead(w.committee, signer, view, ed25519.Sign(w.keys[signer], digest[:]))
				require.NoError(t, err)
				require.NoError(t, w.cfg.Replica.GossipHead("peer", h))
			}
			require.Equal(t, tc.want, turn.now())
		})
	}
}

func TestExpiryNamesAMaxLifeThatIsTooShort(t *testing.T) {
	turn := newWorld(t).pinAndTake(t, 1, 1_000)
	defer turn.Release()
	rules := turn.planner.cfg.Rules
	last := 1_000 + rules.MaxLife() - rules.MinSettle() - 2*clockSlack
	_, err := turn.expiry(fastpay.Plan{}, last)
	require.NoError(t, err)
	_, err = turn.expiry(fastpay.Plan{}, last+1)
	require.ErrorIs(t, err, fastpay.TemporaryUnavailable)
	require.ErrorContains(t, err, fmt.Sprintf("requires a max_life_seconds of %d,", rules.MaxLife()+1))
}

// The expiry is the default lifetime, shortened by cited credits and the committee's end, and never too short to
// settle.
func TestExpiryKeepsToEveryLimit(t *testing.T) {
	w := newWorld(t)
	for i, tc := range []struct {
		name        string
		now, credit uint64
		want        uint64
	}{
		{"default", 1_000, 0, 1_600},
		{"a credit ends earlier", 1_000, 1_200, 1_200},
		{"a credit ends later", 1_000, 9_000, 1_600},
		{"the committee ends", 99_900, 0, 100_000},
		{"a credit ends too soon", 1_000, 1_060, 0},
		{"the committee ends too soon", 99_950, 0, 0},
	} {
		turn := w.pinAndTake(t, uint64(i+1), tc.now)
		got, err := turn.expiry(fastpay.Plan{Expiry: tc.credit}, tc.now)
		turn.Release()
		if tc.want == 0 {
			require.ErrorIs(t, err, fastpay.TemporaryUnavailable, tc.name)
			continue
		}
		require.NoError(t, err, tc.name)
		require.Equal(t, tc.want, got, tc.name)
	}
}

// A decision that needs more state than a snapshot holds is refused temporarily instead of looping forever.
func TestReadingComesToAnEnd(t *testing.T) {
	w := newWorld(t)
	turn := w.pinAndTake(t, 1, 1_000)
	defer turn.Release()
	asked := 0
	err := turn.withState(t.Context(), func(*fastpay.Ledger) error {
		need := &fastpay.NeedError{}
		for range 4_096 {
			asked++
			need.Lanes = append(need.Lanes, fastpay.Lane{ChainID: 1337, Asset: asset, Sender: common.BigToAddress(big.NewInt(int64(asked)))})
		}
		return need
	})
	require.ErrorIs(t, err, fastpay.TemporaryUnavailable)
	require.ErrorContains(t, err, "wait until incoming payments are executed")
	require.LessOrEqual(t, w.snap.Len(), fastpay.MaxSnapshot)
}

// A chain without ExitingAt works for ordinary accounts. In a vault the planner names the missing method.
func TestAMissingCapabilityIsNamed(t *testing.T) {
	w := newWorld(t)
	require.NoError(t, w.Err())

	member := fastpay.Member{Key: w.committee.Member(0).Key, Weight: 1, NodeKey: [32]byte{31: 1}}
	committee, err := fastpay.NewVaultCommittee(1337, 1, 0, 100_000, common.Address{1}, []fastpay.Member{member})
	require.NoError(t, err)
	cfg := w.cfg
	cfg.Rules, err = fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{committee}, Assets: cfg.Rules.Assets(), MaxFees: []uint256.Int{{}},
		MinSettle: 60, DefaultLife: 600, MaxLife: 3_600,
	})
	require.NoError(t, err)
	w.Planner = New(cfg)
	require.ErrorContains(t, w.Err(), "ExitingAt")
	turn := w.pinAndTake(t, 1, 1_000)
	defer turn.Release()
	_, err = turn.Funds(t.Context(), alice, asset)
	require.ErrorIs(t, err, w.Err())
}

// A peer that plans no payments never takes a turn, and a few busy accounts can cause any number of outcomes.
func TestIdlePlannerRetainsBoundedProgress(t *testing.T) {
	const half = fastpay.MaxSnapshot/2 + 1
	for _, step := range []tx76.Progress{{Outcomes: make([]tx76.Outcome, half)}, {Balances: make([]tx76.BalanceChange, half)}} {
		w := newWorld(t)
		w.Follow(fastpay.Block{Number: 1}, step, w.cfg.Now())
		require.False(t, w.next.forget)
		w.Follow(fastpay.Block{Number: 2}, step, w.cfg.Now())
		require.True(t, w.next.forget)
		require.Zero(t, len(w.next.step.Outcomes)+len(w.next.step.Balances))
	}
}

// A payment of a new payer arrives during every read of the chain. The funds include the payments that preceded the call.
func TestFundsAreReadWhilePaymentsKeepArriving(t *testing.T) {
	w := newWorld(t)
	turn := w.pinAndTake(t, 1, 1_000)
	defer turn.Release()
	var payers byte
	w.onRead = func() {
		payers++
		require.Less(t, payers, byte(100), "the reads do not end")
		w.credit(t, payers, 1, 2_000)
	}
	w.onRead()
	for range 3 {
		before := int64(payers)
		funds, err := turn.Funds(t.Context(), alice, asset)
		require.NoError(t, err)
		require.Equal(t, before, funds.CertifiedIn.Int64())
	}
}
