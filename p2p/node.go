package p2p

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/internal/addressbook"
	"github.com/allegro-p2p/allegro/p2p/internal/quota"
	"github.com/allegro-p2p/allegro/p2p/internal/task"
	"github.com/allegro-p2p/allegro/p2p/internal/transport"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
	logging "github.com/ipfs/go-log/v2"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"go.uber.org/zap"
)

var log = logging.Logger("allegro/p2p")

// Node is one peer of the network. Create it with [New] and run it with [Node.Run]. Its methods are safe for concurrent
// use.
type Node struct {
	cfg          Config
	log          *zap.SugaredLogger
	parts        []networkPart // digests of the network file
	features     []string      // of its hellos
	clones       clones
	guard        *quota.Guard
	budgets      quota.Budgets
	verify       *verifier
	host         host.Host
	metrics      *metrics
	roster       *roster
	gossip       *gossipRouter
	dialer       *dialer
	server       *wire.Server
	subscription *subscription  // accounts that this node subscribes to
	subscribers  *subscriberSet // wallets that subscribe at this node
	changes      wake.Broadcast // notified when readiness may have changed

	tasks     task.Group      // all goroutines except request handlers
	life      context.Context // ends when open requests have drained
	end       context.CancelFunc
	active    context.Context // ends when shutdown begins
	quiesce   context.CancelFunc
	listening chan struct{} // closed when the node is listening

	mu        sync.Mutex
	members   []Member          // validators of all known committees; guarded by mu; replaced, never modified
	running   bool              // guarded by mu
	listeners []func(PeerEvent) // guarded by mu until running

	closing sync.Once
	closed  error
}

// linger is how long a stopping node keeps its connections open after its last responses. Closing a connection discards
// data in flight.
const linger = 250 * time.Millisecond

// ErrRunning means that a node was run twice, or used after it stopped.
var ErrRunning = errors.New("node is already running or has stopped")

// New creates a node that does not listen or dial yet. It joins the topics of Config.Committee, so that no peer sees it
// without them. It logs a missing capability of Config.Sink. The caller must run or close the node.
func New(cfg Config) (_ *Node, err error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	targets, err := newTargets(&cfg)
	if err != nil {
		return nil, fmt.Errorf("p2p: %w", err)
	}
	m, err := newMetrics(cfg.Registerer, cfg.Role, cfg.Version)
	if err != nil {
		return nil, err
	}
	guard := quota.NewGuard(m.throttled)
	h, err := transport.NewHost(&transport.Config{
		Key: cfg.Identity.key, UserAgent: fmt.Sprintf("allegro/%s/%s", cfg.Version, cfg.Role), Announce: cfg.Announce,
		Browser: cfg.Browser, Certificate: cfg.Certificate, CertificateKey: cfg.CertificateKey, Transport: cfg.Transport,
		ConnLow: cfg.Limits.ConnLow, ConnHigh: cfg.Limits.ConnHigh, ConnGrace: cfg.Limits.ConnGrace,
		Registerer: cfg.Registerer, Refused: m.connsRefused, Guard: guard,
	})
	if err != nil {
		m.unregister()
		return nil, err
	}
	log := log.With("self", shortID(h.ID()))
	sink := resolveSinks(&cfg, log)
	n := &Node{
		cfg: cfg, host: h, metrics: m, listening: make(chan struct{}),
		parts: networkParts(&cfg), verify: newVerifier(cfg.Rules, cfg.Held), subscription: newSubscription(sink.news), subscribers: newSubscriberSet(m, cfg.Held),
		members: cfg.Members, guard: guard, budgets: guard.NewBudgets(),
		log:    log,
		clones: clones{byKey: make(map[voteKey]Clone)},
		server: &wire.Server{Host: h, Seconds: m.streamSeconds},
	}
	if cfg.Role == RoleValidator {
		n.features = []string{featureRun + rand.Text()}
	}
	n.verify.OnCheck(m.signatures.Inc)
	n.life, n.end = context.WithCancel(context.Background())
	n.active, n.quiesce = context.WithCancel(n.life)
	defer func() {
		if err != nil {
			err = errors.Join(err, n.Close())
		}
	}()
	n.roster = newRoster(m, namesOf(targets), n.changes.Notify)
	n.dialer = &dialer{
		host: h, roster: n.roster, metrics: m, limits: &n.cfg.Limits, jitter: cfg.Jitter,
		changed: n.changes.Notify, known: targets, active: make(map[PeerID]activeTarget),
	}
	if n.dialer.book, err = addressbook.New(addressbook.Config{Host: h, Listed: n.dialer.listed, Moved: cfg.Moved, OnMove: cfg.OnMove}); err != nil {
		return nil, err
	}
	n.tasks.Go(func() { n.dialer.book.Collect(n.active) })
	n.tasks.Go(func() { n.dialer.book.Save(n.active) })
	if n.gossip, err = newGossip(n, sink); err != nil {
		return nil, err
	}
	n.gossip.lacks.peerOf = n.roster.peerOf
	n.gossip.tracer.OnMessage = n.dialer.recordMessage
	n.gossip.unsubscribed = func(id PeerID) {
		if n.roster.isGreeted(id) {
			n.tasks.Go(func() { n.resetIfUnsubscribed(n.active, id, resubscribeGrace) })
		}
	}
	n.gossip.tracer.LogDrops(n.active, n.log, n.tasks.Go)
	n.server.Serve(n.life, n.helloService())
	n.server.Serve(n.active, n.dialer.book.Service(n.limiter("address", addressRate)))
	n.server.Serve(n.life, n.submitService())
	n.server.Serve(n.active, n.syncService()) // shutdown cancels a waiting sync immediately
	if n.subscription.sink == nil {
		n.serveFollow(n.life)
	}
	if cfg.Cosigner != nil {
		n.server.Serve(n.active, n.cosignService())
	}
	if cfg.NoteKeeper != nil {
		n.server.Serve(n.active, n.notesService())
	}
	if cfg.Successions != nil {
		n.server.Serve(n.life, n.successionsService())
	}
	h.Network().Notify(&network.NotifyBundle{
		ConnectedF: func(_ network.Network, c network.Conn) {
			guard.Connected(c.RemotePeer(), c.RemoteMultiaddr())
			n.roster.connected(c)
			n.tasks.Go(func() { n.handshake(n.active, c) })
		},
		DisconnectedF: func(_ network.Network, c network.Conn) {
			n.roster.disconnected(c)
			n.gossip.inspector.Disconnected(c.RemotePeer())
			n.dialer.notify(c.RemotePeer())
		},
	})
	if err := n.gossip.join(n.active, cfg.Committee, n.tasks.Go); err != nil {
		return nil, err
	}
	return n, nil
}

func namesOf(targets []*target) map[PeerID]string {
	names := make(map[PeerID]string, len(targets))
	for _, t := range targets {
		names[t.id] = t.name
	}
	return names
}

// SetMembers replaces the list of validators after a new committee has been added. It repeats the handshake with
// connected peers, so that new validators can prove their vote keys.
func (n *Node) SetMembers(members []Member) error {
	cfg := n.cfg
	cfg.Members = members
	if err := cfg.validateAddrs(); err != nil {
		return err
	}
	targets, err := newTargets(&cfg)
	if err != nil {
		return fmt.Errorf("p2p: %w", err)
	}
	n.mu.Lock()
	n.members = members
	n.mu.Unlock()
	n.dialer.replace(targets)
	n.roster.rename(namesOf(targets))
	n.redialIfRunning()
	for _, id := range n.host.Network().Peers() { // also those whose first hello is under way
		n.repeatHandshake(id)
	}
	return nil
}

func (n *Node) repeatHandshake(id PeerID) {
	for _, conn := range n.host.Network().ConnsToPeer(id) {
		n.tasks.Go(func() { n.handshake(n.active, conn) })
	}
}

// shortID returns the last characters of a peer id, which suffice to distinguish peers in a log.
func shortID(id PeerID) string {
	s := id.String()
	return s[max(len(s)-6, 0):]
}

// Run listens, maintains connections and serves requests until ctx ends. It then refuses new requests, waits up to
// DrainTimeout for open submits, and returns nil once all its goroutines have ended. It returns an error immediately if
// it cannot listen on an address.
func (n *Node) Run(ctx context.Context) error {
	n.mu.Lock()
	again := n.running || n.active.Err() != nil
	n.running = true
	notify := n.listeners
	n.mu.Unlock()
	if again {
		return ErrRunning
	}
	if err := transport.Listen(n.host, n.cfg.Listen, n.cfg.Browser, n.cfg.Certificate != ""); err != nil {
		return errors.Join(err, n.Close())
	}
	n.tasks.Go(func() {
		n.roster.dispatchEvents(n.active, func(e PeerEvent) {
			e.Peer = n.withMeasurements(e.Peer)
			for _, f := range notify {
				f(e)
			}
		})
	})
	n.tasks.Go(func() { n.trackCommittees(n.active) })
	if n.subscription.sink != nil {
		n.tasks.Go(func() { n.runSubscriptions(n.active) })
	}
	n.redial()
	close(n.listening) // after redial, because readiness depends on the dialer's targets
	n.changes.Notify()
	select {
	case <-ctx.Done():
	case <-n.active.Done():
	}
	return n.Close()
}

// redial makes the dialer maintain Config.Peers and the validators of joined committees.
func (n *Node) redial() {
	joined := n.gossip.joined()
	n.dialer.maintainOnly(n.active, n.tasks.Go, func(t *target) bool {
		if t.configured {
			return true
		}
		for _, r := range joined {
			for _, key := range t.keys {
				if _, member := r.committee.Index(key); member {
					return true
				}
			}
		}
		return false
	})
}

// Close stops the node and waits for its goroutines. libp2p's own goroutines end within a second after that. Close may
// be called more than once, and Run calls it.
func (n *Node) Close() error {
	n.closing.Do(func() {
		n.quiesce()
		n.tasks.Close()
		if n.server.Handlers.Close() {
			n.server.Handlers.WaitFor(n.cfg.Limits.DrainTimeout)
			time.Sleep(linger)
		}
		if n.gossip != nil {
			n.gossip.close()
		}
		n.end()
		n.closed = n.host.Close()
		n.server.Handlers.Wait()
		n.tasks.Wait()
		n.metrics.unregister()
	})
	return n.closed
}

// OnPeer registers a function that is called when a peer joins or leaves. Call it before Run. The functions are called
// sequentially from one goroutine and must not block.
func (n *Node) OnPeer(f func(PeerEvent)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.running {
		panic("p2p: OnPeer after Run")
	}
	n.listeners = append(n.listeners, f)
}

// Join joins another committee's topics and connects to its validators. It is idempotent. The error wraps
// [fastpay.WrongCommittee] if the committee is not in the network file.
func (n *Node) Join(committeeID common.Hash) error {
	if err := n.gossip.join(n.active, committeeID, n.tasks.Go); err != nil {
		return err
	}
	n.redialIfRunning()
	n.changes.Notify()
	return nil
}

// Leave leaves a committee's topics and stops dialing validators that are in no joined committee. It is idempotent. Do
// not rejoin within 10 s, because other peers penalize that.
func (n *Node) Leave(committeeID common.Hash) error {
	if err := n.gossip.leave(committeeID); err != nil {
		return err
	}
	n.redialIfRunning()
	n.changes.Notify()
	return nil
}

func (n *Node) redialIfRunning() {
	select {
	case <-n.listening:
		n.redial()
	default:
	}
}

// ID returns the node's peer id.
func (n *Node) ID() PeerID { return n.host.ID() }

// Listening returns a channel that is closed once the node is listening.
func (n *Node) Listening() <-chan struct{} { return n.listening }

// Addrs returns the addresses that other peers can dial, with /p2p/. The list is complete once Listening is closed.
func (n *Node) Addrs() []string {
	addrs := n.host.Addrs()
	out := make([]string, len(addrs))
	for i, a := range addrs {
		out[i] = PeerAddr{n.host.ID(), a.String()}.String()
	}
	return out
}
