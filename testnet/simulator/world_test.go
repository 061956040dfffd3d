package simulator

import (
	"context"
	"crypto/ecdsa"
	"fmt"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rpc"
)

// world is one run of a plan. It lives in a synctest bubble.
type world struct {
	*plan
	ctx      context.Context // ends with the run, or at its first failure
	stop     context.CancelFunc
	began    time.Time
	tasks    sync.WaitGroup // everything that runs until ctx ends
	users    sync.WaitGroup // the workload and the events
	progress func()         // called once per block time

	links    *p2ptest.Net
	network  *testnet.Network
	starting chan struct{}  // held while a peer starts, because the network is not safe for concurrent use
	started  chan *host     // receives a validator that has started, if a dishonest one is waiting
	changing chan struct{}  // held during a committee change
	rules    *fastpay.Rules // of the network file; it learns of no successions
	node     *rpc.Client    // a chain node without faults
	feeToken common.Address

	accomplices []*ecdsa.PrivateKey // accounts of the dishonest payers
	bystanders  []*ecdsa.PrivateKey // payees without a wallet
	foreigner   *ecdsa.PrivateKey   // the only account that pays in [otherAsset]

	// mu guards the fields below and the state of the hosts. Virtual time stops if it is held while waiting.
	mu         sync.Mutex
	hosts      map[string]*host
	order      []*host // in order of creation
	names      map[common.Address]string
	epochs     []*epoch
	chain      ledger
	payments   payments
	news       wake.Broadcast // a payment or a block has been recorded
	partitions map[int][][]string
	contested  spans     // times at which others outbid the payments for block space
	abused     time.Time // the start of the abuse, if there has been any
	crowded    bool      // blocks may have been full for any reason
	halts      spans     // times at which the chain produces no blocks
	requests   int       // that peers have sent to their nodes with transactions
	nonceKeys  uint64    // used by the simulator's own transactions
	result     result
}

// result is the outcome of a run.
type result struct {
	failure   *failure
	timeline  []string
	counts    map[string]int
	simulated time.Duration
}

// failure is the first violation in a run.
type failure struct{ check, text string }

// checkSimulator names the failures of the simulator's own actions, which no fault explains.
const checkSimulator = "the simulator works"

// simulate runs a plan. It must be called in a bubble.
func simulate(p plan, progress func()) result {
	w := newWorld(&p, progress)
	if err := w.start(); err != nil {
		w.fail(checkSimulator, "starting the network: %v", err)
	} else {
		w.play()
	}
	w.result.simulated = time.Since(w.began)
	w.close()
	return w.result
}

// play runs the workload beside the events, and then checks that the network recovers completely.
func (w *world) play() {
	w.tasks.Go(w.watchHealth)
	w.users.Go(func() { w.work(newDice(w.seed, 1), w.length, w.pace) })
	for _, e := range w.events {
		w.users.Go(func() {
			if !w.sleep(e.at) {
				return
			}
			w.count("event: " + e.kind.name)
			w.log("begin: %s", e)
			e.kind.run(w, e, newDice(w.seed, 100+uint64(e.number)))
			w.log("end: %s", e)
		})
	}
	w.users.Wait()
	w.log("all faults are over")
	for _, step := range []func(){
		w.refillSponsors, w.checkLiveness, w.awaitOutcomes, w.checkSettlement, w.checkPromptness, w.checkSubmissions, w.checkStoredVotes,
		w.checkBooks, w.checkArchive, w.checkMessages, w.checkNotifications, w.checkStages, w.checkConservation, w.checkRecovery,
	} {
		if w.ctx.Err() == nil {
			step()
		}
	}
}

// close stops everything, as the end of a bubble requires.
func (w *world) close() {
	w.stop()
	for _, h := range w.order {
		h.disk.repair()
	}
	w.tasks.Wait()
	if w.network != nil {
		for _, h := range w.order {
			if w.powerOff(h); h.record != nil {
				w.must(h.record.Close())
			}
		}
		w.network.Peers = nil // they have stopped, and powerOff has judged their errors
		w.node.Close()
		w.must(w.network.Close())
	}
	w.links.Close()
	p2ptest.Settle()
	synctest.Wait()
}

// sleep waits, and reports whether the run continues.
func (w *world) sleep(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-w.ctx.Done():
		return false
	}
}

// eventually fails a check unless problem returns "" within a bound.
func (w *world) eventually(check string, within time.Duration, problem func() string) {
	for deadline := time.Now().Add(within); ; {
		text := problem()
		if text != "" && time.Now().After(deadline) {
			w.fail(check, "after %s: %s", within, text)
		}
		if text == "" || !w.sleep(time.Second) {
			return
		}
	}
}

// eventuallyAfterFaults is like eventually, but the bound begins again while any peer is impaired.
func (w *world) eventuallyAfterFaults(check string, within time.Duration, problem func() string) {
	for began := time.Now(); problem() != "" && w.sleep(time.Second); {
		var calm bool
		if w.locked(func() { calm = w.calm(time.Now().Add(-within), time.Now()) }); calm && time.Since(began) > within {
			w.eventually(check, 0, problem)
		}
	}
}

// calm reports whether no honest peer was impaired during a period, and the chain had room. mu must be held.
func (w *world) calm(from, to time.Time) bool {
	return !w.contested.touch(from, to) && !slices.ContainsFunc(w.order, func(h *host) bool { return !h.dishonest && !h.sound(from, to) })
}

// locked calls f with mu held.
func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) fail(check, format string, args ...any) {
	w.locked(func() { w.failLocked(check, format, args...) })
}

// failLocked records the run's first failure and ends the run.
func (w *world) failLocked(check, format string, args ...any) {
	if w.result.failure == nil && (w.ctx.Err() == nil || check == checkSimulator) {
		w.result.failure = &failure{check, fmt.Sprintf(format, args...)}
		w.logLocked("FAILED: %s", w.result.failure.text)
	}
	w.stop()
}

// must fails the run if an action of the simulator has failed, and reports whether it has succeeded.
func (w *world) must(err error) bool {
	if err != nil {
		w.fail(checkSimulator, "%v", err)
	}
	return err == nil
}

func (w *world) log(format string, args ...any) { w.locked(func() { w.logLocked(format, args...) }) }

func (w *world) logLocked(format string, args ...any) {
	if w.result.failure == nil || w.ctx.Err() == nil {
		w.result.timeline = append(w.result.timeline, fmt.Sprintf("%8.3f  ", time.Since(w.began).Seconds())+fmt.Sprintf(format, args...))
	}
}

func (w *world) count(name string) { w.locked(func() { w.result.counts[name]++ }) }

// clock formats a chain time like the times of the timeline.
func (w *world) clock(seconds uint64) int64 { return int64(seconds) - w.began.Unix() }

func chainNow() uint64 { return uint64(time.Now().Unix()) }

func timeOf(seconds uint64) time.Time { return time.Unix(int64(seconds), 0) }

// isBefore reports whether a time is set and earlier than another.
func isBefore(t, other time.Time) bool { return !t.IsZero() && t.Before(other) }

// span is a period. An open span has no end yet.
type span struct{ from, to time.Time }

type spans []*span

// open adds a span that begins now.
func (s *spans) open() *span {
	added := &span{from: time.Now()}
	*s = append(*s, added)
	return added
}

// touch reports whether any span overlaps a period.
func (s spans) touch(from, to time.Time) bool {
	for _, span := range s {
		if !span.from.After(to) && (span.to.IsZero() || span.to.After(from)) {
			return true
		}
	}
	return false
}

// cover reports whether one span contains a period.
func (s spans) cover(from, to time.Time) bool {
	for _, span := range s {
		if !span.from.After(from) && (span.to.IsZero() || span.to.After(to)) {
			return true
		}
	}
	return false
}

// set opens a span if on is true, and closes the open span if it is false.
func (s *spans) set(on bool) {
	isOpen := len(*s) > 0 && (*s)[len(*s)-1].to.IsZero()
	switch {
	case on && !isOpen:
		s.open()
	case !on && isOpen:
		(*s)[len(*s)-1].to = time.Now()
	}
}
