//go:build e2e

package bench

import (
	"context"
	"crypto/ecdsa"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// bareNetwork measures the cost of the protocol alone. Its peers use the real node, codecs and store, and check and sync at
// the same points as real peers. They have no Board, voting rules, chain, settlement, order book, history or repair.
type bareNetwork struct {
	*signers
	tb   testing.TB
	ctx  context.Context // ends when a peer fails
	pace time.Duration   // scales the batching delays; 2 ms gives those of real peers

	wallets    []*barePeer
	keys       []*ecdsa.PrivateKey
	accounts   []common.Address
	subscribed chan struct{} // receives a value for each subscription of a wallet

	seq, batches atomic.Uint64
	payments     sync.Map // of the current run: from ids to *barePayment
	lastMessage  atomic.Pointer[[]byte]
}

type barePayment struct {
	ordered, certified time.Time
	notified           chan time.Time
}

// startBare starts a network with the wallets and accounts of [DefaultConfig].
func startBare(tb testing.TB, validators int, pace time.Duration) *bareNetwork {
	signers, err := newSigners(validators, false)
	require.NoError(tb, err)
	workers, ctx := errgroup.WithContext(tb.Context())
	n := &bareNetwork{signers: signers, tb: tb, ctx: ctx, pace: pace, subscribed: make(chan struct{}, bareQueue)}
	var members []p2p.Member
	var peers []*barePeer
	for i, voteKey := range n.voteKeys {
		signer := validator.NewKeySigner(voteKey)
		cfg, key, name := p2p.DefaultConfig(p2p.RoleValidator), signer.Key(), fmt.Sprint("validator", i)
		cfg.ValidatorKey, cfg.SignHello, cfg.Members = key[:], signer.SignHello, slices.Clone(members)
		p := n.startPeer(name, cfg)
		peers, members = append(peers, p), append(members, p2p.Member{Key: key[:], Name: name, Addrs: p.node.Addrs()})
		workers.Go(func() error { return p.vote(ctx, i) })
		workers.Go(func() error { return p.gossip(ctx, i) })
	}
	size := DefaultConfig()
	followed := make([][]common.Address, size.Clients)
	for i := range size.Accounts {
		key, err := crypto.GenerateKey()
		require.NoError(tb, err)
		n.keys, n.accounts = append(n.keys, key), append(n.accounts, crypto.PubkeyToAddress(key.PublicKey))
		followed[i%size.Clients] = append(followed[i%size.Clients], n.accounts[i])
	}
	for i := range size.Clients {
		cfg := p2p.DefaultConfig(p2p.RoleClient)
		cfg.Members = members
		p := n.startPeer(fmt.Sprint("wallet", i), cfg)
		n.wallets = append(n.wallets, p)
		workers.Go(func() error { return p.send(ctx) })
		workers.Go(func() error { return p.receive(ctx) })
	}
	tb.Cleanup(func() { assert.ErrorIs(tb, workers.Wait(), context.Canceled) })
	for _, p := range slices.Concat(peers, n.wallets) {
		_, err := p.node.Await(ctx, n.committee.ID(), func(r p2p.Readiness) bool { return r.Ready && r.Weight == n.committee.Total() })
		require.NoError(tb, err)
	}
	for i, p := range n.wallets {
		p.node.Follow(followed[i]...) // an earlier subscription would request relayed votes, which would count twice
	}
	for range validators * size.Clients {
		<-n.subscribed
	}
	return n
}

func (n *bareNetwork) startPeer(name string, cfg p2p.Config) *barePeer {
	store, err := replica.OpenStore(n.tb.TempDir(), vfs.Default)
	require.NoError(n.tb, err)
	n.tb.Cleanup(func() { assert.NoError(n.tb, store.Close()) })
	p := &barePeer{
		net: n, store: store,
		unsynced: make(chan *fastpay.Tx, bareQueue), voted: make(chan fastpay.ID, bareQueue), received: make(chan *bareRecord, bareQueue),
	}
	for i := range p.shards {
		p.shards[i].records = make(map[fastpay.ID]*bareRecord)
	}
	testnet.PlaceOnLoopback(name, &cfg)
	cfg.Listen, cfg.Browser = cfg.Listen[:1], false // TCP only
	cfg.Version, cfg.NetworkDigest, cfg.Jitter = "dev", common.Hash{1}, rand.Float64
	cfg.Rules, cfg.Committee, cfg.Sink, cfg.Responder, cfg.Held = n.rules, n.committee.ID(), p, p, p
	p.node, err = p2p.New(cfg)
	require.NoError(n.tb, err)
	stop := p2ptest.Run(p.node)
	n.tb.Cleanup(func() { assert.NoError(n.tb, stop()) })
	return p
}

// pay pays from an account to the next one, and returns when the payer has a quorum.
func (n *bareNetwork) pay(account int, ordered time.Time) error {
	account %= len(n.accounts)
	env := n.envelope(n.seq.Add(1))
	env.Sender, env.Recipient = n.accounts[account], n.accounts[(account+1)%len(n.accounts)]
	tx, err := n.rules.SignTx(env, n.keys[account])
	if err != nil {
		return err
	}
	wallet, certified := n.wallets[account%len(n.wallets)], make(chan struct{})
	payment := &barePayment{ordered: ordered, notified: make(chan time.Time, 1)}
	n.payments.Store(tx.ID(), payment)
	wallet.update(tx.ID(), func(r *bareRecord) { r.tx, r.certified = tx, certified })
	wallet.unsynced <- tx
	select {
	case <-certified:
		payment.certified = time.Now()
		wallet.pending.Add(-1)
		return nil
	case <-n.ctx.Done():
		return context.Cause(n.ctx)
	}
}

// deliver is the payee's program.
func (n *bareNetwork) deliver(id fastpay.ID, message []byte) {
	n.lastMessage.Store(&message)
	payment, _ := n.payments.Load(id)
	payment.(*barePayment).notified <- time.Now()
}

// bareResult describes a run. kib is the allocation per payment.
type bareResult struct {
	perSecond, kib, batch float64
	qc, after             Latencies
}

// run keeps a number of payments in flight, or starts them at a rate, and returns when all payees are notified.
func (n *bareNetwork) run(inFlight int, rate float64, d time.Duration) bareResult {
	n.payments.Clear()
	n.batches.Store(0)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	var paying errgroup.Group
	start := time.Now()
	for i := range inFlight {
		paying.Go(func() error {
			for {
				if err := n.pay(i, time.Now()); err != nil || time.Since(start) >= d {
					return err
				}
			}
		})
	}
	require.NoError(n.tb, pace(n.ctx, rate, d, func(i int, intended time.Time) bool {
		paying.Go(func() error { return n.pay(i, intended) })
		return true
	}))
	require.NoError(n.tb, paying.Wait())
	var toQC, afterQC []time.Duration
	for _, value := range n.payments.Range {
		payment := value.(*barePayment)
		select {
		case notified := <-payment.notified:
			toQC, afterQC = append(toQC, payment.certified.Sub(payment.ordered)), append(afterQC, notified.Sub(payment.certified))
		case <-n.ctx.Done():
			n.tb.Fatal(context.Cause(n.ctx))
		}
	}
	took, count := time.Since(start), float64(len(toQC))
	runtime.ReadMemStats(&after)
	return bareResult{
		perSecond: count / took.Seconds(), kib: float64(after.TotalAlloc-before.TotalAlloc) / 1024 / count,
		batch: count * float64(n.committee.Len()) / float64(n.batches.Load()), qc: newLatencies(toQC), after: newLatencies(afterQC),
	}
}

func (n *bareNetwork) floor() *Floor {
	f, err := MeasureFloor(n.ctx, FloorConfig{Validators: n.committee.Len(), Dir: n.tb.TempDir(), For: time.Second})
	require.NoError(n.tb, err)
	return f
}

// saturate reports the figures at the maximum rate, and returns that rate.
func (n *bareNetwork) saturate(b *testing.B, perAccount int) float64 {
	n.run(len(n.accounts), 0, time.Second) // warms up
	before := n.floor()
	r := n.run(perAccount*len(n.accounts), 0, 10*time.Second)
	work := Work{Validators: n.committee.Len(), Quorum: int(n.committee.Quorum()), Batch: r.batch, Apart: true}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(r.perSecond, "payments/s")
	b.ReportMetric(r.perSecond/before.merge(n.floor()).Signatures.Ceiling(work), "of-ceiling")
	b.ReportMetric(ms(r.after.At(0.99)), "ms-after-QC-p99")
	b.ReportMetric(r.kib, "KiB/payment")
	return r.perSecond
}

// BenchmarkBareNetwork measures the main rows of [Table] without the product's rules; see docs/performance.md.
func BenchmarkBareNetwork(b *testing.B) {
	b.Run("default", func(b *testing.B) {
		n := startBare(b, 4, time.Millisecond)
		most := n.saturate(b, 1)
		median := func(inFlight int, rate float64) time.Duration { return n.run(inFlight, rate, 3*time.Second).qc.At(0.5) }
		alone, steady, half, floor := median(1, 0), median(0, SteadyRate), median(0, most/2), n.floor()
		b.ReportMetric(ratio(alone, floor.Alone.At(0.5)), "alone/skeleton")
		b.ReportMetric(ratio(steady, floor.Steady.At(0.5)), "steady/skeleton")
		b.ReportMetric(ratio(half, steady), "half/steady")
	})
	b.Run("busy", func(b *testing.B) { startBare(b, 4, time.Millisecond).saturate(b, busyInFlight) })
	b.Run("validators", func(b *testing.B) { startBare(b, manyValidators, 2*time.Millisecond).saturate(b, 1) })
}

func TestBareNetworkDeliversValidQCs(t *testing.T) {
	n := startBare(t, 4, time.Millisecond)
	require.Len(t, n.run(16, 0, 0).after, 16)
	_, err := n.rules.ParseQCFile(*n.lastMessage.Load())
	require.NoError(t, err)
}
