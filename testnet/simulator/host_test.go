package simulator

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/testnet"
	dto "github.com/prometheus/client_model/go"
)

// host is a machine with a peer, a disk and a chain node.
type host struct {
	name     string
	role     p2p.Role
	account  *ecdsa.PrivateKey            // a validator's sponsor
	approver *ecdsa.PrivateKey            // a validator's offline account
	record   *replica.Store               // of a validator's signer, if it has one
	file     atomic.Pointer[netfile.File] // replaces the network file
	isCopy   bool                         // a clone has the original's peer id too
	nodeKey  netfile.Key                  // of a validator's chain node, with sub-block lanes
	wallet   *wallet                      // nil unless it is a client
	disk     *disk
	node     atomic.Pointer[nodeState]
	backups  atomic.Bool    // its backup nodes are running
	replaced sync.Map       // the hashes of transactions that its node has changed, by the hash that the peer knows
	original *host          // the validator of which it is a clone, or nil
	signs    wake.Broadcast // a validator has asked its signer for a signature
	accepts  wake.Broadcast // a wallet has accepted a payment at CERTIFIED
	submits  wake.Broadcast // it has sent a transaction that settles payments

	// Events hold these while they use the host, its chain node and its link.
	operating, nodeInUse, linkInUse chan struct{}

	current atomic.Pointer[boot]

	// These fields are guarded by world.mu.
	boots       []*boot
	voteKey     ed25519.PrivateKey // for the next boot
	skew        time.Duration      // for the next boot
	impaired    spans
	muted       spans // times at which a validator works, but cannot get a transaction into a block
	stranded    spans // times at which it has no fault, but a partition has cut off a quorum of validators
	dishonest   bool
	rolledBack  time.Time // when its disk was last replaced by an older copy
	backedUp    time.Time // when that copy was made
	signerDelay time.Duration
	decidedAt   uint64 // a lower bound for the final block of its last vote
	submissions []*submission
}

// boot is one run of a host's peer.
type boot struct {
	span
	height  uint64 // of the chain at its start
	skew    time.Duration
	voteKey ed25519.PrivateKey
	key     *ecdsa.PrivateKey // a wallet's
	store   *replica.Store
	// off is set at the power cut. The peer runs for a moment longer, but nothing that it then does may have an effect.
	off  atomic.Bool
	peer *testnet.Peer // nil until it has started; guarded by world.mu
	// ctx ends at the power cut. users counts the goroutines that use the peer.
	ctx   context.Context
	stop  context.CancelFunc
	users sync.WaitGroup
	// mayExit is set by a fault after which the peer may stop with an error.
	mayExit atomic.Bool

	// These fields are guarded by world.mu. Their times are zero until the event has happened.
	abstains   map[*epoch]time.Time   // a validator has received a vote that its disk has lost
	firstDraft time.Time              // a wallet has signed a payment, so it knows its account's history
	rivalSeen  time.Time              // a wallet has received a payment that another wallet has made from its account
	deserted   time.Time              // since when all validators of a wallet report that they cannot settle
	proved     map[*payment]time.Time // the peer has restored or received a QC
	awaited    map[*payment]bool      // payments that the peer has reported as CERTIFIED while they were valid
	expiries   int                    // the number of those that it has then reported as EXPIRED
}

func (h *host) boot() *boot { return h.current.Load() }

func (w *world) addHost(name string, role p2p.Role) *host {
	h := &host{
		name: name, role: role, disk: newDisk(),
		operating: make(chan struct{}, 1), nodeInUse: make(chan struct{}, 1), linkInUse: make(chan struct{}, 1),
	}
	w.hosts[name], w.order = h, append(w.order, h)
	return h
}

// host returns a host. The first call prepares its first boot, which the network then starts.
func (w *world) host(name string) (h *host) {
	w.locked(func() {
		if h = w.hosts[name]; h.boot() == nil {
			w.newBoot(h)
		}
	})
	return h
}

func (w *world) newBoot(h *host) {
	b := &boot{
		span: span{from: time.Now()}, height: w.chain.height(), skew: h.skew, voteKey: h.voteKey,
		abstains: make(map[*epoch]time.Time), proved: make(map[*payment]time.Time), awaited: make(map[*payment]bool),
	}
	node := h.node.Load()
	b.mayExit.Store(h.original != nil || node != nil && node.mode.isOtherChain())
	b.ctx, b.stop = context.WithCancel(w.ctx)
	h.boots = append(h.boots, b)
	h.current.Store(b)
}

// honest returns the hosts of a role that run the product, or those of all roles if none is given.
func (w *world) honest(roles ...p2p.Role) (hosts []*host) {
	w.locked(func() {
		for _, h := range w.order {
			if !h.dishonest && (len(roles) == 0 || slices.Contains(roles, h.role)) {
				hosts = append(hosts, h)
			}
		}
	})
	return hosts
}

// use calls f if a host's peer is running. ctx ends when the peer loses power.
func (w *world) use(h *host, f func(ctx context.Context, p *testnet.Peer)) (running bool) {
	var b *boot
	w.locked(func() {
		b = h.boot()
		if running = b != nil && b.peer != nil && b.ctx.Err() == nil; running {
			b.users.Add(1)
		}
	})
	if running {
		defer b.users.Done()
		f(b.ctx, b.peer)
	}
	return running
}

// adopt begins to observe a peer that has started.
func (w *world) adopt(h *host, p *testnet.Peer) {
	b := h.boot()
	w.locked(func() { b.peer = p })
	b.users.Go(func() { w.observe(h, b) })
}

// powerOn starts a host's peer from its disk.
func (w *world) powerOn(h *host) {
	if !w.hold(w.starting) {
		return
	}
	defer func() { <-w.starting }()
	w.locked(func() { w.newBoot(h) })
	ctx := context.WithoutCancel(w.ctx)
	var err error
	if w.network.Peer(h.name) == nil {
		err = w.network.Add(ctx, h.name, h.role)
	} else {
		_, err = w.network.Restart(ctx, h.name, h.disk.mount())
	}
	if err != nil {
		w.fail(checkRuns, "%s does not start: %v", h.name, err)
		return
	}
	w.log("%s starts", h.name)
	w.adopt(h, w.network.Peer(h.name))
	if h.wallet != nil { // its user has been waiting
		w.users.Go(func() { w.payAtOnce(h) })
	}
	if h.role == p2p.RoleValidator {
		select {
		case w.started <- h:
		default:
		}
	}
}

const checkRuns = "peers keep running"

// powerOff cuts a host's power and stops its peer. The disk keeps only what was synced.
func (w *world) powerOff(h *host) { w.cutPower(h, func() { h.disk.crash(0, dice{}) }) }

// cutPower is like powerOff, but crash decides what remains on the disk.
func (w *world) cutPower(h *host, crash func()) {
	b := h.boot()
	if b == nil || b.peer == nil || b.off.Swap(true) {
		return
	}
	w.links.Host(h.name).Kill()
	crash()
	w.locked(func() {
		b.stop()
		b.to = time.Now()
		w.logLocked("%s loses power", h.name)
	})
	h.disk.repair()
	b.users.Wait()
	w.countRefusals(b.peer)
	if err := b.peer.Stop(); err != nil && !b.mayExit.Load() {
		w.fail(checkSimulator, "%s stopped with an error: %v", h.name, err)
	}
}

// countRefusals adds a validator's refusals to the run's counts.
func (w *world) countRefusals(p *testnet.Peer) {
	if p.Validator == nil {
		return
	}
	for _, m := range w.metric(p, "allegro_tx_rejected_total") {
		w.locked(func() { w.result.counts["code: "+m.GetLabel()[0].GetValue()] += int(m.GetCounter().GetValue()) })
	}
}

// metric returns the series of a peer's metric.
func (w *world) metric(p *testnet.Peer, name string) []*dto.Metric {
	families, err := p.Registry.Gather()
	w.must(err)
	for _, f := range families {
		if f.GetName() == name {
			return f.GetMetric()
		}
	}
	return nil
}

// total returns the sum of a counter's or a gauge's series.
func (w *world) total(p *testnet.Peer, name string) (sum float64) {
	for _, m := range w.metric(p, name) {
		sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
	}
	return sum
}

// hold acquires a semaphore, unless the run ends first.
func (w *world) hold(semaphore chan struct{}) bool {
	select {
	case semaphore <- struct{}{}:
		return true
	case <-w.ctx.Done():
		return false
	}
}

// impair calls fault while some hosts count as impaired. They stay so until their retries, whose delay doubles up to
// ten seconds, can have noticed the end of the fault.
func (w *world) impair(fault func(), hosts ...*host) {
	w.during(fault, hosts, func(h *host) *spans { return &h.impaired })
}

// mute is like impair for a fault that only keeps validators from settling.
func (w *world) mute(fault func(), hosts ...*host) {
	w.during(fault, hosts, func(h *host) *spans { return &h.muted })
}

func (w *world) during(fault func(), hosts []*host, periods func(*host) *spans) {
	var opened []*span
	w.locked(func() {
		for _, h := range hosts {
			opened = append(opened, periods(h).open())
		}
	})
	fault()
	w.locked(func() {
		for _, s := range opened {
			s.to = time.Now().Add(min(time.Since(s.from)+3*time.Second, 15*time.Second))
		}
	})
}

// operate calls fault with exclusive use of an honest host, which counts as impaired meanwhile.
func (w *world) operate(h *host, fault func()) {
	if !w.hold(h.operating) {
		return
	}
	defer func() { <-h.operating }()
	if slices.Contains(w.honest(), h) {
		w.impair(fault, h)
	}
}

// The methods below require mu.

// sound reports whether a host was honest and free of faults during a period.
func (h *host) sound(from, to time.Time) bool { return h.awake(from, to) && !h.muted.touch(from, to) }

// awake is like sound, but a validator may have been unable to settle.
func (h *host) awake(from, to time.Time) bool { return !h.dishonest && !h.impaired.touch(from, to) }

// ran reports whether a host had power at any time during a period.
func (h *host) ran(from, to time.Time) bool {
	return slices.ContainsFunc(h.boots, func(b *boot) bool { return spans{&b.span}.touch(from.Add(-time.Nanosecond), to) })
}
