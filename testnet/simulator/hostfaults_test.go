package simulator

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// crash cuts a host's power, often at a moment at which that is likely to lose something.
func crash(w *world, e event, d dice) {
	h := w.host(e.target)
	w.operate(h, func() {
		switch n := d.IntN(10); {
		case n < 4:
			syncing, latency := h.disk.syncing.Next(), between(d, time.Millisecond, 3*w.roundTrip)
			w.delaySyncs(h, latency)
			select {
			case <-syncing:
				w.count("crash during a sync")
				w.sleep(between(d, latency/2, latency+latency/4))
			case <-time.After(5 * time.Second):
			}
		case n < 7 && h.wallet != nil:
			w.awaitAcceptance(&h.accepts, h)
		case n < 7 && h.role == p2p.RoleValidator:
			payer := d.fork()
			w.users.Go(func() { w.payThrough(h, e.name("passer-by"), payer) })
			w.delaySigner(h, time.Second)
		}
		w.cutPower(h, func() { h.disk.crash(pick(d, 0, 0, 50), d) })
		w.sleep(e.length)
		w.powerOn(h)
	})
}

// silenceNoticed is the time after which all peers have disconnected one that has lost power.
const silenceNoticed = 26 * time.Second

// longOutage has the users pay once the other peers know that a validator is off.
func longOutage(w *world, e event, d dice) {
	h := w.host(e.target)
	w.operate(h, func() {
		w.powerOff(h)
		w.sleep(silenceNoticed + time.Second)
		for _, payer := range w.honest(p2p.RoleClient) {
			w.payAtOnce(payer)
		}
		w.work(d, 8*time.Second, time.Second)
		w.sleep(5 * time.Second)
		w.powerOn(h)
	})
}

// absentPayee has a wallet receive several payments from one payer while it is off, and another one as it starts.
func absentPayee(w *world, e event, d dice) {
	h := w.host(e.target)
	payer := w.otherWallet(h, d)
	w.operate(h, func() {
		w.powerOff(h)
		w.payEach(payer, slices.Repeat([]common.Address{h.wallet.address}, between(d, 2, 6))...)
		w.sleep(e.length)
		if d.chance(70) {
			w.users.Go(func() { w.breakNode(h, slow, 3, 3*time.Second) })
		}
		w.powerOn(h)
		w.sleep(between(d, 0, 4*w.roundTrip))
		w.payEach(payer, h.wallet.address)
	})
}

// absentPayerKind occurs in a third of the seeds with evictions, where the validators forget its payment.
var absentPayerKind = kind{name: "absent payer with a stuck node", run: absentPayer}

func (p *plan) addAbsentPayer() {
	if d := newDice(p.seed, 4); p.evicts() && p.seed%3 == 2 && len(p.events) > 0 {
		at, length := between(d, 0, p.length).Truncate(time.Millisecond), p.blocks(between[uint64](d, 2, 10))
		p.events = append(p.events, event{number: len(p.events), kind: &absentPayerKind, target: p.wallets[0].name, at: at, length: length})
	}
}

// absentPayer cuts a wallet's power before the votes for its payment arrive. It returns before its node does.
func absentPayer(w *world, e event, _ dice) {
	h := w.host(e.target)
	w.operate(h, func() {
		w.users.Go(func() { w.breakNode(h, stuck, 0, e.length+5*time.Second) })
		w.payAtOnce(h)
		w.sleep(w.roundTrip * 3 / 4)
		w.powerOff(h)
		w.sleep(e.length)
		w.powerOn(h)
	})
}

// crashAllValidators leaves the payees alone with the payments that they have accepted, or with a single validator.
func crashAllValidators(w *world, e event, d dice) {
	w.awaitAcceptance(&w.payments.accepted, w.host(w.wallets[e.number%len(w.wallets)].name))
	var crashes sync.WaitGroup
	length := max(e.length, pick(d, 0, time.Duration(w.defaultLife)*time.Second))
	for _, h := range some(d, w.honest(p2p.RoleValidator), 100)[d.IntN(2):] {
		length := length + pick(d, 0, 0, 6*time.Second)
		crashes.Go(func() {
			w.operate(h, func() {
				w.powerOff(h)
				w.sleep(length)
				w.powerOn(h)
			})
		})
	}
	crashes.Wait()
}

// awaitAcceptance waits a few seconds for the moment at which a payee accepts a payment at CERTIFIED. Meanwhile one
// wallet receives a payment that has a pending predecessor.
func (w *world) awaitAcceptance(accepts *wake.Broadcast, payee *host) {
	w.users.Go(func() { w.payEach(w.payerFor(payee), addressOf(w.bystanders[0]), payee.wallet.address) })
	select {
	case <-accepts.Next():
	case <-time.After(10 * time.Second):
	}
}

// clockSkew runs a peer with a wrong clock. It restarts the peer to set the clock, because the monotonic clock of a real
// process does not jump.
func clockSkew(w *world, e event, d dice) {
	h := w.host(e.target)
	restart := func(skew time.Duration) {
		w.powerOff(h)
		w.locked(func() { h.skew = skew })
		w.log("the clock of %s is off by %s", h.name, skew)
		w.powerOn(h)
	}
	w.operate(h, func() {
		restart(pick(d, 3*time.Second, 40*time.Second, 2*time.Hour) * pick[time.Duration](d, -1, 1))
		w.sleep(e.length)
		restart(0)
	})
}

func slowDisk(w *world, e event, d dice) {
	w.stallDisk(e, pick(d, 10*time.Millisecond, 200*time.Millisecond, 2*time.Second))
}

func hangingDisk(w *world, e event, _ dice) { w.stallDisk(e, e.length) }

func (w *world) stallDisk(e event, latency time.Duration) {
	h := w.host(e.target)
	w.operate(h, func() {
		w.delaySyncs(h, latency)
		w.sleep(e.length)
		h.disk.repair()
	})
}

// delaySyncs slows a disk down. When Pebble's table in memory is full, Pebble waits for a sync while holding mutexes,
// which would stop virtual time. A large write first makes it allocate a table with enough room.
//
// An aggregator's archive holds a [sync.RWMutex] during every sync, so its disk cannot be slow.
func (w *world) delaySyncs(h *host, latency time.Duration) {
	if h.role == p2p.RoleAggregator {
		return
	}
	store, key := h.boot().store, []byte("\xffballast")
	ballast := store.NewWrite()
	if w.must(errors.Join(ballast.Set(key, make([]byte, 2<<20)), ballast.Delete(key), store.Commit(ballast, true))) {
		h.disk.degrade(latency, false)
	}
}

// fullDisk fills a disk. The operator then frees space and restarts the peer, as the runbook says.
func fullDisk(w *world, e event, d dice) {
	h := w.host(e.target)
	w.operate(h, func() {
		if h.role == p2p.RoleValidator && d.chance(50) {
			w.delaySigner(h, 3*time.Second)
		}
		h.boot().mayExit.Store(true)
		h.disk.degrade(0, true)
		w.sleep(e.length)
		w.powerOff(h)
		w.powerOn(h)
	})
}

// rolledBackDisk restores a backup. A validator may then stop voting, so it must be among the tolerated faults.
func rolledBackDisk(w *world, e event, d dice) {
	h := w.host(e.target)
	backup, backedUp := h.disk.backup(0, d), time.Now()
	w.sleep(e.length)
	w.operate(h, func() {
		w.cutPower(h, func() {
			w.locked(func() {
				if h.role != p2p.RoleValidator || w.tolerates(h) {
					h.disk.restore(backup)
					h.rolledBack, h.backedUp, h.decidedAt = time.Now(), backedUp, 0
					w.result.counts["restored backups"]++
				} else {
					h.disk.crash(0, d)
				}
			})
		})
		w.sleep(between(d, 0, 3*time.Second))
		w.powerOn(h)
	})
}

// partition cuts some peers off from the others.
func partition(w *world, e event, d dice) {
	var (
		cut, rest []*host
		sides     = make([][]string, 2)
	)
	share := pick(d, 15, 50)
	for _, name := range w.peers() {
		if d.chance(share) {
			cut, sides[0] = append(cut, w.host(name)), append(sides[0], name)
		} else {
			rest, sides[1] = append(rest, w.host(name)), append(sides[1], name)
		}
	}
	w.log("%v are cut off", sides[0])
	var stranded []*host
	w.locked(func() {
		for _, ep := range w.epochs {
			ended := ep.committee.Epoch() < w.activeEpoch().committee.Epoch()
			if !ended && isQuorum(ep.committee, func(i int) bool { return !slices.Contains(rest, ep.members[i]) }) {
				stranded = rest
			}
		}
	})
	w.during(func() { w.impair(func() { w.separate(e, sides) }, cut...) }, stranded, func(h *host) *spans { return &h.stranded })
}

// separate drops the packets between some groups of hosts for the length of an event.
func (w *world) separate(e event, sides [][]string) {
	apply := func(sides [][]string) {
		w.locked(func() {
			w.partitions[e.number] = sides
			w.links.Heal()
			for _, sides := range w.partitions {
				w.links.Partition(sides...)
			}
		})
	}
	apply(sides)
	w.sleep(e.length)
	apply(nil)
}

var brokenLinksKind = kind{name: "broken links", run: brokenLinks}

// addBrokenLinks adds up to three such events. The seed's number selects the runs, so that other draws are not affected.
func (p *plan) addBrokenLinks() {
	if d := newDice(p.seed, 7); p.seed%17 == 8 && len(p.events) > 0 && len(p.weights) > 2 {
		for range between(d, 1, 3) {
			at, length := between(d, 0, p.length/2).Truncate(time.Millisecond), between[time.Duration](d, 10, 60)*time.Second
			p.events = append(p.events, event{number: len(p.events), kind: &brokenLinksKind, target: pick(d, p.peers()...), at: at, length: length})
		}
	}
}

// brokenLinks separates a host from some validators, but not from all. Unlike in a partition, other peers reach both sides.
func brokenLinks(w *world, e event, d dice) {
	others := slices.DeleteFunc(w.validators(), func(name string) bool { return name == e.target })
	d.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	others = others[:between(d, 1, len(others)-1)]
	w.log("%s cannot reach %v", e.target, others)
	w.impair(func() { w.separate(e, [][]string{{e.target}, others}) }, w.host(e.target))
}

// badLink delays and loses the packets of one host.
func badLink(w *world, e event, d dice) {
	h := w.host(e.target)
	if !w.hold(h.linkInUse) {
		return
	}
	defer func() { <-h.linkInUse }()
	delay, loss := pick(d, 0, 50*time.Millisecond, 400*time.Millisecond, 2*time.Second), pick(d, 0, 0.05, 0.3, 0.6)
	w.log("the link of %s adds %s and loses %.0f%%", h.name, delay, 100*loss)
	w.impair(func() {
		w.links.Host(h.name).Degrade(delay, loss)
		w.sleep(e.length)
		w.links.Host(h.name).Degrade(0, 0)
	}, h)
}
