package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
)

// Load describes the payments of a run.
type Load struct {
	// Rate is the number of payments started per second, whatever their outcome. If it is 0, InFlight applies.
	Rate float64
	// InFlight is the number of concurrent payments per account, if Rate is 0.
	InFlight int
	// Payers is the number of accounts that pay; 0 means all.
	Payers int
	// Depth is the number of dependent payments that follow each payment. Each is made by the previous payee, citing
	// the previous payment, as soon as that is certified.
	Depth int
	For   time.Duration
	// Most is the maximum number of payments; 0 means no limit.
	Most int
	// Cold measures from the first payment on. Otherwise a ramp-up fills the queues first.
	Cold bool

	// inTurn makes the payers take turns, so that InFlight applies to all of them together. A payee accepts only a limited
	// number of one payer's payments between two blocks.
	inTurn bool
	// mostPerGroup ends the run as soon as one group of payers has made that many payments (see [run.pay]); 0 means no limit.
	mostPerGroup int
}

// Validate returns an error if the load is invalid for a number of accounts.
func (l *Load) Validate(accounts int) error {
	payers := l.payers(accounts)
	switch {
	case l.For <= 0 || l.Most < 0:
		return fmt.Errorf("a run of %s or %d payments: the duration must be positive and the number must not be negative", l.For, l.Most)
	case l.Rate < 0 || l.Rate == 0 && l.InFlight < 1:
		return errors.New("the load requires a positive rate or number of payments in flight")
	case l.Depth < 0 || l.Depth >= fastpay.MaxDepth:
		return fmt.Errorf("a chain depth of %d: must be between 0 and %d", l.Depth, fastpay.MaxDepth-1)
	case payers < 1 || payers > accounts || payers <= l.Depth:
		return fmt.Errorf("%d of %d accounts pay: must be at least %d and at most all accounts", payers, accounts, l.Depth+1)
	}
	return nil
}

func (l *Load) payers(accounts int) int {
	if l.Payers > 0 {
		return l.Payers
	}
	return accounts
}

// ramp returns the bounds of the ramp-up, during which queues fill and the initial burst of payments drains.
func (l *Load) ramp() (least, most time.Duration) {
	least = min(l.For/rampShare, maxRamp)
	switch {
	case l.Cold:
		return 0, 0
	case l.Rate > 0, l.inTurn:
		return least, least
	}
	return least, max(least, l.For/2)
}

const (
	// The ramp-up lasts at least 1/rampShare of a run, or maxRamp if that is shorter. It ends early once a group has made
	// that share of its payments.
	rampShare = 5
	maxRamp   = time.Second
	// drainTime is the wait for payments after a run. A payment without a QC by then counts as lost.
	drainTime = 30 * time.Second
	// refusedPause keeps an account that cannot pay from spinning.
	refusedPause = 10 * time.Millisecond
)

// record is the outcome of one payment. Times are relative to the start of the run.
type record struct {
	id        fastpay.ID
	dependent bool // its parent was just certified
	notified  bool // the payee has a listener
	begun     time.Duration
	certified time.Duration // 0 if never
}

// run is one execution of a load.
type run struct {
	load   Load
	payers []*payer
	begin  time.Time
	ramp   time.Duration // known once the ramp-up has ended
	made   atomic.Int64  // number of payments started
	over   atomic.Bool   // no further payment starts

	rounds  []atomic.Int64 // number of payments that each payer of a group has started, by group
	spent   atomic.Bool    // a group has reached Load.mostPerGroup
	endRamp func()         // ends the ramp-up early; may be called repeatedly

	mu      sync.Mutex // guards the fields below
	records []record
	refused int
	refusal error // the first one
}

// Run applies a load and measures it.
func (n *Network) Run(ctx context.Context, load Load) (*Result, error) {
	if err := load.Validate(len(n.payers)); err != nil {
		return nil, fmt.Errorf("bench: %w", err)
	}
	if err := n.edge(ctx); err != nil {
		return nil, err
	}
	n.resetListeners()
	r := &run{load: load, payers: n.payers[:load.payers(len(n.payers))], begin: time.Now()}
	r.rounds = make([]atomic.Int64, len(r.payers)/(load.Depth+1))
	ramped := make(chan struct{})
	r.endRamp = sync.OnceFunc(func() { close(ramped) })
	_, most := load.ramp()
	var failed error
	done := make(chan struct{}) // closed after the last payment, when failed is set
	defer func() { <-done }()
	paying, cancel := context.WithDeadline(ctx, r.begin.Add(most+load.For+drainTime))
	defer cancel()
	go func() {
		defer close(done)
		defer r.endRamp()
		failed = r.start(paying)
	}()
	if err := n.rampUp(ctx, r, ramped); err != nil {
		return nil, err
	}
	before, err := n.usage()
	if err != nil {
		return nil, err
	}
	profiled := n.profileValidators(paying, load.For)
	heaps := make([]uint64, heapSamples)
	for i := range heaps {
		if err := n.await(ctx, r, r.ramp+load.For*time.Duration(i+1)/heapSamples, done); err != nil {
			return nil, err
		}
		heaps[i] = n.liveHeap(r)
	}
	r.over.Store(true)
	end := time.Since(r.begin)
	after, err := n.usage()
	if err != nil {
		return nil, err
	}
	<-done
	serial, err := profiled()
	if err := errors.Join(err, failed, ctx.Err()); err != nil {
		return nil, err
	}
	var late time.Duration
	if n.cfg.Settle {
		settled, err := n.settle(ctx)
		if err != nil {
			return nil, err
		}
		late = settled.Sub(r.begin) - end
	}
	out := r.result(end, after.since(before), n.awaitNotifications(ctx, r))
	out.Late, out.Heap, out.Heaps, out.serial = late, heap(), heaps, serial
	return out, nil
}

// rampUp waits until the queues are filled or ended is closed, and sets r.ramp.
func (n *Network) rampUp(ctx context.Context, r *run, ended chan struct{}) error {
	least, most := r.load.ramp()
	for r.ramp = least; ; r.ramp = min(r.ramp+maxRamp/10, most) {
		if err := n.await(ctx, r, r.ramp, ended); err != nil {
			return err
		}
		if elapsed := time.Since(r.begin); elapsed < r.ramp {
			r.ramp = elapsed
			return nil
		}
		if r.ramp == most || r.warmedUp() {
			return nil
		}
	}
}

// await waits until a time of the run or until done is closed, and reports the progress.
func (n *Network) await(ctx context.Context, r *run, until time.Duration, done chan struct{}) error {
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	moment := time.NewTimer(until - time.Since(r.begin))
	defer moment.Stop()
	for {
		select {
		case <-moment.C:
			return nil
		case <-done:
			return nil
		case <-ticker.C:
			share := float64(time.Since(r.begin)) / float64(r.ramp+r.load.For)
			if r.load.Most > 0 {
				share = max(share, float64(r.made.Load())/float64(r.load.Most))
			}
			n.cfg.report("payments", share)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// start makes all payments, and returns when each is certified or abandoned.
func (r *run) start(ctx context.Context) error {
	groups := len(r.rounds)
	var paying sync.WaitGroup
	defer paying.Wait()
	if r.load.Rate > 0 {
		chains := r.load.Rate / float64(r.load.Depth+1)
		ramp, _ := r.load.ramp()
		return pace(ctx, chains, ramp+r.load.For, func(i int, intended time.Time) (more bool) {
			paying.Go(func() { r.pay(ctx, i%groups, intended) })
			return !r.full()
		})
	}
	concurrent := groups
	if r.load.inTurn {
		concurrent = 1
	}
	for range r.load.InFlight {
		for first := range concurrent {
			paying.Go(func() {
				for group := first; !r.over.Load() && ctx.Err() == nil && !r.full(); group = (group + concurrent) % groups {
					if !r.pay(ctx, group, time.Now()) {
						time.Sleep(refusedPause)
					}
				}
			})
		}
	}
	return nil
}

// pay makes one payment and its dependent payments. A group has a separate payer for each of them, so that dependency
// chains do not grow from run to run.
func (r *run) pay(ctx context.Context, group int, intended time.Time) (ok bool) {
	if !r.startRound(group) {
		return true
	}
	parents := client.Parents{Auto: true}
	for i, p := range r.payers[group*(r.load.Depth+1):][:r.load.Depth+1] {
		if made := r.made.Add(1); r.load.Most > 0 && made > int64(r.load.Most) {
			return true
		}
		payee := p.payee // the payer of the dependent payment
		if i == r.load.Depth {
			payee = p.nextPayee()
		}
		id, err := p.pay(ctx, payee, parents)
		if err != nil {
			r.record(record{}, err)
			return false
		}
		rec := record{id: id, dependent: i > 0, notified: p.notified, begun: intended.Sub(r.begin)}
		stage, err := p.wallet.Wait(ctx, id, fastpay.StageCertified)
		if err == nil && stage.Rank() >= fastpay.StageCertified.Rank() {
			rec.certified = time.Since(r.begin)
			p.countCertified(payee)
		}
		r.record(rec, nil)
		if rec.certified == 0 {
			return false
		}
		if i == r.load.Depth {
			break
		}
		if _, err := payee.wallet.Wait(ctx, id, fastpay.StageCertified); err != nil {
			return false
		}
		parents, intended = client.Parents{IDs: []fastpay.ID{id}}, time.Now()
	}
	return true
}

// startRound reports whether [Load.mostPerGroup] allows another payment by each payer of a group.
func (r *run) startRound(group int) bool {
	most, round := int64(r.load.mostPerGroup/(r.load.Depth+1)), r.rounds[group].Add(1)
	if most == 0 {
		return true
	}
	if round >= most/rampShare {
		r.endRamp()
	}
	if round >= most {
		r.spent.Store(true)
	}
	return round <= most
}

// warmedUp reports whether as many payments have finished as were initially in flight.
func (r *run) warmedUp() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.records) >= r.load.InFlight*len(r.payers)
}

// full reports whether a limit on payments is reached.
func (r *run) full() bool {
	return r.spent.Load() || r.load.Most > 0 && r.made.Load() >= int64(r.load.Most)
}

// record stores the outcome of a payment, or its refusal.
func (r *run) record(rec record, refusal error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if refusal == nil {
		r.records = append(r.records, rec)
		return
	}
	if r.refused++; r.refusal == nil {
		r.refusal = refusal
	}
}
