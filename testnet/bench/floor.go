package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// Floor is the minimum cost of payments on a machine, measured without a real network of peers.
type Floor struct {
	Validators int
	Vault      bool
	RoundTrip  time.Duration
	Signatures Signatures
	// Alone and Steady are the latencies of the skeleton, a minimal implementation of certification: with one payment
	// in flight, and at SteadyRate payments per second.
	Alone, Steady Latencies
}

// SteadyRate is the number of payments a second at which latencies are compared.
const SteadyRate = 30

// FloorConfig describes the network whose floor is measured.
type FloorConfig struct {
	Validators int
	Vault      bool          // use the signature scheme of a vault
	RoundTrip  time.Duration // between the payer and the validators
	Dir        string        // see [Config]
	// For is the duration of each measurement.
	For time.Duration
}

// MeasureFloor measures the floor with all cores of the machine.
func MeasureFloor(ctx context.Context, cfg FloorConfig) (_ *Floor, err error) {
	p, err := newSigners(cfg.Validators, cfg.Vault)
	if err != nil {
		return nil, fmt.Errorf("floor: %w", err)
	}
	signatures, err := measureSignatures(ctx, p, cfg.For)
	if err != nil {
		return nil, fmt.Errorf("floor: %w", err)
	}
	f := &Floor{Validators: cfg.Validators, Vault: p.rules.LaneKind() == fastpay.VaultLane, RoundTrip: cfg.RoundTrip, Signatures: *signatures}
	dir, err := os.MkdirTemp(cfg.Dir, "floor-")
	if err != nil {
		return nil, fmt.Errorf("floor: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	s, err := newSkeleton(ctx, p, dir, cfg.RoundTrip)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	for range warmUp {
		if err := s.pay(ctx); err != nil {
			return nil, err
		}
	}
	var took []time.Duration
	for end := time.Now().Add(cfg.For); time.Now().Before(end); {
		start := time.Now()
		if err := s.pay(ctx); err != nil {
			return nil, err
		}
		took = append(took, time.Since(start))
	}
	f.Alone = newLatencies(took)
	f.Steady, err = s.steady(ctx, cfg.For)
	return f, err
}

// merge combines the floors that were measured before and after a run.
func (f *Floor) merge(later *Floor) *Floor {
	a, b := &f.Signatures, &later.Signatures
	return &Floor{
		Validators: f.Validators, Vault: f.Vault, RoundTrip: f.RoundTrip,
		Signatures: Signatures{a.Sign.mean(b.Sign), a.Recover.mean(b.Recover), a.Vote.mean(b.Vote), a.Check.mean(b.Check)},
		Alone:      newLatencies(slices.Concat(f.Alone, later.Alone)),
		Steady:     newLatencies(slices.Concat(f.Steady, later.Steady)),
	}
}

// warmUp is the number of initial payments that are not counted, while buffers and windows grow.
const warmUp = 32

// steady makes payments at the steady rate.
func (s *skeleton) steady(ctx context.Context, d time.Duration) (Latencies, error) {
	var mu sync.Mutex // guards took and errs
	var took []time.Duration
	var errs []error
	var paying sync.WaitGroup
	err := pace(ctx, SteadyRate, d, func(_ int, intended time.Time) (more bool) {
		paying.Go(func() {
			err := s.pay(ctx)
			mu.Lock()
			defer mu.Unlock()
			took = append(took, time.Since(intended))
			if err != nil {
				errs = append(errs, err)
			}
		})
		return true
	})
	paying.Wait()
	return newLatencies(took), errors.Join(append(errs, err)...)
}
