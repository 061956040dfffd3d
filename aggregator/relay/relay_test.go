//go:build e2e

package relay

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	asset = common.HexToAddress("0x20c0000000000000000000000000000000000001")
	bob   = common.HexToAddress("0xb0b")
)

// world is a relay with four validators that the test controls. Every account has 100 units and no payments.
type world struct {
	*Relay
	t         *testing.T
	committee *fastpay.Committee
	keys      []ed25519.PrivateKey // by signer index

	mu        sync.Mutex // guards the fields below
	connected []int      // signers
	answer    func(ctx context.Context, signer int, tx *fastpay.Tx) (p2p.SubmitResult, error)
	asked     []int
	published []fastpay.Payment
	elsewhere []*fastpay.QC // returned by sync
	used      *tx76.Outcome // outcome of every lane's first slot; nil if it is unused
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, connected: []int{0, 1, 2, 3}}
	w.answer = func(_ context.Context, signer int, tx *fastpay.Tx) (p2p.SubmitResult, error) {
		return w.vote(signer, tx), nil
	}
	var members []fastpay.Member
	for i := range 4 {
		seed := sha256.Sum256(fmt.Appendf(nil, "member %d", i))
		w.keys = append(w.keys, ed25519.NewKeyFromSeed(seed[:]))
	}
	slices.SortFunc(w.keys, func(a, b ed25519.PrivateKey) int {
		return bytes.Compare(a.Public().(ed25519.PublicKey), b.Public().(ed25519.PublicKey))
	})
	for _, k := range w.keys {
		members = append(members, fastpay.Member{Key: [32]byte(k.Public().(ed25519.PublicKey)), Weight: 1})
	}
	var err error
	w.committee, err = fastpay.NewCommittee(1337, 1, 0, 100_000, fastpay.PaymentLane, members)
	require.NoError(t, err)
	rules, err := fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{w.committee}, Assets: []fastpay.Asset{{Address: asset, MinAmount: *uint256.NewInt(1)}},
		MaxFees: []uint256.Int{*uint256.NewInt(1_000)}, MinSettle: 60, DefaultLife: 600, MaxLife: 3_600,
	})
	require.NoError(t, err)
	r, err := replica.New(replica.Config{Rules: rules, Limits: fastpay.DefaultBoardLimits(), Now: time.Now, Jitter: func() float64 { return 0 }})
	require.NoError(t, err)
	w.Relay = New(Config{Rules: rules, Replica: r, Node: w, Chain: w, Now: time.Now})
	w.block(1, 1_000)
	return w
}

// block adds a finalized block.
func (w *world) block(number, at uint64) {
	b := fastpay.Block{Number: number, Hash: common.Hash{byte(number)}, Time: at}
	w.cfg.Replica.Advance(fastpay.ChainView{Latest: b, Finalized: b}, time.Now())
	w.Pin(b, nil, false, time.Now())
}

func account(i byte) (*ecdsa.PrivateKey, common.Address) {
	key, err := crypto.ToECDSA(bytes.Repeat([]byte{i}, 32))
	if err != nil {
		panic(err)
	}
	return key, crypto.PubkeyToAddress(key.PublicKey)
}

func (w *world) sign(i byte, env fastpay.Envelope) *fastpay.Tx {
	w.t.Helper()
	key, _ := account(i)
	tx, err := w.cfg.Rules.SignTx(env, key)
	require.NoError(w.t, err)
	return tx
}

// plan plans a payment to bob.
func (w *world) plan(i byte, amount uint64) (fastpay.Envelope, fastpay.Funds, error) {
	_, from := account(i)
	return w.Plan(w.t.Context(), from, planner.Order{To: bob, Asset: asset, Amount: *uint256.NewInt(amount), Parents: planner.Parents{Auto: true}})
}

func (w *world) vote(signer int, tx *fastpay.Tx) p2p.SubmitResult {
	root, err := fastpay.BatchRoot([]fastpay.ID{tx.ID()})
	require.NoError(w.t, err)
	digest := fastpay.BatchDigest(w.committee.ID(), w.committee.Key(signer), 1, root)
	batch, err := fastpay.NewBatch(w.committee, signer, []fastpay.ID{tx.ID()}, ed25519.Sign(w.keys[signer], digest[:]))
	require.NoError(w.t, err)
	return p2p.SubmitResult{ID: tx.ID(), Certificate: batch.Certificate(0)}
}

func (w *world) Peers() []p2p.PeerInfo {
	w.mu.Lock()
	defer w.mu.Unlock()
	peers := []p2p.PeerInfo{{ID: "stranger", State: p2p.PeerReady}}
	for _, signer := range w.connected {
		peers = append(peers, p2p.PeerInfo{ID: p2p.PeerID(fmt.Sprint(signer)), State: p2p.PeerReady, Member: w.committee.Key(signer)})
	}
	return peers
}

func (w *world) Submit(ctx context.Context, peer p2p.PeerID, items []fastpay.Payment) ([]p2p.SubmitResult, error) {
	var signer int
	if _, err := fmt.Sscan(string(peer), &signer); err != nil {
		return nil, err
	}
	w.mu.Lock()
	w.asked = append(w.asked, signer)
	w.mu.Unlock()
	res, err := w.answer(ctx, signer, items[0].Tx)
	return []p2p.SubmitResult{res}, err
}

func (w *world) PublishPayments(_ context.Context, _ common.Hash, payments []fastpay.Payment) error {
	w.published = append(w.published, payments...)
	return errors.New("nobody has subscribed")
}

func (w *world) Sync(context.Context, p2p.PeerID, p2p.SyncRequest) (resp p2p.SyncResponse, err error) {
	for _, qc := range w.elsewhere {
		resp.Items = append(resp.Items, p2p.SyncItem{Tx: qc.Tx(), Certificates: qc.Certificates()})
	}
	return resp, nil
}

func (w *world) AccountAt(context.Context, uint64, common.Hash, common.Address, common.Address, uint256.Int) (uint256.Int, uint64, *tx76.Outcome, error) {
	nonce, _ := w.NonceAt(context.Background(), 0, common.Hash{}, common.Address{}, uint256.Int{})
	return *uint256.NewInt(100), nonce, w.used, nil
}

func (w *world) NonceAt(context.Context, uint64, common.Hash, common.Address, uint256.Int) (uint64, error) {
	if w.used == nil {
		return 0, nil
	}
	return 1, nil
}

func (w *world) OutcomeAt(context.Context, uint64, common.Hash, common.Address, uint256.Int, uint64) (*tx76.Outcome, error) {
	return w.used, nil
}

func (w *world) RefusalAt(context.Context, uint64, common.Hash, common.Address, common.Address, common.Address) (refusal, err error) {
	return nil, nil
}

func (w *world) submitTo(tx *fastpay.Tx) []Answer {
	w.t.Helper()
	answers, err := w.Relay.Submit(w.t.Context(), tx)
	require.NoError(w.t, err)
	return answers
}

// The payment is published with its parents' QCs, and Submit does not wait for a silent validator once a quorum has
// voted.
func TestAQuorumIsEnough(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.answer = func(ctx context.Context, signer int, tx *fastpay.Tx) (p2p.SubmitResult, error) {
			if signer == 2 {
				<-ctx.Done()
				return p2p.SubmitResult{}, ctx.Err()
			}
			return w.vote(signer, tx), nil
		}
		env, _, err := w.plan(1, 60)
		require.NoError(t, err)
		begun := time.Now()
		answers := w.submitTo(w.sign(1, env))
		require.Zero(t, time.Since(begun))
		require.Len(t, answers, 3)
		for i, signer := range []int{0, 1, 3} {
			require.Equal(t, signer, answers[i].Signer)
			require.Equal(t, env.ID(), answers[i].Certificate.ID())
		}
		require.Equal(t, env.ID(), w.published[0].Tx.ID())
		next, _, err := w.plan(1, 40)
		require.NoError(t, err)
		require.Equal(t, uint64(1), next.Seq, "it builds on the certified payment")
	})
}

// Submit times out and returns the answers of the other validators.
func TestSilentValidatorsTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.answer = func(ctx context.Context, signer int, tx *fastpay.Tx) (p2p.SubmitResult, error) {
			if signer > 0 {
				<-ctx.Done()
				return p2p.SubmitResult{}, ctx.Err()
			}
			return w.vote(signer, tx), nil
		}
		env, _, err := w.plan(1, 60)
		require.NoError(t, err)
		begun := time.Now()
		require.Len(t, w.submitTo(w.sign(1, env)), 1)
		require.Equal(t, submitTimeout, time.Since(begun))
	})
}

// Votes and permanent refusals are returned from memory. Only a temporary refusal causes a new request.
func TestPeerThatAnsweredIsNotAskedAgain(t *testing.T) {
	w := newWorld(t)
	rejects := map[int]*fastpay.Reject{
		1: {Code: fastpay.Equivocation, Text: "permanent"}, 2: {Code: fastpay.TemporaryUnavailable, Text: "temporary", Retryable: true},
	}
	w.answer = func(_ context.Context, signer int, tx *fastpay.Tx) (p2p.SubmitResult, error) {
		if r := rejects[signer]; r != nil {
			return p2p.SubmitResult{ID: tx.ID(), Reject: r}, nil
		}
		return w.vote(signer, tx), nil
	}
	w.connected = []int{0, 1, 2}
	env, _, err := w.plan(1, 60)
	require.NoError(t, err)
	tx := w.sign(1, env)
	first := w.submitTo(tx)
	require.Len(t, first, 3)
	require.Equal(t, rejects[1], first[1].Reject)
	require.ElementsMatch(t, []int{0, 1, 2}, w.asked)
	w.asked = nil
	require.Equal(t, first, w.submitTo(tx))
	require.Equal(t, []int{2}, w.asked)
}

// Without a connected validator, Submit fails with a retryable error.
func TestNobodyToSubmitTo(t *testing.T) {
	w := newWorld(t)
	w.connected = nil
	env, _, err := w.plan(1, 60)
	require.NoError(t, err)
	tx := w.sign(1, env)
	_, err = w.Relay.Submit(t.Context(), tx)
	require.ErrorIs(t, err, fastpay.TemporaryUnavailable)
	require.ErrorContains(t, err, "no validator of the committee is connected")
	w.connected = []int{0, 1, 2}
	require.Len(t, w.submitTo(tx), 3)
}

// A signed payment without a quorum keeps its slot until it expires.
func TestASlotIsPlannedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		env, _, err := w.plan(1, 60)
		require.NoError(t, err)
		require.NoError(t, w.cfg.Replica.AddPayment(fastpay.Payment{Tx: w.sign(1, env)}))
		for amount, says := range map[uint64]string{60: "is waiting for a quorum: submit it again; prepare a new one only to pay twice", 61: "is already signed for slot 0"} {
			_, _, err = w.plan(1, amount)
			require.ErrorIs(t, err, fastpay.TemporaryUnavailable)
			require.ErrorContains(t, err, env.ID().Hex()+" "+says)
			require.Equal(t, env.ValidBefore, fastpay.FieldsOf(err).Times["until"])
			require.ErrorContains(t, err, fmt.Sprint(env.ValidBefore))
		}
		w.block(2, env.ValidBefore)
		_, _, err = w.plan(1, 60)
		require.NoError(t, err)
	})
}

// The relay fetches incoming payments that gossip lost before it reports insufficient funds.
func TestCreditThatGossipLostIsRequested(t *testing.T) {
	w := newWorld(t)
	_, payer := account(2)
	_, from := account(1)
	env, _, err := w.Plan(t.Context(), from, planner.Order{To: payer, Asset: asset, Amount: *uint256.NewInt(50), Parents: planner.Parents{Auto: true}})
	require.NoError(t, err)
	tx := w.sign(1, env)
	var votes []*fastpay.Certificate
	for signer := range 3 {
		votes = append(votes, w.vote(signer, tx).Certificate)
	}
	_, _, err = w.plan(2, 120)
	require.ErrorIs(t, err, fastpay.InsufficientFunds)
	w.elsewhere = []*fastpay.QC{fastpay.NewQC(w.committee, tx, votes)}
	spent, funds, err := w.plan(2, 120)
	require.NoError(t, err)
	require.Equal(t, []fastpay.ID{tx.ID()}, spent.Parents)
	require.Equal(t, int64(150), funds.Spendable.Int64())
}

// A payment that no validator would accept is refused before a wallet signs it.
func TestOnlyViablePaymentsArePlanned(t *testing.T) {
	w := newWorld(t)
	_, from := account(1)
	_, _, err := w.Plan(t.Context(), from, planner.Order{To: from, Asset: asset, Amount: *uint256.NewInt(1), Parents: planner.Parents{Auto: true}})
	require.ErrorIs(t, err, fastpay.InvalidFormat)
	_, _, err = w.plan(1, 0)
	require.ErrorIs(t, err, fastpay.InvalidFormat)
}

// A plan that is requested while another payment is being signed gets the next slot. A payment that is signed too late
// is refused and never forwarded.
func TestTwoWindowsDependOnEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		first, _, err := w.plan(1, 10)
		require.NoError(t, err)
		second := make(chan fastpay.Envelope)
		go func() {
			env, _, err := w.plan(1, 20)
			assert.NoError(t, err)
			second <- env
		}()
		synctest.Wait()
		select {
		case <-second:
			t.Fatal("two payments were planned for one slot")
		default:
		}
		begun := time.Now()
		w.submitTo(w.sign(1, first))
		next := <-second
		require.Zero(t, time.Since(begun))
		require.Equal(t, first.Seq+1, next.Seq)

		// This window signs slowly, like a hardware wallet.
		third, _, err := w.plan(1, 30)
		require.NoError(t, err)
		require.Equal(t, reserveTime, time.Since(begun))
		require.Equal(t, next.Seq, third.Seq)
		w.submitTo(w.sign(1, third))
		_, err = w.Relay.Submit(t.Context(), w.sign(1, next))
		require.ErrorIs(t, err, fastpay.NonceSeqTooLow)
		require.Len(t, w.published, 2)
		w.submitTo(w.sign(1, third)) // resubmitting is allowed
	})
}
