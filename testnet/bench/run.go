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

// Load says how a network is paid in.
type Load struct {
	// Rate is how many payments are begun each second, whatever becomes of them. 0: as many
	// as there is room for by InFlight.
	Rate float64
	// InFlight is how many payments each account has on their way, if Rate is 0.
	InFlight int
	// Payers is how many of the accounts pay; 0: all.
	Payers int
	// Depth is how many payments follow each payment, every one by the payee of the one
	// before, on the strength of that, as soon as it is certified.
	Depth int
	For   time.Duration
	// Most is how many payments are made at most; 0: any number.
	Most int
	// Cold measures from the first payment on. Otherwise queues may fill before.
	Cold bool
}

// Validate reports the first thing in a load that makes no sense for a number of accounts.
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

// ramp is how long a load goes on before it is measured, at the least and at the most: queues
// fill, and the first payments of all accounts are on their way together.
func (l *Load) ramp() (least, most time.Duration) {
	least = min(l.For/rampShare, maxRamp)
	switch {
	case l.Cold:
		return 0, 0
	case l.Rate > 0:
		return least, least
	}
	return least, max(least, l.For/2)
}

const (
	// rampShare of a run, and at most maxRamp, comes before what is measured even if it is in
	// full swing earlier.
	rampShare = 5
	maxRamp   = time.Second
	// patience is how long payments are waited for after a run. What has no QC then is lost.
	drainTime = 30 * time.Second
	// refusedPause keeps an account that cannot pay from trying all the time.
	refusedPause = 10 * time.Millisecond
)

// record is what became of one payment. Times are since the begin of the run.
type record struct {
	id        fastpay.ID
	dependent bool // on one that was certified just before
	notified  bool // the payee has a program, which is told
	begun     time.Duration
	certified time.Duration // 0: never
}

// run is one run of a load.
type run struct {
	load   Load
	payers []*payer
	begin  time.Time
	ramp   time.Duration // known once it is over
	made   atomic.Int64  // payments that were begun
	over   atomic.Bool   // no payment begins any more

	mu      sync.Mutex // guards what follows
	records []record
	refused int
	refusal error // the first one
}

// Run pays, and measures what comes of it.
func (n *Network) Run(ctx context.Context, load Load) (*Result, error) {
	if err := load.Validate(len(n.payers)); err != nil {
		return nil, fmt.Errorf("bench: %w", err)
	}
	if err := n.edge(ctx); err != nil {
		return nil, err
	}
	n.resetListeners()
	r := &run{load: load, payers: n.payers[:load.payers(len(n.payers))], begin: time.Now()}
	least, most := load.ramp()
	var failed error
	done := make(chan struct{}) // closed when all is paid; failed is set then
	defer func() { <-done }()
	paying, cancel := context.WithDeadline(ctx, r.begin.Add(most+load.For+drainTime))
	defer cancel()
	go func() {
		defer close(done)
		failed = r.start(paying)
	}()
	for r.ramp = least; ; r.ramp = min(r.ramp+maxRamp/10, most) {
		if err := n.await(ctx, r, r.ramp, done); err != nil {
			return nil, err
		}
		if r.ramp == most || r.warmedUp() {
			break
		}
	}
	before, err := n.usage()
	if err != nil {
		return nil, err
	}
	if err := n.await(ctx, r, r.ramp+load.For, done); err != nil {
		return nil, err
	}
	r.over.Store(true)
	end := time.Since(r.begin)
	after, err := n.usage()
	if err != nil {
		return nil, err
	}
	<-done
	if err := errors.Join(failed, ctx.Err()); err != nil {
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
	out.Late, out.Heap = late, heap()
	return out, nil
}

// await waits until a moment of the run, or until nothing is left to be paid, and tells how
// far that is.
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

// start makes all payments and returns when the last of them is certified, or is given up.
func (r *run) start(ctx context.Context) error {
	groups := len(r.payers) / (r.load.Depth + 1)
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
	for range r.load.InFlight {
		for group := range groups {
			paying.Go(func() {
				for !r.over.Load() && ctx.Err() == nil && !r.full() {
					if !r.pay(ctx, group, time.Now()) {
						time.Sleep(refusedPause)
					}
				}
			})
		}
	}
	return nil
}

// pay makes one payment, and those that stand on it. Each group of accounts has one payer
// for each of them, so that no chain grows from run to run.
func (r *run) pay(ctx context.Context, group int, intended time.Time) (ok bool) {
	parents := client.Parents{Auto: true}
	for i, p := range r.payers[group*(r.load.Depth+1):][:r.load.Depth+1] {
		if made := r.made.Add(1); r.load.Most > 0 && made > int64(r.load.Most) {
			return true
		}
		id, err := p.pay(ctx, parents)
		if err != nil {
			r.record(record{}, err)
			return false
		}
		rec := record{id: id, dependent: i > 0, notified: p.payee != nil && p.payee.notified, begun: intended.Sub(r.begin)}
		stage, err := p.wallet.Wait(ctx, id, fastpay.StageCertified)
		if err == nil && stage.Rank() >= fastpay.StageCertified.Rank() {
			rec.certified = time.Since(r.begin)
			p.certified.Add(1)
		}
		r.record(rec, nil)
		if rec.certified == 0 {
			return false
		}
		if i == r.load.Depth {
			break
		}
		if _, err := p.payee.wallet.Wait(ctx, id, fastpay.StageCertified); err != nil {
			return false
		}
		parents, intended = client.Parents{IDs: []fastpay.ID{id}}, time.Now()
	}
	return true
}

// turned reports whether as many payments are certified as were on their way at first.
func (r *run) warmedUp() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.records) >= r.load.InFlight*len(r.payers)
}

// full reports whether no further payment is to be made.
func (r *run) full() bool { return r.load.Most > 0 && r.made.Load() >= int64(r.load.Most) }

// note keeps what became of a payment, or why none was made.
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
