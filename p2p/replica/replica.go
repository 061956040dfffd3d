package replica

import (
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
	"github.com/allegro-p2p/allegro/p2p/internal/outcomes"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"github.com/ethereum/go-ethereum/common"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap/zapcore"
	"golang.org/x/time/rate"
)

// Config configures a Replica.
type Config struct {
	Rules  *fastpay.Rules
	Limits fastpay.BoardLimits
	// Chain reads lanes whose slots were used before this peer saw the blocks. It may be nil. It should also implement
	// [LanesReader], and [HoldingsReader] in a vault network or [BalancesReader] in others. New logs each missing
	// method.
	Chain LaneReader
	// Store persists the evidence. If nil, it is kept only in memory.
	Store *Store
	// Now is the peer's clock; only differences matter. The default is time.Now.
	Now func() time.Time
	// Wall is the clock that is compared with the chain's times. The default is Now.
	Wall func() time.Time
	// Boot identifies this run of the peer. Other peers' cursors from an earlier run restart at the beginning.
	Boot [8]byte
	// Jitter returns a number in [0,1), which spreads repairs over time.
	Jitter     func() float64
	Registerer prometheus.Registerer
	// Tracer records the stages of payments. It may be nil.
	Tracer *tracing.Tracer
	// VoteKey is set only on validators. Sync responses then include the validator's permanent rejections.
	VoteKey ed25519.PublicKey
	// OnPayment, if not nil, is called for each new uncertified payment that sync fetches, so that a validator can vote
	// on it. Payments from gossip and submits reach the validator directly. It may block until ctx ends.
	OnPayment func(ctx context.Context, tx *fastpay.Tx)
	// OnEvidence, if not nil, is called with each proof of equivocation that this peer assembles, so that the role can
	// publish it. It must not block.
	OnEvidence func(*fastpay.Evidence)
}

// Network is the part of a [p2p.Node] that fetching uses.
type Network interface {
	// Sync sends one sync request and returns the verified response.
	Sync(ctx context.Context, peer p2p.PeerID, req p2p.SyncRequest) (p2p.SyncResponse, error)
	// Peers describes the peers that the node knows.
	Peers() []p2p.PeerInfo
}

// Node is the part of a [p2p.Node] that [Replica.Run] uses.
type Node interface {
	Network
	// Forwarded reports whether a peer forwards payments to the node immediately.
	Forwarded() bool
}

// Greeted returns the connected peers whose hello succeeded. Validators come first, because they have the most complete
// data.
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

// Replica owns one peer's Board. It implements [p2p.PaymentsSink], and [p2p.Responder] for peers that do not vote. It
// is safe for concurrent use.
type Replica struct {
	cfg      Config
	metrics  *metrics
	chain    *chainReader       // nil without Config.Chain
	searcher *outcomes.Searcher // nil without Config.Chain

	pages   *pages    // nil without a store
	history *history  // nil unless this is a wallet with a store; guarded by mu after startup
	started time.Time // start of this run
	fresh   bool      // the Board was empty at the start

	beforeCatchUp func(context.Context, p2p.PeerInfo) error // may be nil; constant once Run has started

	mu       sync.Mutex // guards the fields below
	board    *fastpay.Board
	archive  Archive            // nil at a validator, and without a store
	promises []*fastpay.Promise // from earlier runs, until TakePromises is called
	awaiting []fastpay.Item     // certified payments whose next block has not been seen
	backlog  backlog
	blocks   []BlockSeen
	changed  wake.Broadcast
	advanced wake.Broadcast
	waiters  map[fastpay.ID][]*waiter
	missing  missingSet
	forks    forks
	failed   error
	verbose  bool                         // log each step of a payment
	accounts []common.Address             // a wallet's accounts; see [Wallet]
	drafts   []fastpay.ID                 // this wallet's payments that are not durable yet
	progress map[p2p.PeerID]*syncProgress // connected full peers
	resumeBy time.Time                    // end of the wait for an interrupted catch-up
	names    []p2p.SyncName               // reusable memory for one page of a sync response

	joined       chan p2p.PeerInfo
	missingAdded wake.Signal
	newBlock     wake.Signal // a new block's lane questions are pending
	urgent       wake.Signal // AskNode was called
	unsaved      wake.Signal // the Board has changes that are in no page
	cursors      cursors
	claims       claims
	slow         slowPeers
	incomplete   chan fastpay.ID // payments with missing dependencies
	audits       chan audit
	readWarnings rate.Sometimes
}

// New returns a Replica with the contents of its store.
func New(cfg Config) (*Replica, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Wall == nil {
		cfg.Wall = cfg.Now
	}
	r := &Replica{
		cfg:          cfg,
		started:      wholeMicros(cfg.Now()),
		metrics:      newMetrics(cfg.Registerer),
		board:        fastpay.NewBoard(cfg.Rules, cfg.Limits),
		waiters:      make(map[fastpay.ID][]*waiter),
		missing:      newMissingSet(),
		forks:        forks{reported: make(map[headKey]uint64)},
		progress:     make(map[p2p.PeerID]*syncProgress),
		joined:       make(chan p2p.PeerInfo, maxJoined),
		missingAdded: wake.NewSignal(),
		newBlock:     wake.NewSignal(),
		urgent:       wake.NewSignal(),
		unsaved:      wake.NewSignal(),
		claims:       claims{released: make(map[fastpay.ID]<-chan struct{})},
		slow:         newSlowPeers(),
		incomplete:   make(chan fastpay.ID, maxIncomplete),
		audits:       make(chan audit, maxAudits),
		readWarnings: rate.Sometimes{Interval: readWarningInterval},
	}
	if cfg.Chain != nil {
		r.chain = newChainReader(cfg.Chain, cfg.Rules)
		r.searcher = outcomes.NewSearcher(r, r.chain.readOutcomes)
	}
	if cfg.Registerer != nil {
		defer r.registerBacklog(cfg.Registerer) // a scrape reads the Board, so restore it first
	}
	if cfg.Store == nil {
		r.fresh = true
		return r, nil
	}
	r.pages = &pages{store: cfg.Store}
	restored, err := r.pages.open(r.board)
	if err == nil && cfg.VoteKey == nil {
		// A validator does not resume from cursors, so that it finds its lost votes at other peers.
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
			i.SetNote(unloadedLog(0))
		} else {
			t := r.stepLogOf(i)
			r.trackBacklog(i.Tx(), t, t.stage)
		}
	})
	r.board.TakeProven()
	r.board.TakeGone()
	r.metrics.observeBoard(r.board)
	cfg.Store.replica = r
	return r, nil
}

// TakePromises returns this peer's promises from earlier runs. Later calls return nil.
func (r *Replica) TakePromises() []*fastpay.Promise {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := r.promises
	r.promises = nil
	return out
}

// Commit makes all evidence and promises so far durable, with one disk sync. more, if not nil, is committed atomically
// with them. An error is permanent, and the promises may or may not be on disk.
func (r *Replica) Commit(more *Write) error {
	_, err := r.save(more, true)
	return err
}

// Save writes all evidence and promises so far without waiting for the disk. The store's next sync makes them durable.
func (r *Replica) Save() error {
	_, err := r.save(nil, false)
	return err
}

// Draft records the promise of one of this peer's own payments. Sync does not serve the payment until [Replica.Commit]
// has made it durable.
func (r *Replica) Draft(ledger *fastpay.Ledger, p *fastpay.Promise) error {
	return r.Update(func(*fastpay.Board) {
		if r.cfg.Store != nil {
			r.drafts = append(r.drafts, p.Tx.ID())
		}
		ledger.Record(p)
	})
}

// publish lets sync serve the drafts that are now durable.
func (r *Replica) publish(durable []fastpay.ID) {
	if len(durable) == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.drafts = slices.DeleteFunc(slices.Clone(r.drafts), func(id fastpay.ID) bool { return slices.Contains(durable, id) })
}

// Read calls f with the Board locked. f must not block, or retain or modify the Board.
func (r *Replica) Read(f func(*fastpay.Board)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f(r.board)
}

// Update calls f to modify the Board, schedules a save, and wakes waiters. f must not block or retain the Board. An
// error comes from the store: the change is then in memory, but may be lost at a restart.
func (r *Replica) Update(f func(*fastpay.Board)) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.board.Version()
	f(r.board)
	return r.commit(before)
}

// commit processes the Board's changes after a version. The caller holds mu.
func (r *Replica) commit(before uint64) error {
	proven := r.board.TakeProven()
	gone := r.board.TakeGone()
	if r.history != nil {
		r.history.evict(gone)
	}
	r.metrics.observeBoard(r.board) // drops do not change the version, but must be counted
	if r.board.Version() == before && len(proven) == 0 && len(gone) == 0 {
		return r.failed
	}
	now := r.cfg.Now()
	r.verbose = logger.Level() <= zapcore.DebugLevel
	r.board.Changes(before, func(i fastpay.Item) { r.observe(i, now) })
	for i := range gone { // a payment can be executed and evicted in one change
		if t, loaded := gone[i].Note().(*stepLog); loaded {
			stage, _ := gone[i].Stage()
			r.trackBacklog(gone[i].Tx(), t, stage)
		}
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

// persist schedules a save and writes new proofs, without waiting for the disk. The next Commit makes them durable. The
// caller holds mu.
func (r *Replica) persist(proven []*fastpay.Evidence) error {
	displaced := r.board.TakeDisplaced()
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
	for _, e := range displaced {
		errs = append(errs, w.Delete(append([]byte{storekey.PeerEvidence}, e.Key().Bytes()...)))
	}
	if err := errors.Join(append(errs, r.cfg.Store.Commit(w, false))...); err != nil {
		r.failLocked(err)
	}
	return r.failed
}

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

// saveDelay collects changes into one page when no Commit is waiting.
const saveDelay = 100 * time.Millisecond

// runSaver saves the changes that no Commit has written, and compacts the pages, until ctx ends.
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
		err := r.saveAll()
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

// Wake triggers [Replica.Changed] and [Replica.Advanced], to signal a change outside the Board.
func (r *Replica) Wake() {
	r.changed.Notify()
	r.advanced.Notify()
}

// Advanced returns a channel that is closed at the next update from the chain node. Call it before reading.
func (r *Replica) Advanced() <-chan struct{} { return r.advanced.Next() }

// Changed returns a channel that is closed at the next change of the Board. Call it before reading, so that no change
// is missed.
func (r *Replica) Changed() <-chan struct{} { return r.changed.Next() }

// Wait blocks until done returns true or ctx ends. It calls done with the Board locked.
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

// Advance applies an update from the peer's chain node. seen is when this process first saw the latest block. Run reads
// the lanes that the update makes necessary in the background, so spam payments cannot delay a block.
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
	r.Wake() // even if the block has changed no payment
	return r.commit(before)
}

// Tx implements [fastpay.Memory], so that stored payments are not verified again.
func (r *Replica) Tx(id fastpay.ID) (*fastpay.Tx, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.board.Tx(id)
}

// GossipPayment implements [p2p.Sink].
func (r *Replica) GossipPayment(from p2p.PeerID, p fastpay.Payment) error {
	return r.GossipPayments(from, []fastpay.Payment{p})[0]
}

// GossipPayments implements [p2p.PaymentsSink]. A payment that first arrived on a stream is still forwarded once,
// because other peers may not have it. Expired payments are ignored; they remain available by sync.
func (r *Replica) GossipPayments(from p2p.PeerID, payments []fastpay.Payment) []error {
	r.queueAudit(from, payments)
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

// AddPayment stores a verified payment with its parents' QCs. It returns [fastpay.ErrKnown] if nothing is new, and
// [fastpay.ErrBusy] if the Board is full.
func (r *Replica) AddPayment(p fastpay.Payment) error {
	result := error(nil)
	err := r.Update(func(b *fastpay.Board) { result = addPayment(b, p) })
	return errors.Join(result, err)
}

// GossipBatch implements [p2p.Sink]. It schedules a fetch of the unknown payments in the batch.
func (r *Replica) GossipBatch(_ p2p.PeerID, batch *fastpay.Batch) error {
	result := error(nil)
	err := r.Update(func(b *fastpay.Board) {
		if result = b.AddBatch(batch); result == nil {
			r.queueUnknown(batch)
		}
	})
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

// Failed returns the error that made the store fail, or nil.
func (r *Replica) Failed() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.failed
}
