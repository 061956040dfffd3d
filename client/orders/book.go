package orders

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
)

// DefaultKeep is a bound for who cannot keep the details of all orders: with their QCs and messages
// they are about 5 KB each.
const DefaultKeep = 100_000

// Config is what a Book needs.
type Config struct {
	Account common.Address // the payee; [Book.Watch] adds others
	Policy  acceptance.Policy
	Replica Replica
	Store   Store
	// Requests finds what a payment is for. nil: there are no requests.
	Requests Requests
	// Notes has the texts that payers send. nil: only hashes are known.
	Notes Notes
	// Told says that a [Deliverer] will take the messages. Otherwise none are kept for one.
	Told bool
	// PaidInFull adds messages of [KindPaidInFull].
	PaidInFull bool
	// Reopened says what has to be paid again of a request before it is paid in full, because part payments
	// were refunded. made is [Asked.Made]. nil: nothing is refunded.
	Reopened func(note common.Hash, made time.Time) (uint256.Int, error)
	// Capacity returns the number of pending payments for which somebody can pay the chain's fees: [math.MaxInt] unless no
	// validator can, and then the number that the payee can pay for. Further payments wait for a block. It may be nil.
	Capacity func() int
	// Keep is how many orders' details are kept, 0 for all. The oldest that are over and told go
	// first; that they were orders is never forgotten, so that none is told again.
	Keep int
	// Now is the clock. Its value is compared with the expiry of payments.
	Now func() time.Time
	// Jitter returns numbers in [0,1) that spread attempts to tell messages in time. nil: chance.
	Jitter     func() float64
	Registerer prometheus.Registerer
}

// Replica is the evidence that decisions are made from.
type Replica interface {
	Read(f func(*fastpay.Board))
	Update(f func(*fastpay.Board)) error
	Changed() <-chan struct{}
	// AskNode has the node asked about lanes that were never read, without waiting for the
	// next block.
	AskNode()
}

// Store is where orders are durable: a client's database, a *replica.Store, is one.
type Store interface {
	// Get returns the value of a key, nil if there is none.
	Get(key []byte) ([]byte, error)
	// Put stores values by key, all or none, and removes the keys whose value is nil. With sync it
	// returns once that and all before it is on disk.
	Put(values map[string][]byte, sync bool) error
	// Each visits the keys with a prefix in order, Range those from one on and below another one until
	// visit wants no more. The slices are valid during the call only.
	Each(prefix []byte, visit func(key, value []byte) error) error
	Range(lower, upper []byte, backwards bool, visit func(key, value []byte) (more bool, err error)) error
}

// Requests finds the request that has a note, by the SHA-256 of its text.
type Requests interface {
	ByNote(note common.Hash) (Asked, bool)
}

// Book holds the orders of a payee's accounts. Make it with [Open], run it once, and tell its
// messages with [Book.Deliver]. Safe for concurrent use.
type Book struct {
	cfg         Config
	metrics     *metrics
	inVault     bool           // the network's money is in a vault
	certified   bool           // the policy may accept a payment before a block has it
	sponsor     common.Address // the account that pays the chain fees of self-settlement as a sponsor; zero in a vault
	fetcher     Fetcher
	saver       Saver
	queued      wake.Signal // there are new messages
	payeesAdded wake.Signal // there are more payees

	mu          sync.Mutex // guards everything below
	payees      map[common.Address]bool
	added       []common.Address // payees whose payments so far are to be looked at
	open        map[fastpay.ID]*openOrder
	closed      map[fastpay.ID]struct{} // of the Board's payments, orders that were over when the book was opened, until Run has looked
	waiting     map[fastpay.ID]*waiting
	awaiting    []laneTransfer            // bounded by what is paid, as untold is
	outstanding map[common.Address]*tally // by asset
	unsettled   int                       // number of the orders in outstanding
	// untold are the messages by line. There is no bound but what is paid: none is lost.
	undelivered map[queueKey][]undelivered
	retryNow    map[queueKey]bool              // lines whose messages wait no longer after failures
	failures    map[messageKey]deliveryFailure // messages that were not taken yet
	gone        error                          // why no message is told any more
	nextWaiting uint64
	nextOrder   uint64
	nextMessage uint64
	events      eventLog
	kept        int
	indexed     uint64 // the orders below this number are listed under their requests

	// What Run has looked at.
	cursor       uint64      // version of the Board
	block        common.Hash // the newest
	stale        bool        // something has changed since payments that a limit keeps waiting were looked at
	rechecked    time.Time
	outOfOrder   map[fastpay.ID]time.Time // payments that may have come before those below them, since when
	awaitingText []fastpay.ID             // payments that wait a moment for the texts of notes
}

// openOrder is an accepted order whose payment can still change.
type openOrder struct {
	*storedOrder
	counted bool // in outstanding
}

// waiting is a payment of which the policy asks more.
type waiting struct {
	number   uint64 // in the order in which they came
	decision acceptance.Decision
	unproved time.Time // since when it is final without a QC; zero if it is not
}

// told names a message.
type messageKey struct {
	id   fastpay.ID
	kind Kind
}

// untold is a message that nobody has taken yet.
type undelivered struct {
	number uint64
	messageKey
}

// try is how often a message was tried in this run.
type deliveryFailure struct {
	attempts int
	problem  string
}

// Open returns the book of a payee with what its store holds. Nothing runs yet.
func Open(cfg Config) (*Book, error) {
	if err := cfg.Policy.Validate(); err != nil {
		return nil, fmt.Errorf("orders: %w", err)
	}
	if cfg.Replica == nil || cfg.Store == nil || cfg.Now == nil || cfg.Keep < 0 {
		return nil, errors.New("orders: Replica, Store and Now are required; Keep must not be negative")
	}
	if cfg.Jitter == nil {
		cfg.Jitter = rand.Float64
	}
	b := &Book{
		cfg: cfg, metrics: newMetrics(cfg.Registerer), queued: wake.NewSignal(), payeesAdded: wake.NewSignal(), payees: map[common.Address]bool{cfg.Account: true},
		open: make(map[fastpay.ID]*openOrder), closed: make(map[fastpay.ID]struct{}), waiting: make(map[fastpay.ID]*waiting),
		outstanding: make(map[common.Address]*tally), undelivered: make(map[queueKey][]undelivered),
		retryNow: make(map[queueKey]bool), failures: make(map[messageKey]deliveryFailure), outOfOrder: make(map[fastpay.ID]time.Time),
	}
	b.resolveCapabilities()
	cfg.Replica.Read(func(board *fastpay.Board) {
		if b.inVault = board.Rules().LaneKind() == fastpay.VaultLane; !b.inVault {
			b.sponsor = cfg.Account
		}
	})
	b.certified = cfg.Policy.AcceptsCertified(b.inVault)
	if err := errors.Join(b.load(), b.loadIndexed(), b.loadAwaiting(), b.events.load(cfg.Store)); err != nil {
		return nil, fmt.Errorf("orders: %w", err)
	}
	return b, nil
}

// load reads what an earlier run has left.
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
		if s.Over { // and noted so by an earlier version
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
		b.queue(s.queue(), undelivered{number, messageKey{id, Kind(value)}})
		b.nextMessage = number + 1
		return nil
	})
}

// noteOver spares the first look an order that is over.
func (b *Book) markClosed(id fastpay.ID) {
	b.cfg.Replica.Read(func(board *fastpay.Board) {
		if _, held := board.Tx(id); held {
			b.closed[id] = struct{}{}
		}
	})
}

// Watch makes payments to further accounts orders too, also those that are known already.
func (b *Book) Watch(accounts ...common.Address) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, a := range accounts {
		if !b.payees[a] {
			b.payees[a] = true
			b.added = append(b.added, a)
		}
	}
	b.payeesAdded.Notify()
}

// Run follows the payments to the accounts until ctx ends or the store fails. Call it
// once: after an error the book may be ahead of its store, and is opened anew.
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
		case <-b.payeesAdded:
		case <-again:
		}
	}
}

// step takes in what has changed, makes it durable, and lets messages be told. wait is as
// glance has it.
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
	for _, f := range g.states {
		if err := t.update(f); err != nil {
			return 0, err
		}
	}
	if err := t.commit(); err != nil {
		return 0, err
	}
	if t.queryNode {
		b.cfg.Replica.AskNode()
	}
	if g.newBlock {
		err = errors.Join(b.decideAwaiting(), b.prune())
	}
	return g.wait, err
}

// queue adds a message to a line. The caller holds mu.
func (b *Book) queue(l queueKey, m undelivered) {
	b.undelivered[l] = append(b.undelivered[l], m)
	b.metrics.undelivered.Inc()
}
