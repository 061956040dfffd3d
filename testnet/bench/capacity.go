package bench

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/pprof/profile"
	"golang.org/x/sync/errgroup"

	"github.com/allegro-p2p/allegro/p2p"
)

// serialStage is a lock or a goroutine that all payments of a validator pass through. It uses at most one core.
type serialStage struct {
	name      string
	functions []string // a stack belongs to the stage if one of its function names contains one of these
}

// serialStages can overlap, because the goroutines take the lock.
var serialStages = []serialStage{
	{"Board lock", []string{"replica.(*Replica).Read", "replica.(*Replica).Update", "replica.(*Replica).applyChain", "fastpay.(*Board)."}},
	{"decisions", []string{"validator.(*engine).decide", "validator.(*engine).followBoard", "validator.(*engine).pin", "validator.(*engine).answerSigned"}},
	{"journal", []string{"validator.(*Validator).runCommitter", "replica.(*Store).apply", "record.(*LogWriter).flushLoop"}},
	{"signer", []string{"validator.(*Validator).runSigner"}},
	{"gossip router", []string{"go-libp2p-pubsub.(*PubSub).processLoop"}},
	{"settler", []string{"settle.(*Settler).Run"}},
	{"chain follower", []string{"tempo.(*Follower).follow"}},
}

// allCores is work that a stage spreads over the cores. The stage's goroutine takes part in it, but its part shrinks with
// each further core.
var allCores = serialStage{functions: []string{"parallel.Pool.Each"}}

// limits reports whether a stack, which starts at its leaf, shows work that only the stage can do. A lock that is taken
// within parallel work still counts.
func (s *serialStage) limits(stack []*profile.Location) bool {
	i := slices.IndexFunc(stack, s.includes)
	return i >= 0 && !slices.ContainsFunc(stack[:i], allCores.includes)
}

func (s *serialStage) includes(l *profile.Location) bool {
	return slices.ContainsFunc(l.Line, func(line profile.Line) bool {
		return slices.ContainsFunc(s.functions, func(f string) bool { return strings.Contains(line.Function.Name, f) })
	})
}

// serialSamples counts the samples of CPU profiles.
type serialSamples struct {
	all, serial int64
	byStage     map[string]int64
}

func (s *serialSamples) add(p *profile.Profile) {
	if s.byStage == nil {
		s.byStage = make(map[string]int64)
	}
	for _, sample := range p.Sample {
		count, serial := sample.Value[0], int64(0)
		for _, stage := range serialStages {
			if stage.limits(sample.Location) {
				s.byStage[stage.name] += count
				serial = count
			}
		}
		s.all, s.serial = s.all+count, s.serial+serial
	}
}

// maxProfile limits the duration of a profile.
const maxProfile = 30 * time.Second

// profileValidators starts to sample the validators that run as processes, and returns a function that waits for the result.
// Timing the locks instead would also count the time in which other processes occupy the cores. Less than a second yields no
// samples.
func (n *Network) profileValidators(ctx context.Context, d time.Duration) (wait func() (serialSamples, error)) {
	var g errgroup.Group
	profiles := make([]*profile.Profile, len(n.remotes))
	for i, r := range n.remotes {
		if r.role != p2p.RoleValidator || d < time.Second {
			continue
		}
		g.Go(func() error {
			data, err := n.processes.CPUProfile(ctx, r.name, min(d, maxProfile))
			if err == nil {
				profiles[i], err = profile.ParseData(data)
			}
			return err
		})
	}
	return func() (samples serialSamples, err error) {
		if err := g.Wait(); err != nil {
			return samples, fmt.Errorf("profiling the validators: %w", err)
		}
		for _, p := range profiles {
			if p != nil {
				samples.add(p)
			}
		}
		return samples, nil
	}
}

// CapacityDocument describes how many cores one validator can use.
type CapacityDocument struct {
	// SerialShare is the fraction of its CPU time that is spent under a global lock or in a single goroutine.
	SerialShare float64 `json:"serial_share"`
	// Stages holds the CPU time per payment of each such lock and goroutine. They run in parallel with each other, so the
	// Busiest one limits the throughput.
	Stages  map[string]float64 `json:"serial_stages_us"`
	Busiest string             `json:"busiest_stage"`
	// Projection is an upper bound that is computed, not measured: it assumes that all other work spreads over the cores.
	Projection []ProjectedRate `json:"projection"`
}

// ProjectedRate is the projected throughput of a validator that has a number of cores to itself.
type ProjectedRate struct {
	Cores     int     `json:"cores"`
	PerSecond float64 `json:"payments_per_second"`
}

// document returns nil if there are too few samples. cpu is a validator's CPU time per payment, in microseconds.
func (s *serialSamples) document(cpu float64) *CapacityDocument {
	if s.serial == 0 || cpu == 0 {
		return nil
	}
	d := &CapacityDocument{SerialShare: float64(s.serial) / float64(s.all), Stages: make(map[string]float64)}
	for _, stage := range serialStages {
		if d.Stages[stage.name] = cpu * float64(s.byStage[stage.name]) / float64(s.all); d.Stages[stage.name] > d.Stages[d.Busiest] {
			d.Busiest = stage.name
		}
	}
	for _, cores := range []int{1, 2, 4, 8, 48} {
		d.Projection = append(d.Projection, ProjectedRate{cores, 1e6 / max(cpu/float64(cores), d.Stages[d.Busiest])})
	}
	return d
}

func (d *CapacityDocument) serialText() string {
	if d == nil {
		return "–"
	}
	return fmt.Sprintf("%.0f %%; at most %s µs, in the %s", 100*d.SerialShare, digits(d.Stages[d.Busiest]), d.Busiest)
}

func (d *CapacityDocument) projectionText() string {
	if d == nil {
		return "–"
	}
	var rates []string
	for _, p := range d.Projection {
		rates = append(rates, fmt.Sprintf("%d: %s", p.Cores, grouped(p.PerSecond)))
	}
	return strings.Join(rates, "; ")
}
