package peer

import (
	"context"
	crand "crypto/rand"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/p2p/succession"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	log "github.com/ipfs/go-log/v2"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"
)

var logger = log.Logger("allegro/peer")

// Config says what a peer is made of.
type Config struct {
	// File is the network.
	File *netfile.File
	// Node says who the peer is, with its role, and where it listens. What follows from File is filled in.
	Node p2p.Config
	// Dir is the folder of the database, which is made if it is not there. FS is where that is; nil: this
	// machine's disk.
	Dir string
	FS  vfs.FS
	// Dial connects to the peer's own chain node; see [Node].
	Dial func(ctx context.Context, options tempo.Options) (*tempo.Chain, error)

	// Now is the clock; nil: this machine's.
	Now func() time.Time
	// Clock makes the peer's clock of Now and of what the database has of earlier ones; nil: it is Now.
	Clock func(store *replica.Store, now func() time.Time) (func() time.Time, error)
	// Jitter returns what spreads the things that peers would all do at once, a source of chance for each part
	// of the peer; nil: they are drawn.
	Jitter func(part string) func() float64
	// Boot tells this run from earlier ones; zeros: it is drawn.
	Boot       [8]byte
	Registerer prometheus.Registerer // nil: nobody looks at metrics
	Tracer     *tracing.Tracer       // nil: nothing is traced
}

// Node dials a chain node, and the others while that one is away.
func Node(url string, backups ...string) func(context.Context, tempo.Options) (*tempo.Chain, error) {
	return func(ctx context.Context, options tempo.Options) (*tempo.Chain, error) {
		options.Backups = backups
		return tempo.Dial(ctx, url, options)
	}
}

// A replica uses all of these capabilities of the chain.
var _ interface {
	replica.LanesReader
	replica.HoldingsReader
	replica.BalanceReader
} = (*tempo.Chain)(nil)

// Peer is what a role is made of. Make it with [Open].
type Peer struct {
	Config // with all that was left out
	Rules  *fastpay.Rules
	// Successions are the committees that follow those of File while the peer runs.
	Successions *succession.Book
	Store       *replica.Store
	Chain       *tempo.Chain
	// Follower shows the blocks of the network's chain, and of no other.
	Follower *Follower
	// Health has the peer's conditions: the role adds its own, and Run those that all roles have.
	Health *health.Registry

	role Role // that runs; nil before
}

// walletOutcomes is how much of the chain a wallet needs remember: what used the last slot of its own lanes
// and of those that pay it. Others meet all lanes.
const walletOutcomes = 1024

// Open opens the database and connects to the chain. Nothing runs yet, and no node need answer.
func Open(ctx context.Context, cfg Config) (_ *Peer, err error) {
	if cfg.File == nil || cfg.Dial == nil || cfg.Dir == "" {
		return nil, errors.New("peer: File, Dial and Dir are required")
	}
	p := &Peer{Config: cfg}
	p.setDefaults()
	if err := p.File.Validate(); err != nil {
		return nil, err
	}
	if p.Store, err = replica.OpenStore(p.Dir, p.FS); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, p.Close())
		}
	}()
	if err = p.openSuccessions(); err != nil {
		return nil, err
	}
	if p.Clock != nil {
		if p.Now, err = p.Clock(p.Store, p.Now); err != nil {
			return nil, err
		}
	}
	options := tempo.Options{Now: p.Now, Registerer: p.Registerer, Outcomes: outcomes{p.Store}, Vault: common.Address(p.File.Chain.Vault)}
	if p.Node.Role == p2p.RoleClient {
		options.OutcomeCache = walletOutcomes
	}
	if p.Chain, err = p.Dial(ctx, options); err != nil {
		return nil, err
	}
	if p.Follower, err = p.newFollower(); err != nil {
		return nil, err
	}
	p.configureNode()
	p.Health = health.New(p.Now, p.Registerer)
	return p, nil
}

// complete fills in what was left out.
func (p *Peer) setDefaults() {
	if p.FS == nil {
		p.FS = vfs.Default
	}
	if p.Now == nil {
		p.Now = time.Now
	}
	if p.Jitter == nil {
		p.Jitter = func(string) func() float64 { return rand.Float64 }
	}
	p.Node.Jitter = p.Jitter("p2p")
	if p.Boot == ([8]byte{}) {
		crand.Read(p.Boot[:]) // never fails
	}
	if p.Registerer == nil {
		p.Registerer = prometheus.NewRegistry()
	}
}

// place tells the node its network.
func (p *Peer) configureNode() {
	p.Node.NetworkDigest, p.Node.NetworkParts = p.File.Digest(), p.File.Parts()
	p.Node.Committee = p.Rules.CommitteeAt(uint64(p.Now().Unix())).ID()
	p.Node.Members, p.Node.Successions = Members(p.File), p.Successions
}

// Members are the validators of all committees of a network, each once, by the newest entry that has
// addresses.
func Members(f *netfile.File) []p2p.Member {
	var out []p2p.Member
	at := make(map[netfile.Key]int)
	for _, c := range f.AllCommittees() {
		for _, m := range c.Members {
			i, known := at[m.Key]
			if !known {
				i = len(out)
				at[m.Key] = i
				out = append(out, p2p.Member{Key: append([]byte(nil), m.Key[:]...)})
			}
			out[i].Name = m.Name
			if len(m.Addresses) > 0 {
				out[i].Addrs = append([]string(nil), m.Addresses...)
			}
		}
	}
	return out
}

// Role is what a peer does in its network: [client.Client], [validator.Validator] or
// [aggregator.Aggregator].
type Role interface {
	// Run takes part in the network until ctx ends, and returns why it ended.
	Run(ctx context.Context) error
	Node() *p2p.Node
	Replica() *replica.Replica
}

// Run runs a role that was made of the peer, through all committees, until ctx ends or the role does, and
// returns why.
func (p *Peer) Run(ctx context.Context, r Role) error {
	p.role = r
	p.registerConditions(r)
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return p.Health.Run(ctx) })
	g.Go(func() error {
		if err := r.Run(ctx); err != nil {
			return err
		}
		if ctx.Err() == nil {
			return errors.New("the peer stopped unexpectedly")
		}
		return nil
	})
	g.Go(func() error { return p.followEpochs(ctx, r) })
	g.Go(func() error { return p.followSuccessions(ctx, r) })
	if err := g.Wait(); err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// Close frees what the peer holds, once its role has ended.
func (p *Peer) Close() error {
	if p.Chain != nil {
		p.Chain.Close()
	}
	return p.Store.Close()
}
