package client

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/client/notes"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	log "github.com/ipfs/go-log/v2"
	"golang.org/x/sync/errgroup"
)

var logger = log.Logger("allegro/client")

// Client is a wallet as a peer. Make it with [New] and run it once.
// Its methods are safe for concurrent use.
type Client struct {
	cfg      Config
	address  common.Address // the first account
	accounts accounts
	replica  *replica.Replica
	node     *p2p.Node
	journal  *journal
	metrics  *metrics
	sender   sender
	settler  *settler
	rivals   *rivals
	notes    *notes.Post

	running *running // nil: the caller runs it

	planner   *planner.Planner // own payments are its promises
	once      turns
	allowance *Allowance

	requests  *Requests
	orders    *orders.Book
	transfers *transferReader // nil without Config.Transfers
	refunds   *refundStore
	refunding turns // by the invoice's note
}

// New returns a client with what its store holds. Nothing runs yet.
func New(cfg Config) (*Client, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	c := &Client{
		cfg:     cfg,
		address: crypto.PubkeyToAddress(cfg.Key.PublicKey),
		metrics: newMetrics(cfg.Registerer),
	}
	writers, accounts, err := c.accounts.further(append([]*ecdsa.PrivateKey{cfg.Key}, cfg.Accounts...))
	if err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	c.accounts.add(writers, accounts)
	c.replica, err = replica.New(replica.Config{
		Rules: cfg.Rules, Limits: fastpay.DefaultBoardLimits(), Chain: cfg.Chain, Store: cfg.Store,
		Now: cfg.Now, Boot: cfg.Boot, Jitter: cfg.Jitter, Registerer: cfg.Registerer, Tracer: cfg.Tracer,
	})
	if err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	c.replica.Watch(accounts...)
	if c.notes, err = c.openNotes(); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	c.notes.Offer(accounts...)
	if c.requests, err = loadRequests(cfg.Store, c.metrics.requestsDropped); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	if c.allowance, err = loadAllowance(c); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	if c.refunds, err = loadRefunds(c); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	if c.settler, err = newSettler(c); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	c.orders, err = orders.Open(orders.Config{
		Account: c.address, Policy: cfg.Policy, Replica: c.replica, Store: cfg.Store, Requests: askedOf{c.requests},
		PaidInFull: cfg.PaidInFull, Reopened: c.refunds.reopened, Notes: c.notes, Capacity: c.settler.capacity,
		Told: cfg.Deliverer != nil, Now: cfg.Now, Jitter: cfg.Jitter, Registerer: cfg.Registerer,
	})
	if err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	c.orders.Watch(accounts...)
	if c.rivals, err = newRivals(c); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	if err := c.requests.countBy(c.orders); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	if err := c.orders.TieEarlier(c.requests.history()); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	if cfg.Transfers != nil {
		if c.transfers, err = newTransferReader(c); err != nil {
			return nil, fmt.Errorf("client: %w", err)
		}
	}
	c.planner = planner.New(planner.Config{Rules: cfg.Rules, Replica: c.replica, Chain: cfg.Chain, Now: cfg.Now, Reserved: c.settler.fees.reserved})
	paid := c.replica.TakePromises()
	if err := c.planner.Record(paid); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	c.sender = newSender(c, paid)
	c.journal = newJournal(c.commit, c.send, c.sender.OnTheirWay)
	node := cfg.Node
	node.Role, node.Rules, node.Registerer = p2p.RoleClient, cfg.Rules, cfg.Registerer
	node.Sink, node.Responder, node.Held = replica.Wallet{Replica: c.replica}, c.replica, c.replica
	if c.node, err = p2p.New(node); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	c.node.Follow(accounts...)
	c.node.OnPeer(func(e p2p.PeerEvent) {
		c.notes.PeerEvent(e)
		c.replica.PeerEvent(e)
		c.sender.PeerEvent(e)
	})
	c.watch()
	return c, nil
}

// Address is the account, the first one if there are several: see [Client.Accounts].
func (c *Client) Address() common.Address { return c.address }

// Node is the peer, for commands and tests that look at the network.
func (c *Client) Node() *p2p.Node { return c.node }

// Replica is what the client knows.
func (c *Client) Replica() *replica.Replica { return c.replica }

// Orders are the payments to the accounts, as the client's policy accepts them. Run follows and
// tells them.
func (c *Client) Orders() *orders.Book { return c.orders }

// Run takes part in the network until ctx ends, and returns why it ended.
// Payments that an earlier run signed and did not finish go on. A client that [Open] or [Create] has
// started runs already: Run ends it with ctx.
func (c *Client) Run(ctx context.Context) error {
	if c.running != nil {
		return c.wait(ctx)
	}
	return c.run(ctx)
}

func (c *Client) run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return c.node.Run(ctx) })
	g.Go(func() error { return c.replica.Run(ctx, c.node) })
	g.Go(func() error { return c.followChain(ctx) })
	g.Go(func() error { return c.rivals.learn(ctx) }) // what comes later is no history
	g.Go(func() error { return c.sender.Run(ctx, c.node) })
	g.Go(func() error { return c.notes.Run(ctx, c.node) })
	g.Go(func() error { return c.runRefresh(ctx) })
	g.Go(func() error { return c.orders.Run(ctx) })
	g.Go(func() error { return c.settler.run(ctx) })
	if c.transfers != nil {
		g.Go(func() error { return c.transfers.run(ctx) })
	}
	if c.inVault() {
		g.Go(func() error { return c.keepClosures(ctx) })
	}
	if c.cfg.Deliverer != nil {
		g.Go(func() error { return c.orders.Deliver(ctx, c.cfg.Deliverer) })
	}
	if err := g.Wait(); err != nil && !errors.Is(err, context.Canceled) {
		return fmt.Errorf("client: %w", err)
	}
	return nil
}

// inVault reports whether the network's money is in a vault.
func (c *Client) inVault() bool { return c.cfg.Rules.Committees()[0].LaneKind() == fastpay.VaultLane }

// followChain feeds what the node shows to the Board and the wallet.
func (c *Client) followChain(ctx context.Context) error {
	return c.cfg.Follower.Run(ctx, func(u tempo.Update) error {
		peer.Advance(c.replica, u)
		c.planner.Follow(fastpay.Block(u.Finalized), u.Progress(), u.FinalizedSeen)
		c.settler.noteBlock()
		if c.transfers != nil {
			c.transfers.news.add(&u)
		}
		return c.refunds.noteEnds()
	})
}

// Wait blocks until a payment reaches a stage on its way, or a stage that ends
// it. It returns the stage reached.
func (c *Client) Wait(ctx context.Context, id fastpay.ID, want fastpay.Stage) (fastpay.Stage, error) {
	if rec, known := c.replica.Record(id); known && rec.Final {
		return rec.Stage, nil // also of one that has left the memory
	}
	if !c.tellsOf(id) {
		asking, stop := context.WithCancel(ctx)
		defer stop()
		go c.inquire(asking, id)
	}
	return c.replica.Await(ctx, id, func(at fastpay.Stage) bool { return at.Rank() >= want.Rank() || at.Terminal() })
}

// tellsOf reports whether the network tells this wallet of a payment by itself: one from or
// to its accounts.
func (c *Client) tellsOf(id fastpay.ID) bool {
	tx, held := c.replica.Tx(id)
	return held && c.accounts.has(tx)
}

// askTimeout bounds how long a payment of others is asked for.
const askTimeout = 5 * time.Second

// Ask asks the connected validators for a payment, and then this client's node what became of
// it. The network tells a wallet by itself only of payments from and to its accounts.
func (c *Client) Ask(ctx context.Context, id fastpay.ID) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	err := c.replica.Refresh(ctx, c.node, []fastpay.ID{id})
	c.replica.AskNode()
	return errors.Join(err, c.replica.Wait(ctx, func(b *fastpay.Board) bool { return !b.Asks(id) }))
}

// inquire asks for a payment until ctx ends, or until it turns out to be one that the wallet
// is told of.
func (c *Client) inquire(ctx context.Context, id fastpay.ID) {
	ticker := time.NewTicker(refreshInterval)
	defer ticker.Stop()
	for !c.tellsOf(id) {
		if err := c.replica.Refresh(ctx, c.node, []fastpay.ID{id}); err != nil && ctx.Err() == nil {
			logger.Debugw("asking for a payment", "tx", id, "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// WaitReady blocks until the chain was seen, a quorum of the validators is reached and has told what the
// accounts have signed. Its error says who is missing.
func (c *Client) WaitReady(ctx context.Context) error {
	turn, err := c.planner.Take(ctx)
	if err != nil {
		return err
	}
	committee := turn.Committee().ID()
	turn.Release()
	reached := func(r p2p.Readiness) bool { return r.Ready && r.QuorumReachable() }
	if _, err = c.node.Await(ctx, committee, reached); err != nil {
		return err // which names who is missing
	}
	return c.rivals.learn(ctx)
}

// QC returns the QC of a payment as this client assembled or received it, after
// verifying its bytes once more with nothing but the committee.
func (c *Client) QC(id fastpay.ID) (*fastpay.QC, error) {
	rec, _ := c.replica.Record(id)
	if rec.QC == nil {
		return nil, fmt.Errorf("no QC of payment %s is held", id)
	}
	return rec.QC.Committee().ParseQC(rec.QC.Encode())
}
