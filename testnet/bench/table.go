package bench

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// TableConfig configures the measurement of the table of targets.
type TableConfig struct {
	// Config is the base network. Each row's name states how it differs.
	Config
	For  time.Duration // duration of each load
	Runs int           // per row; the median counts
	// Payments is the number of settled payments for the rows about a network with history.
	Payments int
	// FastPay is the directory that holds FastPay's programs server and client, directly or in target/release. If it is
	// empty, the comparison with FastPay is omitted.
	FastPay string
	// Parts selects the parts to measure; empty means all. See [Parts].
	Parts []string
	// Sample, if it is not nil, receives each run's value of each row.
	Sample func(run int, row string, value float64, figures string)
}

// target is the bound that a row must meet.
type target struct {
	name  string
	least bool // the bound is a minimum, not a maximum
	bound float64
	unit  string
}

func (t *target) text() string {
	sign := "≤"
	if t.least {
		sign = "≥"
	}
	return strings.TrimSpace(fmt.Sprintf("%s %.4g %s", sign, t.bound, t.unit))
}

// The rows. Both sides of a ratio come from the same run. A history has TableConfig.Payments payments.
var (
	ofCeiling         = &target{"Payments/s ÷ ceiling, many wallets, between two blocks", true, 0.6, ""}
	ofCeilingSettled  = &target{"Payments/s ÷ ceiling, every payment settles", true, 0.5, ""}
	ofCeilingAlone    = &target{"Payments/s ÷ ceiling, each wallet sends one payment at a time", true, 0.5, ""}
	ofFastPay         = &target{"Payments/s ÷ those of FastPay's own benchmark", true, 2, ""}
	aloneOfSkeleton   = &target{"p50 ÷ skeleton, one in flight", false, 1.5, ""}
	steadyOfSkeleton  = &target{"p50 ÷ skeleton, 30 a second", false, 1.4, ""}
	halfOfSteady      = &target{"p50 at half of the maximum ÷ p50 at 30 a second", false, 3, ""}
	aloneOfTrip       = &target{"p50 ÷ round trip, peers 50 ms apart, a single payment", false, 1.1, ""}
	dependentOfTrip   = &target{"p50 ÷ round trip, a payment whose parent was just certified", false, 1.1, ""}
	farOfNear         = &target{"Payments/s of many wallets, peers 50 ms apart ÷ on loopback", true, 0.9, ""}
	notifiedAfter     = &target{"Payee notified after the QC, 15 payments/s, p99", false, 25, "ms"}
	notifiedRestarted = &target{"… right after the payee's peer was restarted, with history", false, 25, "ms"}
	notifiedBusy      = &target{"Payee notified after the QC at the maximum rate, p99", false, 100, "ms"}
	allocated         = &target{"Allocated per payment by all peers, between two blocks", false, 25, "KiB"}
	chainOfWallets    = &target{"Payments/s of one wallet, 32 in flight ÷ of 32 wallets", true, 0.7, ""}
	manyOfFew         = &target{"Payments/s ÷ ceiling at 20 validators ÷ the same with fewer validators", true, 0.8, ""}
	syncs             = &target{"Syncs per payment and validator at saturation", false, 1. / 64, ""}
	idle              = &target{"CPU of an idle peer with history, one block a second", false, 0.6, "% of a core"}
	idleOfEmpty       = &target{"CPU of an idle peer with history ÷ with an empty store", false, 1.2, ""}
	restarted         = &target{"All validators restarted with history, until the first QC", false, 10, "s"}
	disk              = &target{"Disk per finished payment and validator", false, 2, "KiB"}
	heapEach          = &target{"Heap per payment at the peer that uses the most", false, 1.5, "KiB"}
	lost              = &target{"Payments lost", false, 0, ""}
)

// rows lists all rows in display order.
var rows = []*target{
	ofCeiling, ofCeilingSettled, ofCeilingAlone, ofFastPay, aloneOfSkeleton, steadyOfSkeleton, halfOfSteady, aloneOfTrip, dependentOfTrip, farOfNear,
	notifiedAfter, notifiedRestarted, notifiedBusy, chainOfWallets, allocated, manyOfFew, syncs, idle, idleOfEmpty, restarted, disk, heapEach, lost,
}

// part measures a group of rows.
type part struct {
	name    string
	measure func(t *table, ctx context.Context) error
}

// parts lists the parts in the order of measurement, because some compare with earlier ones.
var parts = []part{
	{"throughput", (*table).throughput},
	{"settled", (*table).settled},
	{"latency", (*table).latency},
	{"distance", (*table).distance},
	{"told", (*table).notification},
	{"chain", (*table).chain},
	{"validators", (*table).validators},
	{"past", (*table).history},
}

// Parts returns the names of the table's parts, in order.
func Parts() (names []string) {
	for _, p := range parts {
		names = append(names, p.name)
	}
	return names
}

// table holds the measurements so far.
type table struct {
	TableConfig
	fastPay *fastPay
	samples map[*target][]sample
	run     int // from 1
	part    string

	// Results of this run's first part, with which other parts compare.
	most, share float64

	lost, paid int // in all runs
}

// sample is a row's value in one run, with the underlying figures.
type sample struct {
	value   float64
	figures string
}

// Table measures the rows one after another, Runs times each.
func Table(ctx context.Context, cfg TableConfig) (*Document, error) {
	t := &table{TableConfig: cfg, samples: make(map[*target][]sample)}
	for _, name := range cfg.Parts {
		if !slices.Contains(Parts(), name) {
			return nil, fmt.Errorf("the table has no part %q: it has %s", name, strings.Join(Parts(), ", "))
		}
	}
	if cfg.FastPay != "" {
		var err error
		if t.fastPay, err = findFastPay(cfg.FastPay); err != nil {
			return nil, err
		}
	}
	t.Report = func(p Progress) {
		cfg.report(fmt.Sprintf("run %d of %d, %s: %s", t.run, t.Runs, t.part, p.What), p.Done)
	}
	doc := newDocument(cfg.Version)
	for t.run = 1; t.run <= t.Runs; t.run++ {
		for _, p := range parts {
			// The first part always runs, because the others compare with it.
			if t.part = p.name; len(t.Parts) > 0 && !slices.Contains(t.Parts, p.name) && p.name != parts[0].name {
				continue
			}
			if err := p.measure(t, ctx); err != nil {
				return nil, fmt.Errorf("%s: %w", p.name, err)
			}
		}
	}
	t.run = t.Runs
	t.add(lost, float64(t.lost), "of %d in all runs", t.paid)
	doc.Rows = t.document()
	return doc, nil
}

// add records a row's value in this run.
func (t *table) add(row *target, value float64, format string, args ...any) {
	s := sample{value, fmt.Sprintf(format, args...)}
	t.samples[row] = append(t.samples[row], s)
	if t.Sample != nil {
		t.Sample(t.run, row.name, s.value, s.figures)
	}
}

// document returns the rows that were measured.
func (t *table) document() (out []RowDocument) {
	for _, row := range rows {
		samples := slices.SortedFunc(slices.Values(t.samples[row]), func(a, b sample) int { return cmp.Compare(a.value, b.value) })
		if len(samples) == 0 {
			continue
		}
		median := samples[(len(samples)-1)/2]
		if !row.least { // with an even number of samples, take the worse one
			median = samples[len(samples)/2]
		}
		d := RowDocument{Name: row.name, Value: median.value, Unit: row.unit, Target: row.text(), Figures: median.figures}
		d.Met = row.least && d.Value >= row.bound || !row.least && d.Value <= row.bound
		for _, s := range samples {
			d.Values = append(d.Values, s.value)
		}
		out = append(out, d)
	}
	return out
}

// runIn runs loads in a new network, and measures the floor before and after.
func (t *table) runIn(ctx context.Context, cfg Config, loads ...Load) (all []*measured, f *Floor, err error) {
	before, err := cfg.floor(ctx, t.For)
	if err != nil {
		return nil, nil, err
	}
	all, err = measure(ctx, cfg, loads...)
	if err != nil {
		return nil, nil, err
	}
	after, err := cfg.floor(ctx, t.For)
	if err != nil {
		return nil, nil, err
	}
	for _, m := range all {
		t.noteLost(m.Result)
	}
	return all, before.merge(after), nil
}

// noteLost adds a run's payments to the totals.
func (t *table) noteLost(r *Result) { t.lost, t.paid = t.lost+r.Lost, t.paid+r.Paid }

// busy returns the load of many wallets that pay continuously.
func (t *table) busy() Load { return Load{InFlight: busyInFlight, For: t.For} }

// busyInFlight is the number of concurrent payments per wallet under that load.
const busyInFlight = 4

func (t *table) throughput(ctx context.Context) error {
	cfg := t.Config
	cfg.Settle = false
	// Each load gets a new network, so that unsettled payments of one do not slow the next.
	all, floor, err := t.runIn(ctx, cfg, Load{InFlight: 1, For: t.For})
	if err != nil {
		return err
	}
	t.add(ofCeilingAlone, all[0].share(floor), "%s", all[0].figures(floor))
	if all, floor, err = t.runIn(ctx, cfg, t.busy()); err != nil {
		return err
	}
	most := all[0]
	t.most, t.share = most.perSecond(), most.share(floor)
	t.add(ofCeiling, t.share, "%s", most.figures(floor))
	each := float64(most.Usage.Syncs) / float64(max(most.Certified, 1)) / float64(cfg.Validators)
	t.add(syncs, each, "%d syncs, %d payments, %d validators", most.Usage.Syncs, most.Certified, cfg.Validators)
	t.add(allocated, float64(most.Usage.Allocated)/1024/float64(max(most.Certified, 1)), "%d payments", most.Certified)
	if len(most.After) > 0 {
		t.add(notifiedBusy, ms(most.After.At(0.99)), "%s; %d never notified", most.After.figures(), most.Unnotified)
	}
	if t.fastPay == nil {
		return nil
	}
	t.report("FastPay's own benchmark", 0)
	other, err := t.fastPay.run(ctx, cfg.Dir, fastPayPayments)
	if err != nil {
		return err
	}
	t.add(ofFastPay, t.most/other, "%.0f/s ÷ %.0f/s", t.most, other)
	return nil
}

// fastPayPayments is the number of payments in FastPay's benchmark.
const fastPayPayments = 20_000

// share returns the throughput as a fraction of the ceiling.
func (m *measured) share(f *Floor) float64 { return m.perSecond() / f.Signatures.Ceiling(m.work()) }

// figures formats the measurements behind share.
func (m *measured) figures(f *Floor) string {
	w := m.work()
	cpu := us(m.Usage.CPU) / float64(max(m.Certified, 1))
	return fmt.Sprintf("%.0f/s ÷ %.0f/s at %.3g votes per signature; %.0f µs of CPU each, %.0f of it signatures",
		m.perSecond(), f.Signatures.Ceiling(w), w.Batch, cpu, us(f.Signatures.Payment(w).CPU))
}

func (t *table) settled(ctx context.Context) error {
	cfg := t.Config
	cfg.Settle = true
	all, floor, err := t.runIn(ctx, cfg, t.busy())
	if err != nil {
		return err
	}
	m := all[0]
	t.add(ofCeilingSettled, m.share(floor), "%s; the last one was in a block %.1f s after the run", m.figures(floor), m.Late.Seconds())
	return nil
}

func (t *table) latency(ctx context.Context) error {
	cfg := t.Config
	cfg.Settle = false
	all, floor, err := t.runIn(ctx, cfg, Load{InFlight: 1, inTurn: true, For: t.For}, Load{Rate: SteadyRate, For: t.For}, Load{Rate: t.most / 2, For: t.For})
	if err != nil {
		return err
	}
	alone, steady, half := all[0].QC.At(0.5), all[1].QC.At(0.5), all[2].QC.At(0.5)
	t.add(aloneOfSkeleton, ratio(alone, floor.Alone.At(0.5)), "%.2f ÷ %.2f ms", ms(alone), ms(floor.Alone.At(0.5)))
	t.add(steadyOfSkeleton, ratio(steady, floor.Steady.At(0.5)), "%.2f ÷ %.2f ms", ms(steady), ms(floor.Steady.At(0.5)))
	t.add(halfOfSteady, ratio(half, steady), "%.2f ms at %.0f/s ÷ %.2f ms", ms(half), t.most/2, ms(steady))
	return nil
}

// farTrip is the round trip between distant peers.
const farTrip = 50 * time.Millisecond

func (t *table) distance(ctx context.Context) error {
	cfg := t.Config
	cfg.Settle, cfg.RoundTrip = false, farTrip
	all, floor, err := t.runIn(ctx, cfg, Load{InFlight: 1, inTurn: true, For: t.For}, t.busy())
	if err != nil {
		return err
	}
	cfg.Tell = false // in ordinary accounts, a payee may wait for the block that executes a cited payment
	chained, err := measure(ctx, cfg, Load{InFlight: 1, Payers: 2, Depth: 1, For: t.For})
	if err != nil {
		return err
	}
	t.noteLost(chained[0].Result)
	alone, dependent := all[0].QC.At(0.5), chained[0].Standing.At(0.5)
	t.add(aloneOfTrip, ratio(alone, farTrip), "%.1f ms; the skeleton takes %.1f ms", ms(alone), ms(floor.Alone.At(0.5)))
	t.add(dependentOfTrip, ratio(dependent, farTrip), "%.1f ms", ms(dependent))
	t.add(farOfNear, all[1].perSecond()/t.most, "%.0f/s ÷ %.0f/s", all[1].perSecond(), t.most)
	return nil
}

// notifyRate is the payment rate at which notifications are measured.
const notifyRate = 15

func (t *table) notification(ctx context.Context) error {
	cfg := t.Config
	cfg.Settle, cfg.Tell, cfg.Accounts = true, true, cfg.Clients
	all, _, err := t.runIn(ctx, cfg, Load{Rate: notifyRate, For: 2 * t.For})
	if err != nil {
		return err
	}
	t.add(notifiedAfter, ms(all[0].After.At(0.99)), "%s", all[0].After.figures())
	return nil
}

// figures formats the quantiles.
func (l Latencies) figures() string {
	return fmt.Sprintf("p50 %.1f, p90 %.1f, max %.1f ms of %d payments", ms(l.At(0.5)), ms(l.At(0.9)), ms(l.At(1)), len(l))
}

func (t *table) chain(ctx context.Context) error {
	cfg := t.Config
	cfg.Settle, cfg.Tell = false, false // a payee accepts only 256 of one payer's payments between two blocks
	const inFlight = 32
	wallets := min(inFlight, cfg.Accounts)
	all, _, err := t.runIn(ctx, cfg, Load{InFlight: inFlight, Payers: 1, For: t.For}, Load{InFlight: inFlight / wallets, Payers: wallets, For: t.For})
	if err != nil {
		return err
	}
	one, many := all[0].perSecond(), all[1].perSecond()
	t.add(chainOfWallets, one/many, "%.0f/s ÷ %.0f/s of %d wallets", one, many, wallets)
	return nil
}

// manyValidators is the size of the large committee.
const manyValidators = 20

func (t *table) validators(ctx context.Context) error {
	cfg := t.Config
	cfg.Settle, cfg.Validators = false, manyValidators
	all, floor, err := t.runIn(ctx, cfg, t.busy())
	if err != nil {
		return err
	}
	share := all[0].share(floor)
	t.add(manyOfFew, share/t.share, "%.3g ÷ %.3g; %s", share, t.share, all[0].figures(floor))
	return nil
}

func ratio(a, b time.Duration) float64 { return float64(a) / float64(max(b, 1)) }
