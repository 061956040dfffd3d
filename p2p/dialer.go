package p2p

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/internal/addressbook"
	"github.com/allegro-p2p/allegro/p2p/internal/transport"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/protocol/ping"
	ma "github.com/multiformats/go-multiaddr"
)

// target is a peer that this node stays connected to.
type target struct {
	id          PeerID
	name        string              // display name; empty unless the peer is a validator
	keys        []ed25519.PublicKey // vote keys that the network file lists for it
	configured  bool                // listed in Config.Peers, so it is dialed for every committee
	texts       []string            // addrs as strings
	addrs       []ma.Multiaddr
	wake        wake.Signal  // notified when the peer's state changes
	lastMessage atomic.Int64 // in Unix nanoseconds
	urgent      atomic.Bool  // set by [Node.Redial]

	mu     sync.Mutex
	failed error // error of the last attempt; nil after a success
}

// equal reports whether two targets for one peer have the same settings.
func (t *target) equal(other *target) bool {
	return t.name == other.name && t.configured == other.configured && slices.Equal(t.texts, other.texts) &&
		slices.EqualFunc(t.keys, other.keys, func(a, b ed25519.PublicKey) bool { return a.Equal(b) })
}

// setResult records the result of a dial or a hello.
func (t *target) setResult(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.failed = err
}

func (t *target) hasKey(key ed25519.PublicKey) bool {
	return slices.ContainsFunc(t.keys, func(k ed25519.PublicKey) bool { return k.Equal(key) })
}

// lastError returns the error of the last attempt. It is empty if no attempt has failed since the last connection.
func (t *target) lastError() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.failed == nil {
		return ""
	}
	return t.failed.Error()
}

// addressRate limits the requests of each peer for the addresses of others.
var addressRate = Rate{PerSecond: 10, Burst: 100}

// dialer maintains connections to the configured peers and to the validators of joined committees. One goroutine per
// peer redials, with a backoff from RedialMin to RedialMax, until a hello succeeds.
type dialer struct {
	host    host.Host
	roster  *roster
	book    *addressbook.Book
	metrics *metrics
	limits  *Limits
	jitter  func() float64
	changed func() // called after each dial; must not block

	mu     sync.Mutex
	known  []*target               // all candidates; guarded by mu
	active map[PeerID]activeTarget // guarded by mu
}

// replace sets the known targets. Unchanged active targets keep running, and changed ones are stopped.
func (d *dialer) replace(targets []*target) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i, t := range targets {
		k, kept := d.active[t.id]
		switch {
		case !kept:
		case k.equal(t):
			targets[i] = k.target
		default:
			delete(d.active, t.id)
			k.stop()
		}
	}
	d.known = targets
}

// newTargets returns each peer in cfg once, validators first.
func newTargets(cfg *Config) ([]*target, error) {
	byID := make(map[PeerID]*target)
	var targets []*target
	add := func(text, name string, key ed25519.PublicKey, own bool) error {
		a, err := ParsePeer(text)
		if err != nil {
			return err
		}
		addr, err := ma.NewMultiaddr(a.Addr)
		if err != nil {
			return err
		}
		if a.ID == cfg.Identity.PeerID() {
			return nil
		}
		t := byID[a.ID]
		if t == nil {
			t = &target{id: a.ID, name: name, wake: wake.NewSignal()}
			byID[a.ID] = t
			targets = append(targets, t)
		}
		// A validator that lost its vote key keeps its address and has a new key in the next committee.
		if key != nil && !t.hasKey(key) {
			t.keys = append(t.keys, key)
		}
		t.configured = t.configured || own
		if !slices.Contains(t.texts, a.Addr) {
			t.texts = append(t.texts, a.Addr)
			t.addrs = append(t.addrs, addr)
		}
		return nil
	}
	for _, m := range cfg.Members {
		for _, text := range m.Addrs {
			if err := add(text, m.Name, m.Key, false); err != nil {
				return nil, err
			}
		}
	}
	for _, text := range cfg.Peers {
		if err := add(text, "", nil, true); err != nil {
			return nil, err
		}
	}
	return targets, nil
}

// activeTarget is a target whose goroutine is running.
type activeTarget struct {
	*target
	stop context.CancelFunc
}

// maintainOnly activates exactly the known targets that wanted selects, and starts their goroutines with run. It does
// not disconnect a target that it deactivates.
func (d *dialer) maintainOnly(ctx context.Context, run func(func()), wanted func(*target) bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, t := range d.known {
		k, kept := d.active[t.id]
		switch want := wanted(t); {
		case want && !kept:
			ctx, stop := context.WithCancel(ctx)
			d.active[t.id] = activeTarget{t, stop}
			d.host.ConnManager().Protect(t.id, transport.ProtectTag)
			run(func() {
				defer stop()
				d.maintain(ctx, t)
			})
		case !want && kept:
			delete(d.active, t.id)
			d.host.ConnManager().Unprotect(t.id, transport.ProtectTag)
			k.stop()
		}
	}
}

// list returns the active targets in configuration order.
func (d *dialer) list() []*target {
	d.mu.Lock()
	defer d.mu.Unlock()
	list := make([]*target, 0, len(d.active))
	for _, t := range d.known {
		if _, kept := d.active[t.id]; kept {
			list = append(list, t)
		}
	}
	return list
}

// notify wakes a target's goroutine so that it checks the peer's state.
func (d *dialer) notify(id PeerID) {
	d.mu.Lock()
	k, kept := d.active[id]
	d.mu.Unlock()
	if !kept {
		return
	}
	k.wake.Notify()
}

func (d *dialer) recordMessage(id PeerID) {
	d.mu.Lock()
	k, kept := d.active[id]
	d.mu.Unlock()
	if kept {
		k.lastMessage.Store(time.Now().UnixNano())
	}
}

// fail records that a peer connected but its hello failed.
func (d *dialer) fail(id PeerID, err error) {
	d.mu.Lock()
	k, kept := d.active[id]
	d.mu.Unlock()
	if kept {
		k.setResult(err)
	}
}

// maintain dials a target while it is disconnected and monitors it while it is connected, until ctx ends.
func (d *dialer) maintain(ctx context.Context, t *target) {
	var (
		next    time.Time     // time of the next dial
		soonest time.Time     // replaces next if the dial is urgent
		delay   time.Duration // current backoff
	)
	for ctx.Err() == nil {
		if d.roster.isGreeted(t.id) {
			t.setResult(nil)
			// The backoff runs during the connection, so only one that ends quickly is not replaced at once.
			delay, next = 0, time.Now().Add(d.withJitter(d.limits.RedialMin))
			soonest = next
			d.monitor(ctx, t)
			continue
		}
		if t.urgent.Swap(false) {
			next = soonest
		}
		wait := time.Until(next)
		if _, left, refused := d.roster.banOf(t.id); refused {
			wait = max(wait, left)
		}
		if d.roster.isConnected(t.id) {
			wait = d.limits.RedialMax // a successful hello or a disconnect ends the wait early
		}
		if wait > 0 {
			if wake.Wait(ctx, t.wake, wait) != nil {
				return
			}
			continue
		}
		if err := d.dial(ctx, t); err != nil {
			t.setResult(err)
		}
		d.changed()
		delay = min(max(2*delay, d.limits.RedialMin), d.limits.RedialMax)
		next, soonest = time.Now().Add(d.withJitter(delay)), time.Now().Add(d.limits.RedialMin/2)
	}
}

// Redial makes the node dial its disconnected validators and configured peers without waiting for their backoff. Call it when
// a user is waiting for them. However often it is called, dials of one peer are at least half of [Limits.RedialMin] apart.
func (n *Node) Redial() {
	for _, t := range n.dialer.list() {
		t.urgent.Store(true)
		t.wake.Notify()
	}
}

// The dialer pings its targets because libp2p takes a minute to close a connection whose other end has lost power.
const (
	pingEvery   = 5 * time.Second
	pingTimeout = 5 * time.Second
	// latencyEvery is the ping interval for a peer that keeps sending messages. It is long because thousands of wallets
	// would otherwise ping each validator needlessly.
	latencyEvery = time.Minute
	// pingMisses is the number of consecutive unanswered pings that closes a connection. A single miss may only mean
	// that the peer is overloaded.
	pingMisses = 2
)

// monitor disconnects a target that sends nothing and answers no pings. It returns when the target has no connection
// with a successful hello, or when ctx ends.
func (d *dialer) monitor(ctx context.Context, t *target) {
	misses := 0
	var pinged time.Time
	next := time.Now().Add(pingEvery)
	for ctx.Err() == nil && d.roster.isGreeted(t.id) {
		if wait := time.Until(next); wait > 0 {
			if wake.Wait(ctx, t.wake, wait) != nil {
				return
			}
			continue
		}
		next = time.Now().Add(pingEvery)
		if t.lastMessage.Load() > time.Now().Add(-pingEvery).UnixNano() {
			misses = 0
			if time.Since(pinged) < latencyEvery {
				continue
			}
		}
		pinged = time.Now()
		misses++
		err := d.ping(ctx, t.id)
		if err == nil {
			misses = 0
		}
		if misses == pingMisses {
			log.Infow("disconnecting peer: it is silent and does not answer pings", "peer", t.id, "err", err)
			_ = d.host.Network().ClosePeer(t.id)
		}
		next = time.Now().Add(pingEvery)
	}
}

func (d *dialer) ping(ctx context.Context, id PeerID) error {
	ctx, cancel := context.WithTimeout(network.WithNoDial(ctx, "ping"), pingTimeout)
	defer cancel()
	select {
	case r := <-ping.Ping(ctx, d.host, id):
		return r.Error
	case <-ctx.Done():
		return ctx.Err()
	}
}

// withJitter shortens a delay by up to half, so that peers do not redial in lockstep.
func (d *dialer) withJitter(delay time.Duration) time.Duration {
	return delay/2 + time.Duration(d.jitter()*float64(delay/2))
}

func (d *dialer) dial(ctx context.Context, t *target) error {
	ctx, cancel := context.WithTimeout(ctx, d.limits.DialTimeout)
	defer cancel()
	if t.lastError() != "" {
		var searching sync.WaitGroup
		defer searching.Wait()
		searching.Go(func() {
			if err := d.search(ctx, t); err != nil {
				log.Debugw("searching for a peer's addresses", "peer", t.id, "err", err)
			} else if d.roster.isConnected(t.id) {
				cancel() // the old address may not answer until the timeout
			}
		})
	}
	err := d.connect(ctx, t.id, slices.Concat(t.addrs, d.book.Moved(t.id)))
	if err != nil && !d.roster.isConnected(t.id) {
		d.metrics.dials.WithLabelValues(wire.ResultError).Inc()
		if errors.Is(err, context.DeadlineExceeded) {
			return fmt.Errorf("no answer from %s within %s", strings.Join(t.texts, " or "), d.limits.DialTimeout)
		}
		return flattenDialError(err)
	}
	d.metrics.dials.WithLabelValues(wire.ResultOK).Inc()
	return nil
}

// connect forces a dial, because libp2p's own backoff grows to minutes.
func (d *dialer) connect(ctx context.Context, id PeerID, addrs []ma.Multiaddr) error {
	return d.host.Connect(network.WithForceDirectDial(ctx, "redial"), peer.AddrInfo{ID: id, Addrs: addrs})
}

// search asks a random other target for the addresses of one that was unreachable, and dials it if they are new.
func (d *dialer) search(ctx context.Context, t *target) error {
	others := slices.DeleteFunc(d.list(), func(other *target) bool { return !d.roster.isGreeted(other.id) })
	if len(others) == 0 {
		return nil
	}
	addrs, err := d.book.Lookup(ctx, others[int(d.jitter()*float64(len(others)))].id, t.id)
	if addrs = slices.DeleteFunc(addrs, func(a ma.Multiaddr) bool { return ma.Contains(t.addrs, a) }); len(addrs) == 0 {
		return err
	}
	return d.connect(ctx, t.id, addrs)
}

// listed returns the configured addresses of a peer.
func (d *dialer) listed(id PeerID) []ma.Multiaddr {
	d.mu.Lock()
	defer d.mu.Unlock()
	if i := slices.IndexFunc(d.known, func(t *target) bool { return t.id == id }); i >= 0 {
		return d.known[i].addrs
	}
	return nil
}

// flattenDialError formats libp2p's dial error as one line. It omits browser addresses unless there are no others.
func flattenDialError(err error) error {
	var all *swarm.DialError
	if !errors.As(err, &all) || len(all.DialErrors) == 0 {
		return err
	}
	var parts, browsers []string
	for _, e := range all.DialErrors {
		text := fmt.Sprintf("%s: %v", e.Address, e.Cause)
		if errors.Is(e.Cause, swarm.ErrNoTransport) {
			browsers = append(browsers, text)
		} else {
			parts = append(parts, text)
		}
	}
	if len(parts) == 0 {
		parts = browsers
	}
	return errors.New(strings.Join(parts, "; "))
}
