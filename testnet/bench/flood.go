package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/testnet/internal/flood"
)

// Flood holds the measurements of honest payments before, during and after abuse from one IP address.
type Flood struct {
	Kind    string     `json:"kind"`
	Quiet   FloodPhase `json:"quiet"`
	Flooded FloodPhase `json:"flooded"`
	After   FloodPhase `json:"after"` // begins two blocks after the flood has ended
}

// FloodPhase holds the measurements of one run of honest payments.
type FloodPhase struct {
	Paid int `json:"paid"`
	Lost int `json:"lost"` // refused, not certified, or not notified; all others have settled
	// Median and P99 are times to the QC.
	Median time.Duration `json:"median_nanos"`
	P99    time.Duration `json:"p99_nanos"`
	// LocalCores is the CPU use of the wallets and the flooder, and ValidatorCores that of all validators.
	LocalCores     float64 `json:"local_cores"`
	ValidatorCores float64 `json:"validator_cores"`
	// Memory is the highest resident memory of a validator, and Overloaded the highest number of validators with the
	// condition overload. They are sampled before and after the run.
	Memory     int64 `json:"memory_bytes"`
	Overloaded int   `json:"overloaded"`
}

// FloodKinds returns the kinds of abuse that [MeasureFlood] supports.
func FloodKinds() (names []string) {
	for _, k := range flood.Kinds {
		names = append(names, k.Name)
	}
	return names
}

// MeasureFlood starts a network of processes on loopback, and runs a load before, during and after a flood.
func MeasureFlood(ctx context.Context, cfg Config, kind string, load Load) (*Flood, error) {
	index := slices.Index(FloodKinds(), kind)
	if index < 0 || cfg.Program == "" {
		return nil, fmt.Errorf("bench: a flood requires validators that run as processes, and one of the kinds %s", strings.Join(FloodKinds(), ", "))
	}
	cfg.Settle = true
	out := &Flood{Kind: kind}
	return out, withNetwork(ctx, cfg, func(n *Network) error {
		abuse, err := n.floodConfig(ctx, flood.Kinds[index])
		if err != nil {
			return err
		}
		if err := n.measurePhase(ctx, load, &out.Quiet); err != nil {
			return err
		}
		var flooder errgroup.Group
		flooding, stop := context.WithCancel(ctx)
		flooder.Go(func() error { return flood.Run(flooding, abuse) })
		if err = n.measurePhase(ctx, load, &out.Flooded); err == nil {
			err = n.connectNewcomer(ctx, &abuse)
		}
		stop()
		if err := errors.Join(err, flooder.Wait(), wake.Sleep(ctx, 2*settleTime)); err != nil {
			return err
		}
		load.Cold = true
		return n.measurePhase(ctx, load, &out.After)
	})
}

// newcomerTimeout is the time within which a new peer must connect to all validators during a flood.
const newcomerTimeout = 3 * time.Second

// connectNewcomer checks that the validators still accept connections, which the connected wallets cannot show.
func (n *Network) connectNewcomer(ctx context.Context, abuse *flood.Config) error {
	newcomer, err := p2ptest.NewRawTCP("newcomer", n.net.File().Digest(), abuse.Rules.Committees()[0].ID(), new(net.Dialer))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, newcomerTimeout)
	defer cancel()
	for _, v := range abuse.Validators {
		if err := newcomer.Connect(ctx, v.String()); err != nil {
			return errors.Join(fmt.Errorf("bench: a new peer cannot connect during the flood: %w", err), newcomer.Close())
		}
	}
	return newcomer.Close()
}

// floodConfig aims a flood at the network's own validators. It comes from 127.0.0.2, which they treat as a stranger.
func (n *Network) floodConfig(ctx context.Context, kind flood.Kind) (cfg flood.Config, err error) {
	file, dialer := n.net.File(), &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}, Timeout: time.Second}
	cfg = flood.Config{Kind: kind, Pause: 10 * time.Millisecond}
	if cfg.Rules, err = file.Rules(); err != nil {
		return cfg, err
	}
	cfg.NewPeer = func(name string) (*p2ptest.Raw, error) {
		return p2ptest.NewRawTCP(name, file.Digest(), cfg.Rules.Committees()[0].ID(), dialer)
	}
	cfg.Dial = func(ctx context.Context, to p2p.PeerAddr) (io.Closer, error) {
		return dialer.DialContext(ctx, "tcp", "127.0.0.1:"+strings.TrimPrefix(to.Addr, "/ip4/127.0.0.1/tcp/"))
	}
	for _, p := range n.payers {
		cfg.Accounts = append(cfg.Accounts, p.address)
	}
	for _, m := range peer.Members(file) {
		address, err := p2p.ParsePeer(m.Addrs[0])
		if err != nil {
			return cfg, err
		}
		cfg.Validators = append(cfg.Validators, address)
	}
	probe, err := cfg.Dial(ctx, cfg.Validators[0])
	if err != nil {
		return cfg, fmt.Errorf("bench: a flood requires the loopback address 127.0.0.2: %w", err)
	}
	return cfg, probe.Close()
}

func (n *Network) measurePhase(ctx context.Context, load Load, out *FloodPhase) error {
	if err := n.sampleValidators(out); err != nil {
		return err
	}
	r, err := n.Run(ctx, load)
	if err != nil {
		return err
	}
	out.Paid, out.Lost, out.Median, out.P99 = r.Paid+r.Refused, r.Lost+r.Refused+r.Unnotified, r.QC.At(0.5), r.QC.At(0.99)
	out.LocalCores, out.ValidatorCores = r.Usage.LocalCPU.Seconds()/r.For.Seconds(), r.Usage.ValidatorCPU.Seconds()/r.For.Seconds()
	return n.sampleValidators(out)
}

// sampleValidators raises Memory and Overloaded to their current values.
func (n *Network) sampleValidators(out *FloodPhase) error {
	overloaded := 0
	for _, r := range n.remotes {
		if r.role != p2p.RoleValidator {
			continue
		}
		families, err := r.Gather()
		if err != nil {
			return fmt.Errorf("metrics at %s: %w", r.url, err)
		}
		for _, f := range families {
			for _, m := range f.GetMetric() {
				switch value := m.GetGauge().GetValue(); {
				case f.GetName() == memorySeries:
					out.Memory = max(out.Memory, int64(value))
				case f.GetName() == "allegro_health_condition" && m.GetLabel()[0].GetValue() == "overload":
					overloaded += int(value)
				}
			}
		}
	}
	out.Overloaded = max(out.Overloaded, overloaded)
	return nil
}
