package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/link"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/sync/errgroup"
)

// Crowd holds the measurements of many wallets that are all connected to every validator.
type Crowd struct {
	Wallets    int           `json:"wallets"`
	Validators int           `json:"validators"`
	Joined     time.Duration `json:"joined_nanos"` // until each wallet had its account's state from each validator
	// Memory is a validator's resident memory per wallet, in bytes.
	Memory int64 `json:"memory_bytes"`
	// Reconnects is the number of reconnections per minute of all wallets together.
	Reconnects float64 `json:"reconnects_per_minute"`
	// Idle and Busy are the traffic of a wallet that neither pays nor is paid, in bytes per second. Idle is measured
	// without payments, and Busy while other wallets make Others payments per second.
	Idle   float64 `json:"idle_bytes_per_second"`
	Busy   float64 `json:"busy_bytes_per_second"`
	Others float64 `json:"payments_per_second"`
	// Paid is the number of wallets that were paid once, and Told the number of those that received a quorum's votes.
	// Median and P99 are the times from the payment order to those votes.
	Paid   int           `json:"paid"`
	Told   int           `json:"told"`
	Median time.Duration `json:"told_median_nanos"`
	P99    time.Duration `json:"told_p99_nanos"`
}

const (
	// joinAtOnce is the number of wallets that connect concurrently, as after a restart of the validators.
	joinAtOnce = 64
	// joinTimeout bounds the time until a wallet has received its account's state.
	joinTimeout = 5 * time.Minute
	// crowdPaid is the number of wallets that are paid, and crowdPatience bounds the wait for each.
	crowdPaid     = 200
	crowdPatience = 30 * time.Second
	// crowdBlocks is the block time. At each block every wallet verifies a head from every validator, and all of them
	// share this machine.
	crowdBlocks = 5 * time.Second
	// memorySeries is the metric for a process's resident memory.
	memorySeries = "process_resident_memory_bytes"
)

// MeasureCrowd connects wallets, each with its own account, to a network of processes. It measures twice for the load's
// duration: first without payments, then under the load.
func MeasureCrowd(ctx context.Context, cfg Config, wallets int, load Load) (out *Crowd, err error) {
	if wallets < 1 || cfg.Program == "" {
		return nil, errors.New("bench: a crowd requires at least one wallet, and validators that run as processes")
	}
	cfg.Settle, cfg.blocks = true, crowdBlocks
	err = withNetwork(ctx, cfg, func(n *Network) (err error) {
		out, err = n.measureCrowd(ctx, wallets, load)
		return err
	})
	return out, err
}

func (n *Network) measureCrowd(ctx context.Context, wallets int, load Load) (_ *Crowd, err error) {
	before, err := n.memory()
	if err != nil {
		return nil, err
	}
	c := &crowd{network: n}
	defer func() { err = errors.Join(err, c.close()) }()
	began := time.Now()
	if err := c.join(ctx, wallets); err != nil {
		return nil, err
	}
	out := &Crowd{Wallets: wallets, Validators: n.cfg.Validators, Joined: time.Since(began)}
	joins := c.joins.Load()
	quiet := time.Now()
	if out.Idle, err = c.traffic(func() error { return wake.Sleep(ctx, load.For) }); err != nil {
		return nil, err
	}
	if out.Busy, err = c.traffic(func() error {
		result, err := n.Run(ctx, load)
		if err == nil {
			out.Others = result.PerSecond()
		}
		return err
	}); err != nil {
		return nil, err
	}
	out.Reconnects = float64(c.joins.Load()-joins) / time.Since(quiet).Minutes()
	after, err := n.memory()
	if err != nil {
		return nil, err
	}
	out.Memory = (after - before) / int64(wallets*len(n.remotes))
	return out, c.pay(ctx, out)
}

// memory returns the resident memory of all processes together.
func (n *Network) memory() (int64, error) {
	sum := 0.0
	for _, r := range n.remotes {
		families, err := r.Gather()
		if err != nil {
			return 0, fmt.Errorf("metrics at %s: %w", r.url, err)
		}
		for _, f := range families {
			if f.GetName() == memorySeries {
				sum += f.GetMetric()[0].GetGauge().GetValue()
			}
		}
	}
	return int64(sum), nil
}

// crowd is a set of wallets without a store.
type crowd struct {
	network *Network
	wire    link.Wire
	joins   atomic.Int64 // connections that completed the handshake

	mu      sync.Mutex
	members []*wallet
	stops   []func() error
}

// join starts the wallets, and waits until each has its account's state from each validator.
func (c *crowd) join(ctx context.Context, wallets int) error {
	file, err := c.network.processes.File()
	if err != nil {
		return err
	}
	rules, err := file.Rules()
	if err != nil {
		return err
	}
	committee := rules.CommitteeAt(uint64(time.Now().Unix()))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(joinAtOnce)
	for i := range wallets {
		if ctx.Err() != nil {
			break // a wallet has failed, or the caller has cancelled
		}
		g.Go(func() error {
			identity, err := p2p.NewIdentity()
			if err != nil {
				return err
			}
			id := identity.PeerID()
			m := &wallet{account: common.BytesToAddress([]byte(id)), quorum: committee.Quorum(), certified: make(chan struct{})} // its last 20 bytes
			cfg := p2p.DefaultConfig(p2p.RoleClient)
			cfg.Identity = identity
			cfg.Version, cfg.Rules, cfg.Committee, cfg.Members = c.network.cfg.Version, rules, committee.ID(), peer.Members(file)
			cfg.NetworkDigest, cfg.NetworkParts, cfg.Sink, cfg.Responder = file.Digest(), file.Parts(), m, m
			c.wire.Configure(&cfg)
			node, err := p2p.New(cfg)
			if err != nil {
				return err
			}
			node.OnPeer(func(e p2p.PeerEvent) {
				if e.Joined {
					c.joins.Add(1)
				}
			})
			node.Follow(m.account)
			running, stop := context.WithCancel(context.WithoutCancel(ctx))
			done := make(chan error, 1)
			go func() { done <- node.Run(running) }()
			c.mu.Lock()
			c.members = append(c.members, m)
			c.stops = append(c.stops, func() error { stop(); return <-done })
			c.mu.Unlock()
			ctx, cancel := context.WithTimeout(ctx, joinTimeout)
			defer cancel()
			all := func(r p2p.Readiness) bool { return r.Ready && len(r.Missing) == 0 }
			if _, err := node.Await(ctx, committee.ID(), all); err != nil {
				return fmt.Errorf("wallet %d: %w", i+1, err)
			}
			c.network.cfg.report("connecting wallets", float64(i+1)/float64(wallets))
			return nil
		})
	}
	return g.Wait()
}

func (c *crowd) close() error {
	var g errgroup.Group
	for _, stop := range c.stops {
		g.Go(stop)
	}
	return g.Wait()
}

// traffic returns a wallet's mean traffic while f runs, in bytes per second.
func (c *crowd) traffic(f func() error) (float64, error) {
	began := time.Now()
	before, _ := c.wire.Sent()
	err := f()
	after, _ := c.wire.Sent()
	return float64(after-before) / time.Since(began).Seconds() / float64(len(c.members)), err
}

// pay pays some of the wallets, one after another, and measures when they receive the votes.
func (c *crowd) pay(ctx context.Context, out *Crowd) error {
	payer := c.network.payers[0]
	var took []time.Duration
	for i := range min(crowdPaid, len(c.members)) {
		m := c.members[i*len(c.members)/min(crowdPaid, len(c.members))]
		order := payer.order
		order.To, order.Parents = m.account, client.Parents{Auto: true}
		began := time.Now()
		if _, err := payer.wallet.Pay(ctx, order); err != nil {
			return fmt.Errorf("paying a wallet of the crowd: %w", err)
		}
		out.Paid++
		select {
		case <-m.certified:
			took = append(took, time.Since(began))
		case <-time.After(crowdPatience):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	slices.Sort(took)
	if out.Told = len(took); out.Told > 0 {
		out.Median, out.P99 = took[len(took)/2], took[len(took)*99/100]
	}
	return nil
}

// wallet is one wallet of the crowd. It waits for the votes for its only payment.
type wallet struct {
	account   common.Address
	quorum    uint64
	certified chan struct{} // closed once a quorum has voted

	mu      sync.Mutex
	signers []int
}

var _ p2p.NewsSink = (*wallet)(nil)

// News implements [p2p.NewsSink].
func (m *wallet) News(_ p2p.PeerInfo, news p2p.News) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, votes := range news.Votes {
		if slices.Contains(m.signers, votes.Signer()) {
			continue
		}
		if m.signers = append(m.signers, votes.Signer()); uint64(len(m.signers)) == m.quorum { // each has a weight of 1
			close(m.certified)
		}
	}
}

// The remaining methods of a node's role do nothing, because this wallet only receives.

func (*wallet) GossipPayment(p2p.PeerID, fastpay.Payment) error    { return nil }
func (*wallet) GossipBatch(p2p.PeerID, *fastpay.Batch) error       { return nil }
func (*wallet) GossipHead(p2p.PeerID, *fastpay.Head) error         { return nil }
func (*wallet) GossipEvidence(p2p.PeerID, *fastpay.Evidence) error { return nil }
func (*wallet) Submit(context.Context, p2p.PeerID, []fastpay.Payment) []p2p.SubmitResult {
	return nil
}
func (*wallet) Sync(context.Context, p2p.PeerID, p2p.SyncRequest) (p2p.SyncResponse, error) {
	return p2p.SyncResponse{}, nil
}
