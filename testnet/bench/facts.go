package bench

import "fmt"

// Fact is a named figure for display.
type Fact struct{ Name, Value string }

// Name returns the run's title for display.
func (r *RunDocument) Name() string {
	switch r.Kind {
	case kindSettled:
		return "Every payment settles"
	case kindRunning:
		return "In a running network"
	}
	return "Between two blocks"
}

// Facts returns a run's measurements. All runs of one document have the same facts.
func (r *RunDocument) Facts() []Fact {
	if r.Kind == kindRunning {
		return []Fact{
			{"Payments a second", grouped(r.PerSecond)},
			{"Until the QC: p50 / p90 / p99 / p99.9", r.QC.text()},
			{"Lost, of all payments", fmt.Sprintf("%d of %s", r.Lost, grouped(float64(r.Paid)))},
			{"Refused", r.refused()},
			{"Certificates checked", grouped(float64(r.Certificates))},
		}
	}
	return []Fact{
		{"Payments a second", fmt.Sprintf("%s, %.2f of the ceiling", grouped(r.PerSecond), r.OfCeiling)},
		{"Until the QC: p50 / p90 / p99 / p99.9", r.QC.text()},
		{"… of a dependent payment", r.Standing.text()},
		{"Until the payee is notified", r.Told.text()},
		{"… after the QC", r.After.text()},
		{"… never notified", grouped(float64(r.Unnotified))},
		{"Lost, of all payments", fmt.Sprintf("%d of %s", r.Lost, grouped(float64(r.Paid)))},
		{"Refused", r.refused()},
		{"CPU per payment", fmt.Sprintf("%s µs, of which signatures need %.0f %%", grouped(r.CPU), 100*r.SignatureShare)},
		{"… by role, with --processes", r.roles()},
		{"… serial at a validator", r.Capacity.serialText()},
		{"… projected payments/s by cores", r.Capacity.projectionText()},
		{"Allocated per payment", fmt.Sprintf("%.1f KiB", r.Allocated/1024)},
		{"Sent per payment", fmt.Sprintf("%.1f KiB in %.1f messages", r.Sent/1024, r.Messages)},
		{"Syncs per payment and validator", fmt.Sprintf("%.3g", r.Syncs)},
		{"Votes per signature", digits(r.Batch)},
		{"Measured for", fmt.Sprintf("%.1f s", r.Seconds)},
		{"Heap during the run, by tenths", r.heaps()},
		{"Heap afterwards", fmt.Sprintf("%.1f MiB", float64(r.Heap)/(1<<20))},
		{"Certificates checked", grouped(float64(r.Certificates))},
	}
}

func (r *RunDocument) heaps() (text string) {
	if len(r.Heaps) == 0 {
		return "–"
	}
	for _, bytes := range r.Heaps {
		text += fmt.Sprintf("%d ", bytes>>20)
	}
	return text + "MiB"
}

// roles formats the CPU time per payment of each role.
func (r *RunDocument) roles() string {
	if r.WalletCPU == 0 {
		return "–"
	}
	return fmt.Sprintf("validator %s µs, both wallets %s µs", grouped(r.ValidatorCPU), grouped(r.WalletCPU))
}

// refused formats the number of refused payments, and the reason for the first.
func (r *RunDocument) refused() string {
	if r.Refusal == "" {
		return fmt.Sprint(r.Refused)
	}
	return fmt.Sprintf("%d: %s", r.Refused, r.Refusal)
}

// Facts returns the floor's measurements.
func (f *FloorDocument) Facts() []Fact {
	s := &f.Signatures
	facts := []Fact{
		{"CPU of a signature", fmt.Sprintf("account %.1f µs, recovered %.1f µs; vote %.1f µs, checked %.1f µs", s.Sign, s.Recover, s.Vote, s.Check)},
	}
	for _, c := range f.Ceilings {
		facts = append(facts, Fact{
			fmt.Sprintf("Ceiling, %s votes per signature", digits(c.Batch)),
			fmt.Sprintf("%s payments/s certified, %s settled; %.0f and %.0f µs of CPU each", grouped(c.Certified), grouped(c.Settled), c.CertifiedCPU, c.SettledCPU),
		})
	}
	return append(facts, Fact{"Skeleton, one payment in flight", f.Alone.text()}, Fact{fmt.Sprintf("Skeleton, %d payments a second", SteadyRate), f.Steady.text()})
}

// Text formats the value with its unit.
func (r *RowDocument) Text() string {
	if r.Unit == "" {
		return digits(r.Value)
	}
	return digits(r.Value) + " " + r.Unit
}

// text formats p50, p90, p99 and p99.9.
func (l *LatencyDocument) text() string {
	if l.Payments == 0 {
		return "–"
	}
	return fmt.Sprintf("%s / %s / %s / %s ms", digits(l.P50), digits(l.P90), digits(l.P99), digits(l.P999))
}

// digits formats a number with three significant digits, or as a whole number from 100 on.
func digits(v float64) string {
	if v >= 100 {
		return grouped(v)
	}
	return fmt.Sprintf("%.3g", v)
}

// grouped formats a whole number with thousands separators.
func grouped(v float64) string {
	text := fmt.Sprintf("%.0f", v)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
