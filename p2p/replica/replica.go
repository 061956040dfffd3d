package replica

import (
	"container/list"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"github.com/ethereum/go-ethereum/common"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap/zapcore"
)

// Config is what a Replica needs.
type Config struct {
	Rules  *fastpay.Rules
	Limits fastpay.BoardLimits
	// Chain is asked about lanes that were decided before this peer watched. nil:
	// nobody is.
	Chain LaneReader
	// Store keeps the evidence over restarts. nil keeps it in memory only.
	Store *Store
	// Now is the peer's clock. Only differences matter. nil: time.Now.
	Now func() time.Time
	// Boot tells this run of the peer from earlier ones: cursors that others
	// hold of an earlier run start over.
	Boot [8]byte
	// Jitter returns numbers in [0,1) that spread repairs in time.
	Jitter     func() float64
	Registerer prometheus.Registerer
	// Tracer records the stages of payments. nil: nothing is traced.
	Tracer *tracing.Tracer
	// VoteKey is the vote key of a validator: sync tells what it refused for good.
	// nil: nobody decides here.
	VoteKey ed25519.PublicKey
	// OnPayment hears of every payment without a QC that sync brought and that was
	// not held: a role that decides on payments gets those of gossip and submits
	// anyway. It may wait, while ctx lasts. nil: nobody decides here.
	OnPayment func(ctx context.Context, tx *fastpay.Tx)
	// OnEvidence hears of evidence that this peer put together, to publish it.
	// It must not block.
	OnEvidence func(*fastpay.Evidence)
}

// Network is what a Replica asks of its node.
type Network interface {
	// Sync makes one sync request; what comes back is verified.
	Sync(ctx context.Context, peer p2p.PeerID, req p2p.SyncRequest) (p2p.SyncResponse, error)
	// Peers describes the peers that the node knows.
	Peers() []p2p.PeerInfo
}

// Node is what a running Replica asks of its node.
type Node interface {
	Network
	// Forwarded reports whether a neighbour forwards payments to the node as they come.
	Forwarded() bool
}

// Greeted returns the connected peers that completed a hello, validators first:
// they hold what counts.
func Greeted(network Network) []p2p.PeerInfo {
	var members, others []p2p.PeerInfo
	for _, peer := range network.Peers() {
		switch {
		case peer.State != p2p.PeerReady:
		case peer.Member != nil:
			members = append(members, peer)
		default:
			others = append(others, peer)
		}
	}
	return append(members, others...)
}

// Replica owns one peer's Board. It implements [p2p.Sink] and the sync half of
// [p2p.Responder]. Safe for concurrent use.
type Replica struct {
	cfg     Config
	metrics *metrics
	chain   *chainReader // nil without Config.Chain

	pages   *pages    // nil without a store
	history *history  // nil unless this is a wallet with a store; guarded by mu once it runs
	started time.Time // of this run
	fresh   bool      // it began with nothing

	mu       sync.Mutex // guards everything below
	board    *fastpay.Board
	promises []*fastpay.Promise // of earlier runs, until their owner takes them
	awaiting []fastpay.Item     // QC formed, next height not seen
	backlog  backlog
	blocks   []BlockSeen
	changed  wake.Broadcast // closed at the next change
	waiters  map[fastpay.ID][]*waiter
	missing  missingSet
	forks    forks
	failed   error
	verbose  bool                         // each step of a payment is logged
	accounts []common.Address             // of a wallet, which holds no more than theirs; see [Wallet]
	drafts   []fastpay.ID                 // own payments that are not durable yet
	progress map[p2p.PeerID]*syncProgress // connected full peers

	joined       chan p2p.PeerInfo
	missingAdded wake.Signal // wanted is not empty
	newBlock     wake.Signal // holds one: a block whose questions nobody has asked
	urgent       wake.Signal // holds one: questions that do not wait for a block
	unsaved      wake.Signal // holds one: evidence that no page has
	cursors      cursors
	incomplete   chan fastpay.ID // payments that stand on what is not known
}

// New returns a Replica with what its store holds.
func New(cfg Config) (*Replica, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	r := &Replica{
		cfg:          cfg,
		started:      wholeMicros(cfg.Now()),
		metrics:      newMetrics(cfg.Registerer),
		board:        fastpay.NewBoard(cfg.Rules, cfg.Limits),
		waiters:      make(map[fastpay.ID][]*waiter),
		backlog:      backlog{byID: make(map[fastpay.ID]*list.Element)},
		missing:      newMissingSet(),
		forks:        forks{reported: make(map[headKey]uint64)},
		progress:     make(map[p2p.PeerID]*syncProgress),
		joined:       make(chan p2p.PeerInfo, maxJoined),
		missingAdded: wake.NewSignal(),
		newBlock:     wake.NewSignal(),
		urgent:       wake.NewSignal(),
		unsaved:      wake.NewSignal(),
		incomplete:   make(chan fastpay.ID, maxIncomplete),
	}
	if cfg.Chain != nil {
		r.chain = newChainReader(cfg.Chain, cfg.Rules)
	}
	if cfg.Registerer != nil {
		defer r.registerBacklog(cfg.Registerer) // a scrape reads the Board, so it has to be restored first
	}
	if cfg.Store == nil {
		r.fresh = true
		return r, nil
	}
	r.pages = &pages{store: cfg.Store}
	restored, err := r.pages.open(r.board)
	if err == nil && cfg.VoteKey == nil {
		// A validator that forgot votes finds them with others, however often it has asked.
		err = r.cursors.load(cfg.Store)
	}
	if err != nil {
		return nil, err
	}
	if restored.Skipped > 0 {
		logger.Warnw("stored evidence does not verify under this network file and was skipped", "items", restored.Skipped)
	}
	r.promises, r.fresh = restored.Promises, r.board.Len() == 0
	r.board.Changes(0, func(i fastpay.Item) {
		if i.Final() {
			i.SetNote(unloaded)
		} else {
			r.trackBacklog(i.Tx(), r.stepLogOf(i).stage, r.started)
		}
	})
	r.board.TakeProven()
	r.board.TakeGone()
	r.metrics.observeBoard(r.board)
	cfg.Store.replica = r
	return r, nil
}

// TakePromises returns the promises that earlier runs of this peer have left. It returns
// them once.
func (r *Replica) TakePromises() []*fastpay.Promise {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := r.promises
	r.promises = nil
	return out
}

// Commit makes all that was taken in so far durable with one sync: evidence, and the promises
// that stand on it. more is made durable together with them; it may be nil. An error is
// final: whether the promises are on disk is not known.
func (r *Replica) Commit(more *Write) error { return r.save(more, true) }

// Save writes all that was taken in so far and does not wait for the disk: the store's next sync makes it durable.
func (r *Replica) Save() error { return r.save(nil, false) }

// Draft records a promise of a payment of this peer's own, of which nobody is told before a
// [Replica.Commit] has made it durable.
func (r *Replica) Draft(ledger *fastpay.Ledger, p *fastpay.Promise) error {
	return r.Update(func(*fastpay.Board) {
		if r.cfg.Store != nil {
			r.drafts = append(r.drafts, p.Tx.ID())
		}
		ledger.Record(p)
	})
}

// publish lets others be told of drafts that are durable.
func (r *Replica) publish(durable []fastpay.ID) {
	if len(durable) == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.drafts = slices.DeleteFunc(slices.Clone(r.drafts), func(id fastpay.ID) bool { return slices.Contains(durable, id) })
}

// Read lets f see the Board. f must not keep it, block, or change it.
func (r *Replica) Read(f func(*fastpay.Board)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f(r.board)
}

// Update lets f change the Board, stores what changed and wakes who waits. f
// must not keep the Board or block. The error is the store's: what f did stands
// in memory, but a later start may not know it.
func (r *Replica) Update(f func(*fastpay.Board)) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.board.Version()
	f(r.board)
	return r.commit(before)
}

// commit follows up a change of the Board since a version. The caller holds mu.
func (r *Replica) commit(before uint64) error {
	proven := r.board.TakeProven()
	gone := r.board.TakeGone()
	if r.history != nil {
		r.history.evicted = append(r.history.evicted, gone...)
	}
	r.metrics.observeBoard(r.board) // also what was dropped, which is no change
	if r.board.Version() == before && len(proven) == 0 && len(gone) == 0 {
		return r.failed
	}
	now := r.cfg.Now()
	r.verbose = logger.Level() <= zapcore.DebugLevel
	r.board.Changes(before, func(i fastpay.Item) { r.observe(i, now) })
	for i := range gone { // a payment can be executed and evicted in one change
		stage, _ := gone[i].Stage()
		r.trackBacklog(gone[i].Tx(), stage, now)
	}
	for _, e := range proven {
		r.metrics.equivocation(e)
		if r.cfg.OnEvidence != nil {
			r.cfg.OnEvidence(e)
		}
	}
	r.changed.Notify()
	return r.persist(proven)
}

// persist has what changed stored soon, without waiting for the disk: the next promise
// makes it durable. The caller holds mu.
func (r *Replica) persist(proven []*fastpay.Evidence) error {
	if r.cfg.Store == nil {
		return nil
	}
	if r.failed == nil {
		r.failed = r.cfg.Store.Failed()
	}
	if r.failed != nil {
		return r.failed
	}
	r.unsaved.Notify()
	if len(proven) == 0 {
		return nil
	}
	w := r.cfg.Store.NewWrite()
	var errs []error
	for _, e := range proven {
		key := e.Key()
		errs = append(errs, w.Set(append([]byte{storekey.PeerEvidence}, key[:]...), e.Encode()))
	}
	if err := errors.Join(append(errs, r.cfg.Store.Commit(w, false))...); err != nil {
		r.failLocked(err)
	}
	return r.failed
}

// fail notes that the store has failed.
func (r *Replica) fail(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failLocked(err)
}

func (r *Replica) failLocked(err error) {
	if r.failed == nil {
		r.failed = fmt.Errorf("storing evidence: %w", err)
		logger.Errorw("evidence is kept in memory only from here on", "error", err)
	}
}

// saveDelay lets evidence gather for a page, if nobody waits for it.
const saveDelay = 100 * time.Millisecond

// runSaver stores evidence that no promise takes along, until ctx ends.
func (r *Replica) runSaver(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-r.unsaved:
		}
		if err := wake.Sleep(ctx, saveDelay); err != nil {
			return err
		}
		err := r.save(nil, false)
		if err == nil {
			err = r.compact()
		}
		if err != nil {
			r.fail(err)
			<-ctx.Done()
			return ctx.Err()
		}
	}
}

// Wake wakes who waits for a change: something else has changed than what the replica holds.
func (r *Replica) Wake() { r.changed.Notify() }

// Changed returns a channel that is closed at the next change of the Board. Take
// it before reading, so that no change is missed.
func (r *Replica) Changed() <-chan struct{} { return r.changed.Next() }

// Wait blocks until done, which sees the Board under the lock, returns true.
func (r *Replica) Wait(ctx context.Context, done func(*fastpay.Board) bool) error {
	for {
		changed := r.Changed()
		ok := false
		r.Read(func(b *fastpay.Board) { ok = done(b) })
		if ok {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Advance stores a step of the chain as the peer's own node sees it. What it makes
// the Board ask of the node is asked beside, by Run: payments that cost nothing
// hold up no block. seen is when this process first saw the latest block.
func (r *Replica) Advance(v fastpay.ChainView, seen time.Time) {
	if err := r.applyChain(v, seen); err != nil {
		logger.Errorw("evidence was not stored", "error", err)
	}
	r.newBlock.Notify()
}

func (r *Replica) applyChain(v fastpay.ChainView, seen time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.board.Version()
	r.observeBlock(v.Latest, seen)
	r.board.ApplyChain(v)
	r.compareHeads(v.Finalized)
	err := r.commit(before)
	if r.board.Version() == before {
		r.changed.Notify() // a height is news even if it changed no payment
	}
	return err
}

// Tx implements [fastpay.Memory]: what is held need not be verified again.
func (r *Replica) Tx(id fastpay.ID) (*fastpay.Tx, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.board.Tx(id)
}

// GossipPayment implements [p2p.Sink].
func (r *Replica) GossipPayment(from p2p.PeerID, p fastpay.Payment) error {
	return r.GossipPayments(from, []fastpay.Payment{p})[0]
}

// GossipPayments implements [p2p.PaymentsSink]. A payment that came by a stream first is
// still forwarded once: the neighbours may not have it. One whose time is over is
// not taken: sync brings it to who wants it.
func (r *Replica) GossipPayments(_ p2p.PeerID, payments []fastpay.Payment) []error {
	errs := make([]error, len(payments))
	err := r.Update(func(b *fastpay.Board) {
		now := b.Finalized().Time
		for i, p := range payments {
			if expiry := p.Tx.Envelope().ValidBefore; now >= expiry {
				errs[i] = fmt.Errorf("%w: valid_before %d has passed, the finalized time is %d", fastpay.Expired, expiry, now)
				continue
			}
			errs[i] = addPayment(b, p)
		}
	})
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, p := range payments {
		if err != nil {
			errs[i] = errors.Join(errs[i], err)
		}
		if errs[i] != nil && !errors.Is(errs[i], fastpay.ErrKnown) {
			continue
		}
		if item, held := r.board.Item(p.Tx.ID()); held {
			if t := r.stepLogOf(item); !t.gossiped {
				t.gossiped, errs[i] = true, err
			}
		}
	}
	return errs
}

// addPayment adds a payment with the QCs of its parents.
func addPayment(b *fastpay.Board, p fastpay.Payment) error {
	fresh := false
	for _, qc := range p.Parents {
		fresh = b.AddQC(qc) == nil || fresh
	}
	err := b.AddTx(p.Tx)
	if fresh && errors.Is(err, fastpay.ErrKnown) {
		return nil
	}
	return err
}

// AddPayment stores a verified payment with the QCs of its parents. It returns
// [fastpay.ErrKnown] if all of it is held, [fastpay.ErrBusy] if there is no room.
func (r *Replica) AddPayment(p fastpay.Payment) error {
	result := error(nil)
	err := r.Update(func(b *fastpay.Board) { result = addPayment(b, p) })
	return errors.Join(result, err)
}

// GossipBatch implements [p2p.Sink]. Payments that it names and that are not
// known are asked for by sync.
func (r *Replica) GossipBatch(_ p2p.PeerID, batch *fastpay.Batch) error {
	result, want := error(nil), false
	err := r.Update(func(b *fastpay.Board) {
		result = b.AddBatch(batch)
		c, ok := b.Rules().Committee(batch.CommitteeID())
		if result != nil || !ok {
			return
		}
		for _, id := range batch.IDs() {
			if _, known := b.Tx(id); known {
				continue
			}
			if r.missing.add(c, batch.Signer(), id) {
				want = true
			} else {
				r.metrics.overQuota.Inc()
			}
		}
	})
	if want {
		r.missingAdded.Notify()
	}
	return errors.Join(result, err)
}

// GossipEvidence implements [p2p.Sink].
func (r *Replica) GossipEvidence(_ p2p.PeerID, e *fastpay.Evidence) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.board.AddEvidence(e); err != nil {
		return err
	}
	a, b := e.Payments()
	logger.Warnw("equivocation proven", "kind", evidenceKind(e), "payer", a.Sender(), "tx_a", a.ID(), "tx_b", b.ID())
	r.metrics.equivocation(e)
	r.changed.Notify()
	return r.persist([]*fastpay.Evidence{e})
}

// Failed returns why the store failed, or nil.
func (r *Replica) Failed() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.failed
}
