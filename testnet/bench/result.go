package bench

import (
	"context"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// Result is what came of a run.
type Result struct {
	Load Load
	// For is how long it was measured.
	For time.Duration
	// Certified is how many payments got their QC meanwhile.
	Certified int
	// Begun is how many began meanwhile, which the latencies are of.
	Begun int
	// Paid is how many payments were made in all, and Lost how many of them never got a QC.
	Paid, Lost int
	// Refused is how many were not made, and Refusal why the first one was not.
	Refused int
	Refusal error
	// QC is the time until a payer held the QC, and Standing the same of payments that stand
	// on one that was certified just before.
	QC, Standing Latencies
	// Told is the time until a payee's program was told, and After how long that was after
	// the payer's QC, which may come later.
	Told, After Latencies
	// Curve is how many payments were certified in each tenth of a second, from the begin of
	// the load on.
	Curve     []int
	Usage     Usage  // while the run was measured
	Heap      uint64 // bytes in use after it
	certified []fastpay.ID
	// Late is how long after the run a block had the last payment, where payments settle.
	Late time.Duration
}

// curveStep is what one number of a curve is of.
const curveStep = 100 * time.Millisecond

// curve is Curve as payments a second.
func (r *Result) curve() []float64 {
	out := make([]float64, len(r.Curve))
	for i, payments := range r.Curve {
		out[i] = float64(payments) / curveStep.Seconds()
	}
	return out
}

// PerSecond is how many payments were certified a second.
func (r *Result) PerSecond() float64 { return float64(r.Certified) / r.For.Seconds() }

// result puts the records of a run together, which was measured until a moment of it.
func (r *run) result(end time.Duration, used Usage, notifiedAt map[fastpay.ID]time.Duration) *Result {
	out := &Result{Load: r.load, For: end - r.ramp, Usage: used, Paid: len(r.records), Refused: r.refused, Refusal: r.refusal}
	out.Curve = make([]int, (end+curveStep-1)/curveStep)
	var qc, dependent, notified, after []time.Duration
	for _, rec := range r.records {
		if rec.certified == 0 {
			out.Lost++
			continue
		}
		out.certified = append(out.certified, rec.id)
		if rec.certified < end {
			out.Curve[rec.certified/curveStep]++
			if rec.certified >= r.ramp {
				out.Certified++
			}
		}
		if rec.begun < r.ramp {
			continue
		}
		out.Begun++
		if rec.dependent {
			dependent = append(dependent, rec.certified-rec.begun)
		} else {
			qc = append(qc, rec.certified-rec.begun)
		}
		if at, ok := notifiedAt[rec.id]; ok {
			notified = append(notified, at-rec.begun)
			after = append(after, max(at-rec.certified, 0))
		}
	}
	out.QC, out.Standing, out.Told, out.After = newLatencies(qc), newLatencies(dependent), newLatencies(notified), newLatencies(after)
	return out
}

// forgetHeard drops what programs were told of earlier runs.
func (n *Network) resetListeners() {
	for _, e := range n.listeners {
		e.take()
	}
}

// awaitHeard returns when the payees' programs were told of the payments of a run: all that are
// certified for accounts that have one, or those that they hear of within patience.
func (n *Network) awaitNotifications(ctx context.Context, r *run) map[fastpay.ID]time.Duration {
	if len(n.listeners) == 0 {
		return nil
	}
	missing := make(map[fastpay.ID]bool)
	for _, rec := range r.records {
		if rec.notified && rec.certified > 0 {
			missing[rec.id] = true
		}
	}
	notifiedAt := make(map[fastpay.ID]time.Duration, len(missing))
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	for begin := time.Now(); ; {
		for _, e := range n.listeners {
			for _, h := range e.take() {
				if missing[h.id] {
					delete(missing, h.id)
					notifiedAt[h.id] = h.at.Sub(r.begin)
				}
			}
		}
		if len(missing) == 0 || time.Since(begin) > drainTime {
			return notifiedAt
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return notifiedAt
		}
	}
}
