package share

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
)

const (
	ms = time.Millisecond
	// absent is the last of seven validators, which never votes. Three of the others must confirm a QC.
	absent = 6
)

// world is a running Sharer with scripted validators.
type world struct {
	t       *testing.T
	sharer  *Sharer
	replica *replica.Replica
	rules   *fastpay.Rules
	keys    []ed25519.PrivateKey
	payers  byte
	changed wake.Broadcast

	mu       sync.Mutex // guards the fields below
	members  []p2p.MemberInfo
	latency  []time.Duration
	refused  []fastpay.ID
	received []int // the recipient of each request
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, latency: []time.Duration{90 * ms, 20 * ms, 80 * ms, 30 * ms, 50 * ms, 40 * ms}}
	for i := range byte(absent + 1) {
		w.keys = append(w.keys, ed25519.NewKeyFromSeed(common.Hash{i}.Bytes()))
	}
	slices.SortFunc(w.keys, func(a, b ed25519.PrivateKey) int { return bytes.Compare(a[ed25519.SeedSize:], b[ed25519.SeedSize:]) })
	var listed []fastpay.Member
	for i, private := range w.keys {
		key := private.Public().(ed25519.PublicKey)
		listed = append(listed, fastpay.Member{Key: [32]byte(key), Weight: 1})
		w.members = append(w.members, p2p.MemberInfo{Index: i, Key: key, Weight: 1, Subscribed: i != absent, Peer: p2p.PeerID(strconv.Itoa(i))})
	}
	w.members[absent].Peer = ""
	committee, err := fastpay.NewCommittee(1, 1, 0, 100_000, fastpay.PaymentLane, listed)
	require.NoError(t, err)
	w.rules, err = fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{committee}, MaxFees: []uint256.Int{{1_000}}, MinSettle: 60, DefaultLife: 600, MaxLife: 3_600,
		Assets: []fastpay.Asset{{Address: common.Address{0x20, 0xc0}, MinAmount: uint256.Int{1}}},
	})
	require.NoError(t, err)
	w.replica, err = replica.New(replica.Config{Rules: w.rules, Limits: fastpay.DefaultBoardLimits()})
	require.NoError(t, err)
	w.sharer = New(w.replica, prometheus.NewCounter(prometheus.CounterOpts{Name: "sent"}))
	ended := make(chan error)
	go func() { ended <- w.sharer.Run(t.Context(), w) }()
	t.Cleanup(func() { require.ErrorIs(t, <-ended, context.Canceled) })
	w.accept() // measures the validators
	return w
}

func (w *world) Changed() <-chan struct{} { return w.changed.Next() }

func (w *world) Members(common.Hash) (members []p2p.MemberInfo) {
	w.locked(func() { members = slices.Clone(w.members) })
	return members
}

func (w *world) Submit(ctx context.Context, to p2p.PeerID, items []fastpay.Payment) ([]p2p.SubmitResult, error) {
	results := make([]p2p.SubmitResult, len(items))
	var latency time.Duration
	w.locked(func() {
		signer := slices.IndexFunc(w.members, func(m p2p.MemberInfo) bool { return m.Peer == to })
		w.received, latency = append(w.received, signer), w.latency[signer]
		for i, item := range items {
			if id := item.Tx.ID(); item.Parents[0].Tx().ID() == id && !slices.Contains(w.refused, id) {
				w.replica.Read(func(b *fastpay.Board) { results[i].Certificate, _ = b.Certificate(id, signer) })
			}
		}
	})
	return results, wake.Sleep(ctx, latency)
}

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

// certify stores a new payer's payment, or the successor of prev, with all votes but the absent validator's.
func (w *world) certify(prev *fastpay.Tx) *fastpay.Tx {
	if prev == nil {
		w.payers++
	}
	key, c := crypto.ToECDSAUnsafe(common.Hash{w.payers}.Bytes()), w.rules.Committees()[0]
	env := fastpay.Envelope{
		ChainID: 1, CommitteeID: c.ID(), Asset: w.rules.Assets()[0].Address, Sender: crypto.PubkeyToAddress(key.PublicKey),
		Recipient: common.Address{1}, Amount: uint256.Int{5}, MaxFee: w.rules.MaxFee(), ValidBefore: 1_500,
	}
	if env.Prev = env.Lane().Genesis(); prev != nil {
		env.Seq, env.Prev = prev.Seq()+1, prev.ID()
	}
	tx, err := w.rules.SignTx(env, key)
	require.NoError(w.t, err)
	require.NoError(w.t, w.replica.AddPayment(fastpay.Payment{Tx: tx}))
	for signer := range absent {
		w.vote(signer, tx)
	}
	return tx
}

func (w *world) vote(signer int, tx *fastpay.Tx) {
	votes, err := fastpay.SignBatch(w.rules.Committees()[0], signer, []fastpay.ID{tx.ID()}, w.keys[signer])
	require.NoError(w.t, err)
	require.NoError(w.t, w.replica.GossipBatch("", votes))
}

// await returns the time until a payment is shared, and the recipients of the requests since the last call.
func (w *world) await(tx *fastpay.Tx) (took time.Duration, received []int) {
	start := time.Now()
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
	defer cancel()
	require.NoError(w.t, w.replica.Wait(ctx, func(b *fastpay.Board) bool { return b.Shared(tx.ID()) }))
	took = time.Since(start)
	time.Sleep(time.Second) // the slower validators respond
	w.locked(func() { received, w.received = w.received, nil })
	slices.Sort(received)
	return took, received
}

// accept shares a new payment, and returns the results of await.
func (w *world) accept() (time.Duration, []int) {
	synctest.Wait()
	tx := w.certify(nil)
	w.sharer.Share(tx.ID())
	return w.await(tx)
}

func TestQCGoesOnlyToTheFastestVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		took, received := w.accept()
		require.Equal(t, 40*ms, took)
		require.Equal(t, []int{1, 3, 5}, received)

		// That also holds for a lane whose newest payment is never shared, because the next one arrives first.
		var tx *fastpay.Tx
		for range 20 {
			time.Sleep(23 * ms)
			tx = w.certify(tx)
			w.sharer.Share(tx.ID())
		}
		_, received = w.await(tx)
		require.Equal(t, []int{1, 3, 5}, slices.Compact(received))
	})
}

func TestSilentVoterDelaysOnlyOneQC(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.locked(func() { w.latency[1] = time.Hour })
		took, _ := w.accept()
		require.Equal(t, 50*ms+minHedge+50*ms, took, "validator 4 replaces it once it is slower")
		took, received := w.accept()
		require.Equal(t, 50*ms, took)
		require.Equal(t, []int{3, 4, 5}, received)
	})
}

// A voter whose last response was very slow must not stay unused while faster ones are silent.
func TestOverdueQCGoesToAllVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.locked(func() { w.latency = []time.Duration{900 * ms, 200 * ms, 900 * ms, 200 * ms, 900 * ms, 200 * ms} })
		w.accept()
		w.locked(func() { w.latency = []time.Duration{ms, time.Hour, ms, ms, ms, ms} })
		took, received := w.accept()
		require.InDelta(t, hedgeFactor*200*ms, took, float64(minHedge))
		require.Len(t, received, absent)
	})
}

func TestPayeeWaitsOnlyForValidatorsThatCanVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		for _, c := range []struct {
			peer  p2p.PeerID
			lacks []p2p.Lack
			wait  time.Duration
		}{{"6", nil, minVoteDelay}, {"6", []p2p.Lack{p2p.LackVotes}, 0}, {"6", []p2p.Lack{p2p.LackFees}, minVoteDelay}, {"", nil, 0}} {
			m := &w.members[absent]
			w.locked(func() { m.Peer, m.Subscribed, m.Lacks = c.peer, c.peer != "", c.lacks })
			w.changed.Notify()
			took, _ := w.accept()
			require.Equal(t, c.wait+40*ms, took, "%+v", c)
		}
	})
}

func TestPayeeStopsWaitingForALateValidator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.locked(func() { w.members[absent].Peer, w.members[absent].Subscribed = "6", true })
		w.changed.Notify()
		const never, confirmation = time.Hour, 40 * ms
		for i, c := range []struct{ lastVote, accepted time.Duration }{
			{never, minVoteDelay + confirmation},
			{5 * ms, 5 * ms}, // it cancels the first miss
			{never, minVoteDelay + confirmation},
			{200 * ms, minVoteDelay + confirmation},
			{never, confirmation},
			{200 * ms, confirmation},
			{200 * ms, confirmation}, // the vote has arrived when the sample is examined, but too late
			{200 * ms, confirmation},
			{5 * ms, 5 * ms},
			{5 * ms, 5 * ms},
			{never, minVoteDelay + confirmation},
		} {
			synctest.Wait()
			tx := w.certify(nil)
			w.sharer.Share(tx.ID())
			vote := time.AfterFunc(c.lastVote, func() { w.vote(absent, tx) })
			took, _ := w.await(tx)
			vote.Stop()
			require.Equal(t, c.accepted, took, "payment %d", i)
		}
	})
}

func TestRefusedQCsDoNotBlockLaterOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		for range fastpay.MaxPayments {
			id := w.certify(nil).ID()
			w.locked(func() { w.refused = append(w.refused, id) })
			w.sharer.Share(id)
		}
		time.Sleep(retryPause / 2)
		took, _ := w.accept()
		require.Less(t, took, retryPause)
	})
}
