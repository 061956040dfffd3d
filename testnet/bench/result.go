package bench

import (
	"context"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
)

// Result holds the measurements of a run.
type Result struct {
	Load Load
	// For is the measured period.
	For time.Duration
	// Certified is the number of payments that got their QC in that period.
	Certified int
	// Completed is the number of payments that were completed in that period. A payment is complete once its payer has the
	// QC and, with [Config.Tell], its payee's application has been notified.
	Completed int
	// Unnotified is the number of certified payments of which the payee's application was never notified.
	Unnotified int
	// Begun is the number of payments that started in that period. The latencies are theirs.
	Begun int
	// Paid is the total number of payments, and Lost the number that never got a QC.
	Paid, Lost int
	// Refused is the number of payments that the wallet refused, and Refusal is the first reason.
	Refused int
	Refusal error
	// QC is the time until the payer held the QC. Standing is the same for payments whose parent was just certified.
	QC, Standing Latencies
	// Told is the time until the payee's application was notified. After is the time from the payer's QC to that
	// notification, or 0 if the notification came first.
	Told, After Latencies
	// Curve is the number of payments certified in each tenth of a second since the load started.
	Curve     []int
	Usage     Usage    // in the measured period
	Heap      uint64   // bytes in use after it
	Heaps     []uint64 // bytes that this process's peers and chain use after each tenth of the measured period
	serial    serialSamples
	certified []fastpay.ID
	// Late is the time from the end of the run until the last payment was in a block, if payments settle.
	Late time.Duration
	// drained is the number of payments that were certified after the end of the run.
	drained int
}

// curveStep is the interval of one point of a curve.
const curveStep = 100 * time.Millisecond

// curve returns Curve in payments per second.
func (r *Result) curve() []float64 {
	out := make([]float64, len(r.Curve))
	for i, payments := range r.Curve {
		out[i] = float64(payments) / curveStep.Seconds()
	}
	return out
}

// PerSecond returns the certified payments per second.
func (r *Result) PerSecond() float64 { return float64(r.Certified) / r.For.Seconds() }

// result summarizes the records of a run whose measurement stopped at end.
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
		} else {
			out.drained++
		}
		at, arrived := notifiedAt[rec.id]
		if completed := max(rec.certified, at); rec.notified && !arrived {
			out.Unnotified++
		} else if completed >= r.ramp && completed < end {
			out.Completed++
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
		if arrived {
			notified = append(notified, at-rec.begun)
			after = append(after, max(at-rec.certified, 0))
		}
	}
	out.QC, out.Standing, out.Told, out.After = newLatencies(qc), newLatencies(dependent), newLatencies(notified), newLatencies(after)
	return out
}

// resetListeners drops the notifications of earlier runs.
func (n *Network) resetListeners() {
	for _, e := range n.listeners {
		e.take()
	}
}

// awaitNotifications waits up to drainTime for the notifications of a run's payments, and returns their times.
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
	for begin := time.Now(); ; {
		for _, e := range n.listeners {
			for _, h := range e.take() {
				if missing[h.id] {
					delete(missing, h.id)
					notifiedAt[h.id] = h.at.Sub(r.begin)
				}
			}
		}
		if len(missing) == 0 || time.Since(begin) > drainTime || wake.Sleep(ctx, 100*time.Millisecond) != nil {
			return notifiedAt
		}
	}
}
