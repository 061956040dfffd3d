package orders

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
)

// DefaultKeep is a suggested value for [Config.Keep]. An order with its QC and messages uses about 2 KB.
const DefaultKeep = 100_000

// Config configures a [Book].
type Config struct {
	Account common.Address // the payee; [Book.Watch] adds others
	Policy  acceptance.Policy
	Replica Replica
	Store   Store
	// BlockTime determines how long before its deadline a payment can still be accepted. If it is zero, that is
	// [acceptance.LeastMargin].
	BlockTime time.Duration
	// Requests finds the payment request that a payment is for. It may be nil.
	Requests Requests
	// Notes provides the note texts that payers send. If nil, only their hashes are known.
	Notes Notes
	// Told must be true if a [Deliverer] will be used. Otherwise no messages are queued for delivery.
	Told bool
	// Concurrency is the number of payers whose messages are delivered at once. 0 selects [DefaultConcurrency].
	Concurrency int
	// PaidInFull enables messages of [KindPaidInFull].
	PaidInFull bool
	// Reopened returns the amount of a request that is due again because partial payments were refunded. made is
	// [Asked.Made]. It may be nil.
	Reopened func(note common.Hash, made time.Time) (uint256.Int, error)
	// Refunded reports whether a refund was ordered for an order that had no request. It may be nil.
	Refunded func(id fastpay.ID) (bool, error)
	// OnIgnored, if not nil, is called for each transfer with [Received.BelowMinimum] that does not become an order.
	OnIgnored func()
	// Capacity returns the number of pending payments whose chain fees can be paid: [math.MaxInt] unless no
	// validator can pay, and then the number that the payee can pay for. Further payments wait for a block. It may be nil.
	Capacity func() int
	// Share is called for a payment that waits while the honest validators may lack its QC. It must not block, and should
	// send the QC to them and call [fastpay.Board.NoteShared]. If it is nil, the payment waits for all votes or a block.
	Share func(id fastpay.ID)
	// Keep is the number of orders whose details are kept, or 0 for all. The oldest closed and delivered orders are
	// pruned first. Their tx ids are kept forever, so that no order is delivered again.
	Keep int
	// Now is the wall clock. It is compared with the expiry of payments.
	Now func() time.Time
	// Jitter returns numbers in [0,1) that randomize the retry delays. If nil, math/rand is used.
	Jitter     func() float64
	Registerer prometheus.Registerer
}

// Replica is the store of verified payments on which decisions are based. It should also implement [Fetcher] and
// [Saver], as *replica.Replica does; [Open] logs a warning if it does not.
type Replica interface {
	Read(f func(*fastpay.Board))
	Update(f func(*fastpay.Board)) error
	Changed() <-chan struct{}
	// AskNode triggers a read of all unread lanes from the chain node, without waiting for the next block.
	AskNode()
}

// Store is the database in which orders are persisted. *replica.Store implements it.
type Store interface {
	// Get returns the value of a key, or nil if it is absent.
	Get(key []byte) ([]byte, error)
	// Put atomically stores values and deletes the keys whose value is nil. With sync, it returns once this and all
	// earlier writes are on disk.
	Put(values map[string][]byte, sync bool) error
	// Each visits the keys with a prefix in order. Range visits the keys in [lower, upper) until visit returns false.
	// The slices are valid only during the call.
	Each(prefix []byte, visit func(key, value []byte) error) error
	Range(lower, upper []byte, backwards bool, visit func(key, value []byte) (more bool, err error)) error
}

// Requests finds the newest payment request with a note, by the note's SHA-256.
type Requests interface {
	ByNote(note common.Hash) (Asked, bool)
}

// Book holds the incoming orders of a payee's accounts. Create it with [Open], run it once, and deliver its messages
// with [Book.Deliver]. It is safe for concurrent use.
type Book struct {
	cfg       Config
	metrics   *metrics
	inVault   bool // the network's money is in a vault
	certified bool // the policy can accept a payment before a block includes it
	fetcher   Fetcher
	saver     Saver
	outbox    *outbox
	readers   readerState
	rescan    wake.Signal // a scan is due although the Board has not changed

	lastCommittee atomic.Pointer[fastpay.Committee] // caches [Book.committee]

	mu               wake.Mutex // guards the fields below
	payees           map[common.Address]bool
	added            []common.Address // new payees whose existing payments are still to be scanned
	open             map[fastpay.ID]*openOrder
	closed           map[fastpay.ID]struct{} // orders that were closed at startup and are still on the Board; nil after the first scan
	finals           []paymentState          // of open orders that a later batch closes, the oldest first
	waiting          map[fastpay.ID]*waiting
	awaiting         []laneTransfer            // unbounded, but every entry costs its sender money
	transfersOrdered bool                      // a transfer in a lane has become an order of its own, which is rare
	outstanding      map[common.Address]*tally // by asset
	unsettled        int                       // number of the orders in outstanding
	nextWaiting      uint64
	nextOrder        uint64
	nextMessage      uint64
	events           eventLog
	kept             int
	pruned           uint64        // all orders below this number are pruned
	indexed          uint64        // the request index covers the orders below this number
	maxLag           time.Duration // bounds the time from any order's payment to its acceptance

	// State of the scan.
	cursor       uint64      // version of the Board
	block        common.Hash // hash of the latest block
	questions    uint64      // [fastpay.Board.QuestionsRaised] when the node was last queried
	stale        bool        // the Board has changed since the payments that wait for a limit were checked
	recheck      recheck
	outOfOrder   map[fastpay.ID]deferral // payments that may have arrived before their predecessors
	spareStates  []paymentState          // empty; memory for the next scan
	awaitingText []fastpay.ID            // payments that are briefly deferred until their note text arrives
}

// openOrder is an accepted order whose payment can still change its stage.
type openOrder struct {
	*storedOrder
	counted  bool // included in outstanding
	deferred bool // listed in finals
}

// waiting is a payment that the policy has not accepted yet.
type waiting struct {
	number   uint64 // order of arrival
	decision acceptance.Decision
	unshared bool // see [acceptance.Payment.Unshared]
	tooDeep  bool // see [paymentState]
	// certified is when the payment was first seen with a quorum, or zero.
	certified time.Time
	unproved  time.Time // since when it has been final without a QC, or zero
}

// Open restores a payee's book from its store. It starts nothing.
func Open(cfg Config) (*Book, error) {
	if err := cfg.Policy.Validate(); err != nil {
		return nil, fmt.Errorf("orders: %w", err)
	}
	if cfg.Replica == nil || cfg.Store == nil || cfg.Now == nil || cfg.Keep < 0 {
		return nil, errors.New("orders: Replica, Store and Now are required; Keep must not be negative")
	}
	if cfg.Concurrency < 0 || cfg.Concurrency > MaxConcurrency {
		return nil, fmt.Errorf("orders: the concurrency of deliveries is %d, but must be from 0 to %d", cfg.Concurrency, MaxConcurrency)
	}
	if cfg.Jitter == nil {
		cfg.Jitter = rand.Float64
	}
	b := &Book{
		cfg: cfg, metrics: newMetrics(cfg.Registerer), rescan: wake.NewSignal(), payees: map[common.Address]bool{cfg.Account: true},
		open: make(map[fastpay.ID]*openOrder), closed: make(map[fastpay.ID]struct{}), waiting: make(map[fastpay.ID]*waiting),
		outstanding: make(map[common.Address]*tally), outOfOrder: make(map[fastpay.ID]deferral),
		readers: readerState{stages: make(map[fastpay.ID]fastpay.Stage)},
	}
	b.outbox = newOutbox(b.metrics, cmp.Or(cfg.Concurrency, DefaultConcurrency))
	b.resolveCapabilities()
	cfg.Replica.Read(func(board *fastpay.Board) {
		b.inVault = board.Rules().LaneKind() == fastpay.VaultLane
		b.retainUndecided(board)
	})
	b.certified = cfg.Policy.AcceptsCertified(b.inVault)
	if err := errors.Join(b.load(), b.loadIndexed(), b.loadMaxLag(), b.loadAwaiting(), b.loadTransfersOrdered(), b.events.load(cfg.Store)); err != nil {
		return nil, fmt.Errorf("orders: %w", err)
	}
	if err := raiseFormat(cfg.Store); err != nil {
		return nil, fmt.Errorf("orders: %w", err)
	}
	return b, nil
}

// load reads the open orders and the undelivered messages.
func (b *Book) load() error {
	err := b.cfg.Store.Each([]byte{storekey.ClientOrderPosition}, func(key, over []byte) error {
		number, id := binary.BigEndian.Uint64(key[1:9]), fastpay.ID(key[9:])
		b.nextOrder = number + 1
		b.kept++
		if len(over) > 0 {
			b.markClosed(id)
			return nil
		}
		s, known, err := b.get(id)
		if err != nil {
			return err
		}
		if !known || s == nil {
			return fmt.Errorf("store is damaged: order %s is listed but missing", id)
		}
		if s.Over { // closed by a version that wrote no closedMarker
			b.markClosed(id)
			return nil
		}
		b.open[id] = &openOrder{storedOrder: s}
		b.count(b.open[id], s.Stage)
		return nil
	})
	if err != nil {
		return err
	}
	return b.cfg.Store.Each([]byte{storekey.ClientUndelivered}, func(key, value []byte) error {
		number, id := binary.BigEndian.Uint64(key[1:9]), fastpay.ID(key[9:])
		s, known, err := b.get(id)
		if err != nil {
			return err
		}
		if !known || s == nil {
			return fmt.Errorf("store is damaged: order %s has an undelivered message but is missing", id)
		}
		b.outbox.add(s.queue(), queuedMessage{number: number, id: id, kind: Kind(value)})
		b.nextMessage = number + 1
		return nil
	})
}

// markClosed lets the first scan skip a closed order.
func (b *Book) markClosed(id fastpay.ID) {
	b.cfg.Replica.Read(func(board *fastpay.Board) {
		if _, held := board.Tx(id); held {
			b.closed[id] = struct{}{}
		}
	})
}

// Watch adds payee accounts. Payments to them that are already known become orders too.
func (b *Book) Watch(accounts ...common.Address) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, a := range accounts {
		if !b.payees[a] {
			b.payees[a] = true
			b.added = append(b.added, a)
		}
	}
	b.rescan.Notify()
}

// Run tracks the payments to the accounts until ctx ends or the store fails. Call it once. After an error the book may
// be ahead of its store and must be opened again.
func (b *Book) Run(ctx context.Context) error {
	for {
		changed := b.cfg.Replica.Changed()
		wait, err := b.step()
		if err != nil {
			return fmt.Errorf("orders: %w", err)
		}
		var again <-chan time.Time
		if wait > 0 {
			again = time.After(wait)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		case <-b.rescan:
		case <-again:
		}
	}
}

// step processes the Board's changes, syncs the results and queues their messages. It returns scanResult.wait.
func (b *Book) step() (wait time.Duration, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	g := b.scan()
	if err := b.awaitTexts(&g); err != nil {
		return 0, err
	}
	for _, id := range g.evicted {
		if err := b.restorePayment(id); err != nil {
			return 0, err
		}
	}
	t := b.newBatch()
	if err := t.updateAll(g.states); err != nil {
		return 0, err
	}
	if clear(g.states); cap(g.states) <= maxSpareStates {
		b.spareStates = g.states[:0]
	}
	if err := t.commit(); err != nil {
		return 0, err
	}
	if g.queryNode {
		b.cfg.Replica.AskNode()
	}
	if g.newBlock {
		err = errors.Join(b.decideAwaiting(), b.prune())
	}
	return g.wait, err
}
