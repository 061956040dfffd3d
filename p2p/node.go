package p2p

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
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

// Node is one peer of the network. Make it with [New] and run it with [Node.Run].
// Its methods are safe for concurrent use.
type Node struct {
	cfg          Config
	log          *zap.SugaredLogger
	parts        []networkPart // of the network file
	verify       *verifier
	host         host.Host
	metrics      *metrics
	roster       *roster
	gossip       *gossipRouter
	dialer       *dialer
	server       *wire.Server
	subscription *subscription  // what this node is told of
	subscribers  *subscriberSet // whom it tells
	changes      wake.Broadcast // whatever readiness depends on

	tasks     task.Group      // goroutines, handlers of streams aside
	life      context.Context // ends when the node has drained
	end       context.CancelFunc
	active    context.Context // ends when the node begins to stop
	quiesce   context.CancelFunc
	listening chan struct{} // closed when the node listens

	mu        sync.Mutex
	members   []Member          // of all committees that are known; guarded by mu, never changed, only replaced
	running   bool              // guarded by mu
	listeners []func(PeerEvent) // guarded by mu until running

	closing sync.Once
	closed  error
}

// linger is how long the connections of a stopping node stay open behind its last
// answers: closing one discards what is still under way.
const linger = 250 * time.Millisecond

// ErrRunning says that a node was run twice, or used after it stopped.
var ErrRunning = errors.New("node is already running or has stopped")

// New builds a node that neither listens nor dials yet. It has joined the topics of
// Config.Committee, so that no peer meets it without them. The caller runs it, or
// closes it.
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
	h, err := transport.NewHost(&transport.Config{
		Key: cfg.Identity.key, UserAgent: fmt.Sprintf("allegro/%s/%s", cfg.Version, cfg.Role), Announce: cfg.Announce,
		Browser: cfg.Browser, Certificate: cfg.Certificate, CertificateKey: cfg.CertificateKey, Transport: cfg.Transport,
		ConnLow: cfg.Limits.ConnLow, ConnHigh: cfg.Limits.ConnHigh, ConnGrace: cfg.Limits.ConnGrace,
		Registerer: cfg.Registerer, Refused: m.connsRefused,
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
		members: cfg.Members,
		log:     log,
		server:  &wire.Server{Host: h, Seconds: m.streamSeconds},
	}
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
	if n.gossip, err = newGossip(n.life, h, &n.cfg, sink, n.verify, n.subscribers, m, n.roster.appScore, n.changes.Notify); err != nil {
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
	n.server.Serve(n.life, n.submitService())
	n.server.Serve(n.active, n.syncService()) // a waiting sync ends at once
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
			n.roster.connected(c)
			n.tasks.Go(func() { n.handshake(n.active, c) })
		},
		DisconnectedF: func(_ network.Network, c network.Conn) {
			n.roster.disconnected(c)
			n.dialer.notify(c.RemotePeer())
		},
	})
	if err := n.gossip.join(n.active, cfg.Committee, n.tasks.Go); err != nil {
		return nil, err
	}
	return n, nil
}

// namesOf names peers for people.
func namesOf(targets []*target) map[PeerID]string {
	names := make(map[PeerID]string, len(targets))
	for _, t := range targets {
		names[t.id] = t.name
	}
	return names
}

// SetMembers tells the node the validators of all committees, once another one has followed. Those that are
// connected are asked anew who they are: before, they could prove nothing.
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
	for _, id := range n.roster.greetedPeers() {
		n.repeatHandshake(id)
	}
	return nil
}

// greetAgain asks a connected peer once more who it is.
func (n *Node) repeatHandshake(id PeerID) {
	for _, conn := range n.host.Network().ConnsToPeer(id) {
		n.tasks.Go(func() { n.handshake(n.active, conn) })
	}
}

// shortID is the end of a peer id, which tells peers apart in a log.
func shortID(id PeerID) string {
	s := id.String()
	return s[max(len(s)-6, 0):]
}

// Run listens, keeps the configured peers connected and serves until ctx ends. It
// then stops accepting requests, lets open submits finish within DrainTimeout, and
// returns nil when everything it started has ended. It returns early with an error if
// an address cannot be listened on.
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
	close(n.listening) // only now: until then nobody knows which members can be dialed
	n.changes.Notify()
	select {
	case <-ctx.Done():
	case <-n.active.Done():
	}
	return n.Close()
}

// redial makes the dialer keep Config.Peers and the members of joined committees.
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

// Close stops a node and returns when everything it started has ended, but for
// libp2p's own goroutines, which end with their timers within a second. It may be
// called more than once; Run calls it.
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

// OnPeer registers a function that is told who comes and goes. It must be called
// before Run. Functions are called one after the other from one goroutine and must
// not block.
func (n *Node) OnPeer(f func(PeerEvent)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.running {
		panic("p2p: OnPeer after Run")
	}
	n.listeners = append(n.listeners, f)
}

// Join joins a committee's topics and connects to its members, beside those joined
// before. Joining twice is no error. The error wraps [fastpay.WrongCommittee] if the
// network file does not have the committee.
func (n *Node) Join(committeeID common.Hash) error {
	if err := n.gossip.join(n.active, committeeID, n.tasks.Go); err != nil {
		return err
	}
	n.redialIfRunning()
	n.changes.Notify()
	return nil
}

// Leave leaves a committee's topics and stops dialing those members that are in no
// joined committee. Leaving what was not joined is no error. Do not rejoin within
// 10 s: others count that as a fault.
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

// ID is the node's peer id.
func (n *Node) ID() PeerID { return n.host.ID() }

// Listening is closed once the node listens.
func (n *Node) Listening() <-chan struct{} { return n.listening }

// Addrs returns the addresses that others can dial, with /p2p/. They are complete
// once Listening is closed.
func (n *Node) Addrs() []string {
	addrs := n.host.Addrs()
	out := make([]string, len(addrs))
	for i, a := range addrs {
		out[i] = PeerAddr{n.host.ID(), a.String()}.String()
	}
	return out
}
