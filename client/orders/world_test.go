package orders_test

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
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

var (
	asset  = common.HexToAddress("0x20c0000000000000000000000000000000000001")
	euro   = common.HexToAddress("0x20c0000000000000000000000000000000000002")
	seller = common.HexToAddress("0x5e11e5")
)

// genesis is the time of block 0, in seconds. A synctest bubble starts at that time.
const genesis = 946_684_800

// payerBalance is the balance that the chain reports for every payer.
const payerBalance = 1_000

// world is a committee of one, a chain that the test advances, and a shop that can crash.
type world struct {
	t         *testing.T
	rules     *fastpay.Rules
	committee *fastpay.Committee
	vote      ed25519.PrivateKey

	disk      vfs.FS
	limits    fastpay.BoardLimits
	cfg       orders.Config // the fields that a test sets
	height    uint64
	now       func() time.Time
	wrapStore func(orders.Store) orders.Store // may be nil
	mu        sync.Mutex
	chain     map[common.Hash][]tx76.Outcome // outcomes of the used slots, by lane; guarded by mu
}

func newWorld(t *testing.T) *world {
	t.Helper()
	seed := sha256.Sum256([]byte("member"))
	w := &world{
		t: t, vote: ed25519.NewKeyFromSeed(seed[:]), disk: vfs.NewCrashableMem(), limits: fastpay.DefaultBoardLimits(),
		now:   time.Now,
		chain: make(map[common.Hash][]tx76.Outcome),
		cfg:   orders.Config{Policy: acceptance.Policy{{At: fastpay.StageCertified}}, Told: true, Keep: 1_000, Jitter: func() float64 { return 0 }},
	}
	w.useEpoch(1)
	return w
}

// useEpoch makes the committee of an epoch the network's only one.
func (w *world) useEpoch(epoch uint64) {
	w.useCommittee(fastpay.NewCommittee(1337, epoch, 0, 1<<40, fastpay.PaymentLane, []fastpay.Member{
		{Key: [32]byte(w.vote.Public().(ed25519.PublicKey)), Weight: 1},
	}))
}

// useVault makes the network keep its money in a vault.
func (w *world) useVault() {
	voter, err := fastpay.VaultKey(w.vote)
	require.NoError(w.t, err)
	w.useCommittee(fastpay.NewVaultCommitteeV2(1337, 1, 0, 1<<40, common.Address{1}, []fastpay.Member{
		{Key: [32]byte(w.vote.Public().(ed25519.PublicKey)), Weight: 1, NodeKey: fastpay.VaultVoter(voter)},
	}))
}

func (w *world) useCommittee(c *fastpay.Committee, err error) {
	t := w.t
	require.NoError(t, err)
	w.committee = c
	w.rules, err = fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{w.committee},
		Assets:     []fastpay.Asset{{Address: asset, MinAmount: *uint256.NewInt(1)}, {Address: euro, MinAmount: *uint256.NewInt(1)}},
		MaxFees:    []uint256.Int{*uint256.NewInt(1_000), *uint256.NewInt(1_000)},
		MinSettle:  60, DefaultLife: 600, MaxLife: 86_400,
	})
	require.NoError(t, err)
}

func (w *world) payer(i int) *ecdsa.PrivateKey {
	seed := sha256.Sum256(fmt.Appendf(nil, "payer %d", i))
	key, err := crypto.ToECDSA(seed[:])
	require.NoError(w.t, err)
	return key
}

// envelope returns a payer's first payment to the seller.
func (w *world) envelope(payer int, amount uint64, note string) fastpay.Envelope {
	env := fastpay.Envelope{
		ChainID: 1337, CommitteeID: w.committee.ID(), Asset: asset, Sender: crypto.PubkeyToAddress(w.payer(payer).PublicKey),
		Recipient: seller, Amount: *uint256.NewInt(amount), MaxFee: *uint256.NewInt(1_000), ValidBefore: genesis + 4_000,
	}
	if note != "" {
		env.Note = fastpay.NoteHash(note)
	}
	env.Prev = env.Lane().Genesis()
	return env
}

func (w *world) sign(payer int, env fastpay.Envelope) *fastpay.Tx {
	w.t.Helper()
	tx, err := w.rules.SignTx(env, w.payer(payer))
	require.NoError(w.t, err)
	return tx
}

func (w *world) tx(payer int, amount uint64, note string) *fastpay.Tx {
	w.t.Helper()
	return w.sign(payer, w.envelope(payer, amount, note))
}

// next returns the payer's payment after prev.
func (w *world) next(payer int, prev *fastpay.Tx, amount uint64) *fastpay.Tx {
	w.t.Helper()
	env := w.envelope(payer, amount, "")
	env.Seq, env.Prev = prev.Envelope().Seq+1, prev.ID()
	return w.sign(payer, env)
}

func (w *world) qc(tx *fastpay.Tx) *fastpay.QC {
	w.t.Helper()
	b, err := fastpay.SignBatch(w.committee, 0, []fastpay.ID{tx.ID()}, w.vote)
	require.NoError(w.t, err)
	return fastpay.NewQC(w.committee, tx, []*fastpay.Certificate{b.Certificate(0)})
}

// settles returns the outcome of a payment that succeeds in a block.
func (w *world) settles(tx *fastpay.Tx, block uint64) tx76.Outcome {
	env := tx.Envelope()
	return tx76.Outcome{
		Sender: env.Sender, NonceKey: tx.Lane().NonceKey(w.committee), Nonce: env.Seq, BlockNumber: block, Success: true, Plain: 1,
		Transfers: []tx76.MemoTransfer{{Token: env.Asset, From: env.Sender, To: env.Recipient, Amount: env.Amount, Memo: tx.ID()}},
	}
}

// fails returns the outcome of a payment that reverts.
func (w *world) fails(tx *fastpay.Tx, block uint64) tx76.Outcome {
	o := w.settles(tx, block)
	o.Success, o.Plain, o.Transfers, o.Attempted = false, 0, nil, tx.ID()
	return o
}

// foreign returns the outcome of another transaction in a payment's slot.
func (w *world) foreign(tx *fastpay.Tx, block uint64) tx76.Outcome {
	o := w.settles(tx, block)
	o.Plain, o.Transfers = 0, nil
	return o
}

// asked holds a shop's requests.
type asked map[common.Hash]orders.Asked

func (a asked) ByNote(note common.Hash) (orders.Asked, bool) {
	r, ok := a[note]
	return r, ok
}

// request adds a payment request to the shop.
func (w *world) request(note string, amount, expires uint64) {
	if w.cfg.Requests == nil {
		w.cfg.Requests = asked{}
	}
	w.cfg.Requests.(asked)[fastpay.NoteHash(note)] = orders.Asked{Note: note, Asset: asset, Amount: *uint256.NewInt(amount), Expires: expires}
}

// use records outcomes on the chain.
func (w *world) use(outcomes ...tx76.Outcome) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, o := range outcomes {
		w.chain[laneOf(o)] = append(w.chain[laneOf(o)], o)
	}
}

// laneOf returns the key of an outcome's lane in world.chain.
func laneOf(o tx76.Outcome) common.Hash {
	return crypto.Keccak256Hash(o.Sender[:], o.NonceKey.Bytes())
}

// node is a replica whose chain node answers at once.
type node struct {
	*replica.Replica
	w      *world
	silent atomic.Bool // the chain node does not answer
	asked  atomic.Int64
	behind atomic.Bool
}

// Behind implements [orders.Fetcher].
func (n *node) Behind() bool { return n.behind.Load() }

// AskNode answers the Board's questions from the world's chain.
func (n *node) AskNode() {
	n.asked.Add(1)
	if n.silent.Load() {
		return
	}
	go func() {
		if err := n.Update(n.answer); err != nil && n.w.t.Context().Err() == nil {
			n.w.t.Log("acknowledgements were not stored: ", err) // expected if the test breaks the store
		}
	}()
}

func (n *node) answer(b *fastpay.Board) {
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	for _, q := range b.Questions(1_000) {
		used := n.w.chain[laneOf(tx76.Outcome{Sender: q.Lane.Sender, NonceKey: q.NonceKey})]
		for _, k := range b.NoteNonce(q.Lane, uint64(len(used)), b.Finalized()) {
			b.NoteOutcome(used[k])
		}
		if q.Balance {
			b.NoteHolding(q.Lane, tx76.Holding{Nonce: uint64(len(used)), Balance: *uint256.NewInt(payerBalance)}, b.Finalized())
		}
	}
}

// shop is one run of a peer with a book, in a synctest bubble.
type shop struct {
	w        *world
	disk     vfs.FS
	store    *replica.Store
	replica  *node
	book     *orders.Book
	registry *prometheus.Registry
	stop     context.CancelFunc
	ended    sync.WaitGroup
	failure  error // why Run ended
}

// open opens the book without running it.
func (w *world) open() *shop {
	w.t.Helper()
	s := &shop{w: w, disk: w.disk, registry: prometheus.NewRegistry()}
	var err error
	s.store, err = replica.OpenStore("/shop", w.disk)
	require.NoError(w.t, err)
	r, err := replica.New(replica.Config{
		Rules: w.rules, Limits: w.limits, Store: s.store, Now: time.Now, Boot: [8]byte{1}, Jitter: func() float64 { return 0 },
	})
	require.NoError(w.t, err)
	s.replica = &node{Replica: r, w: w}
	cfg := w.cfg
	cfg.Account, cfg.Replica, cfg.Store, cfg.Now, cfg.Registerer = seller, s.replica, s.store, w.now, s.registry
	if w.wrapStore != nil {
		cfg.Store = w.wrapStore(s.store)
	}
	s.book, err = orders.Open(cfg)
	require.NoError(w.t, err)
	return s
}

// start opens and runs the book, and delivers to d if it is not nil.
func (w *world) start(d orders.Deliverer) *shop {
	w.t.Helper()
	s := w.open()
	ctx, cancel := context.WithCancel(w.t.Context())
	s.stop = cancel
	s.ended.Go(func() { s.failure = s.book.Run(ctx) })
	if d != nil {
		s.ended.Go(func() {
			if err := s.book.Deliver(ctx, d); !errors.Is(err, context.Canceled) && s.store.Failed() == nil {
				w.t.Error("delivery ended: ", err)
			}
		})
	}
	s.advance(fastpay.ChainView{Latest: s.at(w.height), Finalized: s.at(0)})
	return s
}

// close ends the run cleanly.
func (s *shop) close() {
	s.w.t.Helper()
	s.stop()
	s.ended.Wait()
	require.ErrorIs(s.w.t, s.failure, context.Canceled)
	require.NoError(s.w.t, s.store.Close())
}

// crash ends the run and loses all unsynced data.
func (s *shop) crash() {
	s.w.t.Helper()
	s.w.disk = s.disk.(*vfs.MemFS).CrashClone(vfs.CrashCloneCfg{})
	s.close()
}

// certify gives the shop QCs. Call it again after a crash, as gossip would, because a QC that caused no sync may be
// lost.
func (s *shop) certify(txs ...*fastpay.Tx) {
	s.w.t.Helper()
	for _, tx := range txs {
		require.NoError(s.w.t, s.replica.Update(func(b *fastpay.Board) {
			if err := b.AddQC(s.w.qc(tx)); !errors.Is(err, fastpay.ErrKnown) {
				require.NoError(s.w.t, err)
			}
		}))
	}
	synctest.Wait()
}

// block adds the next block and finalizes the one that is depth below it.
func (s *shop) block(depth uint64, outcomes ...tx76.Outcome) {
	s.w.t.Helper()
	s.w.height++
	s.w.use(outcomes...)
	s.advance(fastpay.ChainView{Latest: s.at(s.w.height), Finalized: s.at(s.w.height - min(depth, s.w.height)), Outcomes: outcomes})
}

// at returns a block. Blocks are one second apart.
func (s *shop) at(number uint64) fastpay.Block {
	return fastpay.Block{Number: number, Hash: common.Hash{1, byte(number >> 8), byte(number)}, Time: genesis + number}
}

func (s *shop) advance(v fastpay.ChainView) {
	s.replica.Advance(v, time.Now())
	s.replica.AskNode()
	synctest.Wait()
}

// states returns the order state of each payment.
func (s *shop) states(txs ...*fastpay.Tx) (out []orders.State) {
	s.w.t.Helper()
	for _, tx := range txs {
		o, _, err := s.book.Show(tx.ID())
		require.NoError(s.w.t, err)
		out = append(out, o.State)
	}
	return out
}

// show returns an order, which must exist.
func (s *shop) show(tx *fastpay.Tx) orders.Order {
	s.w.t.Helper()
	o, ok, err := s.book.Show(tx.ID())
	require.NoError(s.w.t, err)
	require.True(s.w.t, ok)
	return o
}

func (s *shop) gauge(name string) float64 {
	s.w.t.Helper()
	families, err := s.registry.Gather()
	require.NoError(s.w.t, err)
	for _, f := range families {
		if f.GetName() == name {
			return f.GetMetric()[0].GetGauge().GetValue()
		}
	}
	require.Fail(s.w.t, "no series "+name)
	return 0
}

// receiver is a payee's application. It records the delivered messages in order.
type receiver struct {
	mu       sync.Mutex
	received []string          // message ids
	bodies   map[string][]byte // by message id
	refuse   func(id fastpay.ID, m orders.Message) error
}

func newReceiver() *receiver { return &receiver{bodies: make(map[string][]byte)} }

var errDown = errors.New("receiver is down")

// Deliver implements [orders.Deliverer].
func (r *receiver) Deliver(_ context.Context, id fastpay.ID, m orders.Message) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.refuse != nil {
		if err := r.refuse(id, m); err != nil {
			return err
		}
	}
	name := orders.MessageID(id, m.Kind)
	if before, again := r.bodies[name]; again && !bytes.Equal(before, m.Body) {
		return fmt.Errorf("message %s has changed", name)
	}
	r.received, r.bodies[name] = append(r.received, name), bytes.Clone(m.Body)
	return nil
}

func (r *receiver) setRefuse(refuse func(id fastpay.ID, m orders.Message) error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.refuse = refuse
}

// list returns the ids of the messages received so far.
func (r *receiver) list() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.received)
}

// once is like list, without duplicates.
func (r *receiver) once() (out []string) {
	for _, m := range r.list() {
		if !slices.Contains(out, m) {
			out = append(out, m)
		}
	}
	return out
}

func message(tx *fastpay.Tx, kind orders.Kind) string { return orders.MessageID(tx.ID(), kind) }
