package courier

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

var asset = common.HexToAddress("0x20c0000000000000000000000000000000000001")

// world is a wallet's Courier with scripted validators.
type world struct {
	*Courier
	replica.Network // not used here
	t               *testing.T
	rules           *fastpay.Rules
	committee       *fastpay.Committee
	keys            []ed25519.PrivateKey // by signer index

	began   time.Time
	latency time.Duration // response time of a validator
	answer  func(signer int, tx *fastpay.Tx) p2p.SubmitResult

	mu      sync.Mutex // guards submits
	submits []submit
}

// submit is a request that a validator received.
type submit struct {
	signer   int
	at       time.Duration // since the Courier started
	payments []fastpay.Payment
}

func newWorld(t *testing.T, members int) *world {
	t.Helper()
	w := &world{t: t}
	for i := range members {
		seed := sha256.Sum256(fmt.Appendf(nil, "member %d", i))
		w.keys = append(w.keys, ed25519.NewKeyFromSeed(seed[:]))
	}
	slices.SortFunc(w.keys, func(a, b ed25519.PrivateKey) int {
		return bytes.Compare(a.Public().(ed25519.PublicKey), b.Public().(ed25519.PublicKey))
	})
	listed := make([]fastpay.Member, members)
	for i, k := range w.keys {
		listed[i] = fastpay.Member{Key: [32]byte(k.Public().(ed25519.PublicKey)), Weight: 1}
	}
	var err error
	w.committee, err = fastpay.NewCommittee(1337, 1, 0, 100_000, fastpay.PaymentLane, listed)
	require.NoError(t, err)
	w.rules, err = fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{w.committee}, Assets: []fastpay.Asset{{Address: asset, MinAmount: *uint256.NewInt(1)}},
		MaxFees: []uint256.Int{*uint256.NewInt(1_000)}, MinSettle: 60, DefaultLife: 600, MaxLife: 3_600,
	})
	require.NoError(t, err)
	r, err := replica.New(replica.Config{Rules: w.rules, Limits: fastpay.DefaultBoardLimits(), Now: time.Now, Jitter: func() float64 { return 0 }})
	require.NoError(t, err)
	w.Courier = New(Config{Replica: r, Now: time.Now})
	w.answer = func(signer int, tx *fastpay.Tx) p2p.SubmitResult {
		return p2p.SubmitResult{ID: tx.ID(), Certificate: w.vote(signer, tx)}
	}
	return w
}

// payment returns an account's first payment, and adds it to the replica.
func (w *world) payment(account byte, parents ...fastpay.ID) *fastpay.Tx {
	w.t.Helper()
	key, err := crypto.ToECDSA(bytes.Repeat([]byte{account}, 32))
	require.NoError(w.t, err)
	env := fastpay.Envelope{
		ChainID: 1337, CommitteeID: w.committee.ID(), Asset: asset, Sender: crypto.PubkeyToAddress(key.PublicKey), Recipient: common.Address{1},
		Amount: *uint256.NewInt(5), MaxFee: *uint256.NewInt(1_000), ValidBefore: 1_500, Parents: slices.SortedFunc(slices.Values(parents), fastpay.ID.Cmp),
	}
	env.Prev = env.Lane().Genesis()
	tx, err := w.rules.SignTx(env, key)
	require.NoError(w.t, err)
	require.NoError(w.t, w.cfg.Replica.AddPayment(fastpay.Payment{Tx: tx}))
	return tx
}

func (w *world) batch(signer int, ids ...fastpay.ID) *fastpay.Batch {
	root, err := fastpay.BatchRoot(ids)
	require.NoError(w.t, err)
	digest := fastpay.BatchDigest(w.committee.ID(), w.committee.Key(signer), len(ids), root)
	batch, err := fastpay.NewBatch(w.committee, signer, ids, ed25519.Sign(w.keys[signer], digest[:]))
	require.NoError(w.t, err)
	return batch
}

func (w *world) vote(signer int, tx *fastpay.Tx) *fastpay.Certificate {
	return w.batch(signer, tx.ID()).Certificate(0)
}

// member returns the peer of a validator.
func (w *world) member(signer int) p2p.PeerInfo {
	return p2p.PeerInfo{ID: p2p.PeerID(fmt.Sprint(signer)), State: p2p.PeerReady, Member: w.committee.Key(signer)}
}

func (w *world) Submit(_ context.Context, peer p2p.PeerID, payments []fastpay.Payment) ([]p2p.SubmitResult, error) {
	var signer int
	if _, err := fmt.Sscan(string(peer), &signer); err != nil {
		return nil, err
	}
	w.mu.Lock()
	w.submits = append(w.submits, submit{signer, time.Since(w.began), payments})
	w.mu.Unlock()
	time.Sleep(w.latency)
	results := make([]p2p.SubmitResult, len(payments))
	for i, p := range payments {
		results[i] = w.answer(signer, p.Tx)
	}
	return results, nil
}

// run runs the Courier in virtual time until the end of the test.
func (w *world) run() {
	w.began = time.Now()
	ctx, cancel := context.WithCancel(w.t.Context())
	ended := make(chan error, 1)
	go func() { ended <- w.Run(ctx, w) }()
	w.t.Cleanup(func() {
		cancel()
		require.ErrorIs(w.t, <-ended, context.Canceled)
	})
}

// after advances the time to a moment of the run. It returns the validator, time and size of each submit since the last
// call.
func (w *world) after(moment time.Duration) []string {
	time.Sleep(time.Until(w.began.Add(moment)))
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	var out []string
	for _, s := range w.submits {
		out = append(out, fmt.Sprintf("%d at %s: %d", s.signer, s.at, len(s.payments)))
	}
	w.submits = nil
	slices.Sort(out)
	return out
}

// Gossip gets one second. Then each validator that has not voted receives the payment every second, unless it has
// rejected it permanently. A validator that connects receives it immediately.
func TestPaymentIsResentUntilAQuorumHasVoted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.run()
		refusal := &fastpay.Reject{Code: fastpay.TemporaryUnavailable, Text: "not now", Retryable: true}
		w.answer = func(signer int, tx *fastpay.Tx) p2p.SubmitResult {
			switch {
			case signer == 1:
				return p2p.SubmitResult{ID: tx.ID(), Reject: &fastpay.Reject{Code: fastpay.Equivocation, Text: "never"}}
			case signer == 2 && time.Since(w.began) < 4*time.Second:
				return p2p.SubmitResult{ID: tx.ID(), Reject: refusal}
			}
			return p2p.SubmitResult{ID: tx.ID(), Certificate: w.vote(signer, tx)}
		}
		for signer := range 3 {
			w.PeerEvent(p2p.PeerEvent{Joined: true, Peer: w.member(signer)})
		}
		require.Empty(t, w.after(500*time.Millisecond))
		tx := w.payment(1)
		w.Add([]*fastpay.Tx{tx}, true)
		require.NoError(t, w.cfg.Replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddCertificate(w.vote(0, tx))) }))
		require.Empty(t, w.after(1500*time.Millisecond-1))
		require.Equal(t, []string{"1 at 2s: 1", "2 at 2s: 1"}, w.after(2*time.Second))
		w.after(2500 * time.Millisecond)
		w.PeerEvent(p2p.PeerEvent{Joined: true, Peer: w.member(3)})
		require.Equal(t, []string{"2 at 3s: 1", "3 at 2.5s: 1"}, w.after(3*time.Second))
		require.Equal(t, 1, w.OnTheirWay())
		require.Equal(t, []string{"2 at 4s: 1"}, w.after(10*time.Second))
		require.Zero(t, w.OnTheirWay())
	})
}

// With a real clock, each request starts after its tick, by a time that varies. The payment is still sent in every second.
func TestLateRequestDoesNotSkipARetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1)
		w.answer = func(_ int, tx *fastpay.Tx) p2p.SubmitResult {
			return p2p.SubmitResult{ID: tx.ID(), Reject: &fastpay.Reject{Code: fastpay.TemporaryUnavailable, Retryable: true}}
		}
		w.cfg.Now = func() time.Time { // late in every other second
			return time.Now().Add(time.Duration(time.Now().Unix()%2) * 20 * time.Millisecond)
		}
		w.run()
		w.PeerEvent(p2p.PeerEvent{Joined: true, Peer: w.member(0)})
		w.Add([]*fastpay.Tx{w.payment(1)}, false)
		require.Equal(t, []string{"0 at 0s: 1", "0 at 1s: 1", "0 at 2s: 1", "0 at 3s: 1"}, w.after(3*time.Second))
	})
}

// While busy validators certify earlier payments, later ones are presumably in their queues and are not sent again. That ends
// when the validators stop, or when they pass a payment over.
func TestQueuedPaymentsAreNotResent(t *testing.T) {
	for name, c := range map[string]struct {
		certified []int // one in each second
		want      []string
	}{
		"in order":    {[]int{0, 1, 2, 3}, nil},
		"stopped":     {[]int{0, 1, 2}, []string{"0 at 4s: 1"}},
		"passed over": {[]int{0, 1, 3}, []string{"0 at 3s: 1", "0 at 4s: 1"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, 1)
				w.answer = func(_ int, tx *fastpay.Tx) p2p.SubmitResult {
					return p2p.SubmitResult{ID: tx.ID(), Reject: &fastpay.Reject{Code: fastpay.TemporaryUnavailable, Retryable: true}}
				}
				w.run()
				w.PeerEvent(p2p.PeerEvent{Joined: true, Peer: w.member(0)})
				var txs []*fastpay.Tx
				for account := range byte(4) {
					w.after(time.Duration(1+account) * time.Millisecond)
					txs = append(txs, w.payment(1+account))
					w.Add(txs[account:], true)
				}
				var submits []string
				for second, i := range c.certified {
					submits = append(submits, w.after(time.Duration(second)*time.Second+500*time.Millisecond)...)
					require.NoError(t, w.cfg.Replica.GossipBatch("", w.batch(0, txs[i].ID())))
				}
				require.Equal(t, c.want, append(submits, w.after(4*time.Second)...))
			})
		})
	}
}

// Payments that arrive during a request are sent together afterwards, but not to a validator that has left.
func TestPaymentsGatherWhileAMemberAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.latency = 300 * time.Millisecond
		w.run()
		w.PeerEvent(p2p.PeerEvent{Joined: true, Peer: w.member(0)})
		w.PeerEvent(p2p.PeerEvent{Joined: true, Peer: w.member(1)})
		for account := range byte(3) {
			w.after(time.Duration(account) * 100 * time.Millisecond)
			w.Add([]*fastpay.Tx{w.payment(1 + account)}, false)
		}
		w.PeerEvent(p2p.PeerEvent{Peer: w.member(1)})
		require.Equal(t, []string{"0 at 300ms: 2"}, w.after(900*time.Millisecond))
	})
}

// With large QCs, a request holds as many payments as fit. A payment that fits no message is sent without its parents'
// QCs.
func TestSubmitsFitIntoAMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 120)
		var parents, batch []fastpay.ID
		for i := range byte(fastpay.MaxParents) {
			parents = append(parents, w.payment(1+i).ID())
		}
		for i := range fastpay.MaxBatch - len(parents) {
			batch = append(batch, fastpay.ID{byte(i >> 8), byte(i), 1}) // a larger batch gives each vote a longer Merkle path
		}
		batch = append(batch, parents...)
		require.NoError(t, w.cfg.Replica.Update(func(b *fastpay.Board) {
			for signer := range w.committee.Quorum() {
				votes := w.batch(int(signer), batch...)
				for i, id := range votes.IDs() {
					if slices.Contains(parents, id) {
						require.NoError(t, b.AddCertificate(votes.Certificate(i)))
					}
				}
			}
		}))
		txs := []*fastpay.Tx{w.payment(100, parents...)}
		for i := range byte(20) {
			txs = append(txs, w.payment(101+i, parents[0]))
		}
		w.Add(txs, false)
		w.PeerEvent(p2p.PeerEvent{Joined: true, Peer: w.member(0)})
		w.run()
		synctest.Wait()
		require.Greater(t, len(w.submits), 1)
		var all []fastpay.Payment
		for i, s := range w.submits {
			require.LessOrEqual(t, len(fastpay.EncodePayments(s.payments)), fastpay.MaxMessageSize)
			if i > 0 {
				before := w.submits[i-1].payments
				require.Greater(t, len(fastpay.EncodePayments(append(before, s.payments[0]))), fastpay.MaxMessageSize, "another payment would have fit")
			}
			all = append(all, s.payments...)
		}
		require.Len(t, all, len(txs))
		require.Empty(t, all[0].Parents)
		require.Len(t, all[1].Parents, 1)
	})
}

func TestEvictedPaymentIsNotResent(t *testing.T) {
	w := newWorld(t, 4)
	w.Add([]*fastpay.Tx{newWorld(t, 4).payment(1)}, false) // it is not on this Board
	require.Empty(t, w.Unfinished())
}
