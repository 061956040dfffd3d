package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"
)

const (
	// Each part of the floor is measured for 1/floorShare of a run, within leastFloor and mostFloor.
	floorShare            = 4
	leastFloor, mostFloor = 50 * time.Millisecond, 5 * time.Second
	// maxQuietRun limits the run between two blocks, because payments that never settle would fill the memory and expire.
	maxQuietRun = 20 * time.Second
	// maxUnsettled is the size of the largest closure that a payee accepts between two blocks.
	maxUnsettled = 256
	// settleGrace is the time after a run that does not count against settlement, because the last payments must wait
	// for the next block.
	settleGrace = 2 * settleTime
)

// Measure measures a network twice: certification alone between two blocks, and with every payment settling in
// one-second blocks. It measures the floor before, between and after the runs.
func Measure(ctx context.Context, cfg Config, load Load) (*Document, error) {
	doc := newDocument(cfg.Version)
	doc.Network = cfg.document(load)
	whole, err := cfg.floor(ctx, load.For)
	if err != nil {
		return nil, err
	}
	before := whole
	for _, cfg.Settle = range []bool{false, true} {
		load := load
		if !cfg.Settle {
			load.For = min(load.For, maxQuietRun)
		}
		all, err := measure(ctx, cfg, load)
		if err != nil {
			return nil, err
		}
		after, err := cfg.floor(ctx, load.For)
		if err != nil {
			return nil, err
		}
		doc.Runs = append(doc.Runs, all[0].document(before.merge(after)))
		whole, before = whole.merge(after), after
	}
	doc.Floor = whole.document(doc.Runs[0].Batch)
	return doc, nil
}

// floor measures the floor for a run of the given duration.
func (c *Config) floor(ctx context.Context, run time.Duration) (*Floor, error) {
	c.report("the floor", 0)
	collect()
	return MeasureFloor(ctx, FloorConfig{
		Validators: c.Validators, Vault: c.Vault, RoundTrip: c.RoundTrip, Dir: c.Dir, For: min(max(run/floorShare, leastFloor), mostFloor),
	})
}

// DocumentFloor measures only the floor.
func DocumentFloor(ctx context.Context, cfg FloorConfig, version string, batches ...float64) (*Document, error) {
	f, err := MeasureFloor(ctx, cfg)
	if err != nil {
		return nil, err
	}
	doc := newDocument(version)
	doc.Floor = f.document(batches...)
	return doc, nil
}

// measured is one run in a dedicated network.
type measured struct {
	*Result
	cfg          Config
	certificates int
}

// measure starts a network, runs and checks each load in turn, and stops the network.
func measure(ctx context.Context, cfg Config, loads ...Load) (all []*measured, err error) {
	for _, load := range loads {
		_, ramp := load.ramp()
		cfg.longest = max(cfg.longest, ramp+load.For)
	}
	err = withNetwork(ctx, cfg, func(n *Network) error {
		for _, load := range loads {
			if !cfg.Settle && n.payers[0].notified {
				load.mostPerGroup = maxUnsettled
			}
			result, err := n.Run(ctx, load)
			if err != nil {
				return err
			}
			cfg.report("checking the certificates", 0)
			m := &measured{Result: result, cfg: cfg}
			if m.certificates, err = n.Check(ctx); err != nil {
				return err
			}
			all = append(all, m)
		}
		return nil
	})
	return all, err
}

// withNetwork calls do with a temporary network.
func withNetwork(ctx context.Context, cfg Config, do func(*Network) error) (err error) {
	dir, err := os.MkdirTemp(cfg.Dir, "allegro-bench-")
	if err != nil {
		return fmt.Errorf("bench: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	cfg.Dir = dir
	collect()
	n, err := Start(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.Close()) }()
	return do(n)
}

// perSecond returns the completed payments per second. If settlement took longer than the run, it returns no more than the
// rate over that longer time, in which the payments that were still in flight were settled too.
func (m *measured) perSecond() float64 {
	untilSettled := m.For + max(m.Late-settleGrace, 0)
	return min(float64(m.Completed)/m.For.Seconds(), float64(m.Completed+m.drained)/untilSettled.Seconds())
}

// work describes the signatures that each payment required.
func (m *measured) work() Work {
	return Work{
		Validators: m.cfg.running(), Quorum: quorumOf(m.cfg.Validators), Batch: m.Usage.batch(), Apart: m.cfg.Clients > 1,
		Settled: m.cfg.Settle, Vault: m.cfg.Vault,
	}
}

func (m *measured) document(f *Floor) RunDocument {
	w, u := m.work(), &m.Usage
	each := func(total float64) float64 { return total / float64(max(m.Certified, 1)) }
	d := RunDocument{
		Kind: kindQuiet, PerSecond: m.perSecond(), Ceiling: f.Signatures.Ceiling(w), Paid: m.Paid, Lost: m.Lost, Refused: m.Refused,
		QC: m.QC.document(), Standing: m.Standing.document(), Told: m.Told.document(), After: m.After.document(),
		CPU: each(us(u.CPU)), Allocated: each(float64(u.Allocated)), Sent: each(float64(u.Sent)), Messages: each(float64(u.Messages)),
		Syncs: each(float64(u.Syncs)) / float64(m.cfg.running()), Batch: w.Batch, Heap: m.Heap, SettleSeconds: m.Late.Seconds(), Certificates: m.certificates,
		Seconds: m.For.Seconds(), Curve: m.curve(), Unnotified: m.Unnotified, Heaps: m.Heaps,
	}
	if m.cfg.Program != "" {
		d.ValidatorCPU, d.WalletCPU = each(us(u.ValidatorCPU))/float64(m.cfg.Validators), each(us(u.LocalCPU))
		d.Capacity = m.serial.document(d.ValidatorCPU)
	}
	if m.cfg.Settle {
		d.Kind = kindSettled
	}
	d.OfCeiling = d.PerSecond / d.Ceiling
	if d.CPU > 0 {
		d.SignatureShare = us(f.Signatures.Payment(w).CPU) / d.CPU
	}
	if m.Refusal != nil {
		d.Refusal = m.Refusal.Error()
	}
	return d
}
