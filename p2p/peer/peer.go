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

// Config configures a [Peer].
type Config struct {
	// File is the network file.
	File *netfile.File
	// Node holds the peer's identity, role and addresses. Open sets the fields that follow from File.
	Node p2p.Config
	// Dir is the database directory, which is created if necessary. FS is its file system; the default is the real one.
	Dir string
	FS  vfs.FS
	// Dial connects to the peer's chain node; see [Node].
	Dial func(ctx context.Context, options tempo.Options) (*tempo.Chain, error)

	// Now is the clock. The default is time.Now.
	Now func() time.Time
	// Clock, if not nil, derives the peer's clock from Now and from the state that earlier runs have stored.
	Clock func(store *replica.Store, now func() time.Time) (func() time.Time, error)
	// Jitter returns a source of random numbers in [0,1) for a named component. It keeps peers from acting in lockstep.
	// The default is rand.Float64.
	Jitter func(part string) func() float64
	// Boot identifies this run of the peer. If zero, it is chosen at random.
	Boot       [8]byte
	Registerer prometheus.Registerer // may be nil
	Tracer     *tracing.Tracer       // may be nil
}

// Node returns a value for Config.Dial that uses the chain node at url, and the backups while that node is unavailable.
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
	replica.BalancesReader
} = (*tempo.Chain)(nil)

// Peer holds the resources that a role is built on. Create it with [Open].
type Peer struct {
	Config // with the defaults filled in
	Rules  *fastpay.Rules
	// Successions tracks the committees that come after those in File.
	Successions *succession.Book
	Store       *replica.Store
	Chain       *tempo.Chain
	// Follower reports new blocks, after checking that they are from the network's chain.
	Follower *Follower
	// Health holds the peer's conditions. The role adds its own, and Run adds those that all roles share.
	Health *health.Registry
	// Wall is the machine's clock: Config.Now as it was passed to Open. Use it for comparisons with the chain's times,
	// because the clock that Config.Clock derives can differ from it by any amount.
	Wall func() time.Time

	recovery recoveryCheck
	role     Role // nil before Run
}

// walletOutcomes is the size of a wallet's cache of outcomes. A wallet needs only the last outcome of its own lanes and
// of its payers' lanes, while other roles see all lanes.
const walletOutcomes = 1024

// Open opens the database and creates the chain client. It starts nothing, and the chain node need not be reachable.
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
	if err = p.openRecoveries(); err != nil {
		return nil, err
	}
	if p.Clock != nil {
		if p.Now, err = p.Clock(p.Store, p.Wall); err != nil {
			return nil, err
		}
	}
	options := tempo.Options{Now: p.Now, Registerer: p.Registerer, Outcomes: newOutcomes(p.Store), Vault: common.Address(p.File.Chain.Vault)}
	if p.Node.Role == p2p.RoleClient {
		options.OutcomeCache = walletOutcomes
	}
	if p.Chain, err = p.Dial(ctx, options); err != nil {
		return nil, err
	}
	if p.Follower, err = p.newFollower(); err != nil {
		return nil, err
	}
	if err = p.configureNode(); err != nil {
		return nil, err
	}
	p.Health = health.New(p.Now, p.Registerer)
	return p, nil
}

func (p *Peer) setDefaults() {
	if p.FS == nil {
		p.FS = vfs.Default
	}
	if p.Now == nil {
		p.Now = time.Now
	}
	p.Wall = p.Now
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

// configureNode sets the node's fields that follow from the network file.
func (p *Peer) configureNode() (err error) {
	p.Node.NetworkDigest, p.Node.NetworkParts = p.File.Digest(), p.File.Parts()
	p.Node.Committee = p.Rules.CommitteeAt(uint64(p.Wall().Unix())).ID()
	p.Node.Members, p.Node.Successions = p.members(), p.Successions
	p.Node.Moved, err = p.loadMoved()
	p.Node.OnMove = p.saveMove
	return err
}

// Members returns each validator of a network's committees once, with the addresses from the newest committee that
// lists any.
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

// Role is implemented by [client.Client], [validator.Validator] and [aggregator.Aggregator].
type Role interface {
	// Run takes part in the network until ctx ends or an error occurs.
	Run(ctx context.Context) error
	Node() *p2p.Node
	Replica() *replica.Replica
}

// Run runs a role that was built on the peer, together with the health checks and committee changes. It returns nil if
// ctx is canceled, and otherwise the error that stopped it.
func (p *Peer) Run(ctx context.Context, r Role) error {
	p.role = r
	p.registerConditions(r)
	// A wallet signs once it has caught up. Validators would refuse a payment that ignores a committee change, and the refused
	// payment would block its account until it expires.
	r.Replica().BeforeCatchUp(func(ctx context.Context, from p2p.PeerInfo) error { return p.fetchSuccessors(ctx, r, from) })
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
	g.Go(func() error { return p.checkRecoveries(ctx, r) })
	g.Go(func() error { return p.followEpochs(ctx, r) })
	g.Go(func() error { return p.followSuccessions(ctx, r, g) })
	if err := g.Wait(); err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// Close releases the peer's resources. Call it after the role has stopped.
func (p *Peer) Close() error {
	if p.Chain != nil {
		p.Chain.Close()
	}
	return p.Store.Close()
}
