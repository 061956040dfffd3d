package client

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/client/internal/noteindex"
	"github.com/allegro-p2p/allegro/client/internal/poller"
	"github.com/allegro-p2p/allegro/client/internal/share"
	"github.com/allegro-p2p/allegro/client/internal/window"
	"github.com/allegro-p2p/allegro/client/notes"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/courier"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	log "github.com/ipfs/go-log/v2"
)

var logger = log.Logger("allegro/client")

// Client is a wallet that takes part in the network as a peer. Create it with [Open], [Create] or [New], and run it
// once. Its methods are safe for concurrent use.
type Client struct {
	cfg      Config
	address  common.Address // the first account
	accounts accounts
	kind     networkKind
	assembly *peer.Assembly
	replica  *replica.Replica
	node     *p2p.Node
	window   *window.Window
	journal  *journal
	metrics  *metrics
	sender   *courier.Courier // submits own payments until a quorum has voted
	settler  *settler
	sharer   *share.Sharer
	poller   *poller.Poller
	guard    *signerGuard
	notes    *notes.Post

	server     *control.Server // nil unless the client has a home directory
	running    *running        // nil unless Open or Create has started the client
	lifetime   context.Context // ends when the client is closed
	markClosed context.CancelFunc

	planner   *planner.Planner // tracks the client's own payments as promises
	keyLocks  wake.KeyMutex[common.Hash]
	allowance *Allowance
	byNote    noteindex.Index // the Board's lock guards it

	requests    *Requests
	orders      *orders.Book
	transfers   *transferReader // nil without Config.Transfers
	refunds     *refundStore
	refundLocks wake.KeyMutex[common.Hash] // by the hash of the invoice's note, or the id of an order without an invoice
	behind      atomic.Pointer[uint64]     // blocks that the follower has yet to read; nil before its first update
}

// New returns a client with the state that its store holds. Nothing runs until [Client.Run] is called.
func New(cfg Config) (c *Client, err error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	c = &Client{cfg: cfg, address: crypto.PubkeyToAddress(cfg.Key.PublicKey), metrics: newMetrics(cfg.Registerer)}
	c.lifetime, c.markClosed = context.WithCancel(context.Background())
	c.kind, c.poller = kindOf(c), poller.New(c.subscribedTo)
	c.assembly, err = peer.Assemble(p2p.RoleClient, replica.Config{
		Rules: cfg.Rules, Limits: cfg.Board, Chain: cfg.Chain, Store: cfg.Store,
		Now: cfg.Now, Boot: cfg.Boot, Jitter: cfg.Jitter, Registerer: cfg.Registerer, Tracer: cfg.Tracer,
	})
	if err != nil {
		return nil, err
	}
	c.replica = c.assembly.Replica
	if err := c.load(); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	if err := c.assembly.Connect(cfg.Node, replica.Wallet{Replica: c.replica}, c.replica); err != nil {
		return nil, err
	}
	c.node = c.assembly.Node
	c.node.Follow(c.accounts.all()...)
	c.node.OnPeer(c.notes.PeerEvent)
	c.node.OnPeer(c.sender.PeerEvent)
	c.registerHealth()
	return c, nil
}

// load builds the client's components from its store.
func (c *Client) load() error {
	cfg := &c.cfg
	signers, accounts, err := c.accounts.unknown(append([]*ecdsa.PrivateKey{cfg.Key}, cfg.Accounts...))
	if err != nil {
		return err
	}
	c.accounts.add(signers, accounts)
	c.replica.Watch(accounts...)
	if c.notes, err = c.openNotes(); err != nil {
		return err
	}
	c.notes.Offer(accounts...)
	if c.requests, err = loadRequests(cfg.Store, c.metrics.requestsDropped, newShopSigner(c)); err != nil {
		return err
	}
	c.requests.minimum = minimumAmounts(cfg.Rules)
	if c.allowance, err = loadAllowance(c); err != nil {
		return err
	}
	if c.refunds, err = loadRefunds(c); err != nil {
		return err
	}
	if c.settler, err = newSettler(c); err != nil {
		return err
	}
	c.sharer = share.New(c.replica, c.metrics.qcsPushed)
	c.orders, err = orders.Open(orders.Config{
		Account: c.address, Policy: cfg.Policy, Replica: c.replica, Store: cfg.Store, Requests: requestLookup{c.requests},
		PaidInFull: cfg.PaidInFull, Reopened: c.refunds.reopened, Refunded: c.refunds.ordered, OnIgnored: c.metrics.transfersIgnored.Inc,
		Notes: c.notes, Capacity: c.settler.capacity, Share: c.sharer.Share, BlockTime: cfg.SelfSettlement.blockTime(),
		Told: cfg.Deliverer != nil, Concurrency: cfg.DeliveryConcurrency, Now: cfg.Now, Jitter: cfg.Jitter, Registerer: cfg.Registerer,
	})
	if err != nil {
		return err
	}
	c.orders.Watch(accounts...)
	if c.guard, err = newSignerGuard(c); err != nil {
		return err
	}
	if err := c.requests.attachBook(c.orders); err != nil {
		return err
	}
	if err := c.orders.TieEarlier(c.requests.history()); err != nil {
		return err
	}
	if cfg.Transfers != nil {
		if c.transfers, err = newTransferReader(c); err != nil {
			return err
		}
	}
	c.planner = planner.New(planner.Config{
		Rules: cfg.Rules, Replica: c.replica, Chain: cfg.Chain, State: peer.StateReader(cfg.Chain), Now: cfg.Now, Reserved: c.kind.reserved,
	})
	if err := c.planner.Err(); err != nil {
		logger.Warnw("this wallet can receive payments but cannot make any", "error", err)
	}
	promises := c.replica.TakePromises()
	if err := c.planner.Record(promises); err != nil {
		return err
	}
	// The payments that an earlier run signed and did not finish are submitted again.
	unfinished := make([]*fastpay.Tx, len(promises))
	for i, p := range promises {
		unfinished[i] = p.Tx
	}
	c.sender = courier.New(courier.Config{Replica: c.replica, Now: cfg.Now, Registerer: cfg.Registerer, Tracer: cfg.Tracer})
	c.sender.Add(unfinished, false)
	c.window = window.New(c.replica, c.metrics.throttled)
	c.journal = newJournal(c.commit, c.send, c.sender.OnTheirWay)
	return nil
}

// Address returns the client's first account. See also [Client.Accounts].
func (c *Client) Address() common.Address { return c.address }

// Node returns the client's network node, for inspection.
func (c *Client) Node() *p2p.Node { return c.node }

// Replica returns the client's store of verified payments and votes.
func (c *Client) Replica() *replica.Replica { return c.replica }

// Orders returns the incoming payments and their acceptance state. A running client updates them and delivers their
// messages.
func (c *Client) Orders() *orders.Book { return c.orders }

// Run takes part in the network until ctx ends, and returns the error that stopped it, if any. It resumes the
// unfinished payments of an earlier run. A client from [Open] or [Create] is already running: Run then waits, and
// closes it when ctx ends.
func (c *Client) Run(ctx context.Context) error {
	if c.running != nil {
		return c.wait(ctx)
	}
	return c.run(ctx)
}

func (c *Client) run(ctx context.Context) error {
	defer c.markClosed()
	tasks := append(c.kind.tasks(), c.followChain, c.runRefresh, c.orders.Run, c.settler.run,
		c.guard.run, // runs at once, so that later payments of other signers do not count as history
		func(ctx context.Context) error { return c.sender.Run(ctx, c.node) },
		func(ctx context.Context) error { return c.poller.Run(ctx, c.lookUp) },
		func(ctx context.Context) error { return c.sharer.Run(ctx, c.node) },
		func(ctx context.Context) error { return c.notes.Run(ctx, c.node) },
	)
	if c.transfers != nil {
		tasks = append(tasks, c.transfers.run, c.runArchiveFetch)
	}
	if c.cfg.Deliverer != nil {
		tasks = append(tasks, func(ctx context.Context) error { return c.orders.Deliver(ctx, c.cfg.Deliverer) })
	}
	return c.assembly.Run(ctx, tasks...)
}

// toleratedOutcomes is the number of other accounts' payments in a block that a wallet reads without narrowing its follower, about
// 40 KB of logs. Narrowing costs a payee another request for each new payer.
const toleratedOutcomes = 64

// maxBehind is the number of missed blocks that a wallet reads after an outage, about two minutes of Tempo. Beyond that it is
// faster to read the wallet's lanes again, as after a start.
const maxBehind = 256

// narrowFollower keeps the wallet's reads from growing with the network's traffic or with the length of an outage, if its
// follower supports that.
func (c *Client) narrowFollower() {
	follower, ok := c.cfg.Follower.(interface{ Narrow(tempo.Narrowing) })
	if !ok {
		return
	}
	follower.Narrow(tempo.Narrowing{Tolerated: toleratedOutcomes, MaxBehind: maxBehind, Senders: func(limit int) (senders []common.Address, ok bool) {
		c.replica.Read(func(b *fastpay.Board) { senders, ok = b.Senders(limit) })
		return senders, ok
	}})
}

// followChain passes chain updates to the Board and to the client's components.
func (c *Client) followChain(ctx context.Context) error {
	c.narrowFollower()
	return c.cfg.Follower.Run(ctx, func(u tempo.Update) error {
		if err := c.guard.scan(); err != nil { // the update may evict finished payments
			return err
		}
		peer.Advance(c.replica, u)
		c.planner.Follow(fastpay.Block(u.Finalized), u.Progress(), u.FinalizedSeen)
		if c.transfers != nil {
			c.transfers.hints.add(&u)
		}
		c.behind.Store(new(u.Behind))
		c.settler.blocks.Notify()
		return c.refunds.storeOutcomes()
	})
}

// Wait blocks until a payment reaches the stage want, a later one or a terminal one. It returns the stage reached.
func (c *Client) Wait(ctx context.Context, id fastpay.ID, want fastpay.Stage) (_ fastpay.Stage, err error) {
	ctx, finish := c.untilClosed(ctx)
	defer finish(&err)
	if stage, final := c.replica.FinalStage(id); final {
		return stage, nil // also covers a payment that is only in the history on disk
	}
	if !c.subscribedTo(id) {
		stop := c.poller.Add(id)
		defer stop()
	}
	return c.replica.Await(ctx, id, func(at fastpay.Stage) bool { return at.Rank() >= want.Rank() || at.Terminal() })
}

// subscribedTo reports whether the client receives updates for a payment without asking, which it does for payments
// from and to its accounts.
func (c *Client) subscribedTo(id fastpay.ID) bool {
	tx, held := c.replica.Tx(id)
	return held && c.accounts.involves(tx)
}

// askTimeout limits Client.Ask.
const askTimeout = 5 * time.Second

// Ask fetches a payment from the connected validators, and then its outcome from the chain node. It is needed for
// payments between other accounts, to which the client does not subscribe.
func (c *Client) Ask(ctx context.Context, id fastpay.ID) (err error) {
	ctx, finish := c.untilClosed(ctx)
	defer finish(&err)
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	err = c.replica.Refresh(ctx, c.node, []fastpay.ID{id})
	c.replica.AskNode()
	return errors.Join(err, c.replica.Wait(ctx, func(b *fastpay.Board) bool { return !b.Asks(id) }))
}

// lookUp fetches payments from the connected validators. The poller tries again after a failure.
func (c *Client) lookUp(ctx context.Context, ids []fastpay.ID) {
	if err := c.replica.Refresh(ctx, c.node, ids); err != nil && ctx.Err() == nil {
		logger.Debugw("fetching awaited payments failed", "payments", len(ids), "error", err)
	}
}

// WaitReady blocks until the client has seen the chain, and a quorum of validators is connected and has sent the
// history of its accounts. The error names the missing validators.
func (c *Client) WaitReady(ctx context.Context) (err error) {
	ctx, finish := c.untilClosed(ctx)
	defer finish(&err)
	turn, err := c.planner.Take(ctx)
	if err != nil {
		return err
	}
	committee := turn.Committee().ID()
	turn.Release()
	reached := func(r p2p.Readiness) bool { return r.Ready && r.QuorumReachable() }
	if _, err = c.node.Await(ctx, committee, reached); err != nil {
		return err // names the missing validators
	}
	return c.guard.run(ctx)
}

// ErrNoQC means that the client has no QC for a payment. That is also possible after [Client.Wait] has returned
// INCLUDED or FINALIZED, because a block can arrive before the votes.
var ErrNoQC = walletapi.ErrNoQC

// QC returns the QC that the client has assembled or received for a payment. It first verifies the encoded QC again,
// using only the committee. If there is none, the error wraps [ErrNoQC].
func (c *Client) QC(id fastpay.ID) (*fastpay.QC, error) {
	rec, _ := c.replica.Record(id)
	if rec.QC == nil {
		return nil, fmt.Errorf("%w: %s", ErrNoQC, id)
	}
	return rec.QC.Committee().ParseQC(rec.QC.Encode())
}
