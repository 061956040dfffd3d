package testnet

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"sync"

	"github.com/allegro-p2p/allegro/aggregator"
	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
)

// Peer is one running peer of a Network.
type Peer struct {
	Name     string
	Role     p2p.Role
	Node     *p2p.Node
	Replica  *replica.Replica
	Registry *prometheus.Registry

	// Exactly one of these is set, according to Role.
	Validator  *validator.Validator
	Client     *client.Client
	Aggregator *aggregator.Aggregator

	network *Network
	peer    *peer.Peer
	stop    context.CancelFunc
	done    chan struct{} // closed when run has returned
	err     error         // why run returned; read after done
	ending  sync.Once
	ended   error // the result of Stop
}

// start opens a peer from its directory and runs it.
func (n *Network) start(ctx context.Context, name string, role p2p.Role, fs vfs.FS) (*Peer, error) {
	p := &Peer{network: n, Name: name, Role: role, Registry: prometheus.NewRegistry(), done: make(chan struct{})}
	cfg, err := n.peerConfig(p, fs)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if p.peer, err = peer.Open(ctx, cfg); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	run, err := n.build(p)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", name, err), p.peer.Close())
	}
	p.Node, p.Replica = run.Node(), run.Replica()
	ctx, p.stop = context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		defer close(p.done)
		p.err = p.peer.Run(ctx, run)
	}()
	select {
	case <-p.Node.Listening():
		return p, nil
	case <-p.done:
		return nil, errors.Join(fmt.Errorf("%s: %w", name, p.err), p.peer.Close())
	}
}

func (n *Network) peerConfig(p *Peer, fs vfs.FS) (peer.Config, error) {
	node := p2p.DefaultConfig(p.Role)
	node.Version = n.cfg.Version
	n.cfg.Place(p.Name, &node)
	if listen := n.listened[p.Name]; listen != nil {
		node.Listen = listen // a restarted peer keeps its addresses
	}
	if n.cfg.Wire != nil {
		n.cfg.Wire.Configure(&node)
	}
	cfg := peer.Config{
		File: n.file, Node: node, Dir: filepath.Join(n.cfg.Dir, p.Name, "data"), FS: fs,
		Dial: func(ctx context.Context, options tempo.Options) (*tempo.Chain, error) {
			return n.dialChain(ctx, p.Name, options)
		},
		Now: n.cfg.Now, Jitter: func(part string) func() float64 { return n.cfg.jitter(p.Name + "/" + part) },
		Boot: n.nextBoot(), Registerer: p.Registry,
	}
	if p.Role == p2p.RoleAggregator {
		cfg.Clock = archive.Clock
	}
	if n.cfg.EditPeer != nil {
		n.cfg.EditPeer(p.Name, &cfg)
	}
	if n.cfg.Tracer == nil {
		return cfg, nil
	}
	var err error
	cfg.Tracer, err = n.cfg.Tracer(p.Name, p.Role)
	return cfg, err
}

// build creates a peer's role.
func (n *Network) build(p *Peer) (_ peer.Role, err error) {
	switch p.Role {
	case p2p.RoleValidator:
		cfg := validator.ConfigOn(p.peer)
		cfg.Signer, cfg.Settlement.Sponsor = validator.NewKeySigner(VoteKey(p.Name)), n.cfg.accountKey("sponsor", p.Name)
		cfg.Settlement.BlockTime = n.cfg.BlockTime
		if n.cfg.TakeBack {
			cfg.Chain = gatedChain{p.peer.Chain, &n.gate}
		}
		if n.cfg.EditValidator != nil {
			n.cfg.EditValidator(p.Name, &cfg)
		}
		p.Validator, err = validator.New(cfg)
		return p.Validator, err
	case p2p.RoleClient:
		cfg := client.ConfigOn(p.peer)
		cfg.Key, cfg.Accounts = n.clientKey(p.Name), n.cfg.MoreKeys(p.Name)
		if n.cfg.EditClient != nil {
			n.cfg.EditClient(p.Name, &cfg)
		}
		p.Client, err = client.New(cfg)
		return p.Client, err
	default:
		cfg := aggregator.ConfigOn(p.peer)
		if n.cfg.EditAggregator != nil {
			n.cfg.EditAggregator(p.Name, &cfg)
		}
		p.Aggregator, err = aggregator.New(cfg)
		return p.Aggregator, err
	}
}

// nextBoot returns a unique boot id.
func (n *Network) nextBoot() (boot [8]byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.boots++
	binary.BigEndian.PutUint64(boot[:], n.boots<<32|uint64(uint32(n.cfg.Now().Unix())))
	return boot
}

// Stop stops the peer, and returns the errors of its run and its shutdown. Later calls return the same result.
func (p *Peer) Stop() error {
	p.ending.Do(func() {
		p.stop()
		<-p.done
		p.ended = errors.Join(p.err, p.peer.Close())
	})
	return p.ended
}

// Health returns the peer's health conditions.
func (p *Peer) Health() []health.Condition { return p.peer.Health.Conditions() }

// Done is closed when the peer has stopped, for any reason.
func (p *Peer) Done() <-chan struct{} { return p.done }

// Balance returns an account's balance of the asset at the peer's latest block, and that block's height.
func (p *Peer) Balance(ctx context.Context, owner common.Address) (uint256.Int, uint64, error) {
	account, height, err := p.Account(ctx, owner)
	return account.Balance, height, err
}

// Account returns an account's balance and lane at the peer's latest block, and that block's height.
func (p *Peer) Account(ctx context.Context, owner common.Address) (tempo.Account, uint64, error) {
	head, err := p.peer.Chain.Header(ctx, tempo.Latest)
	if err != nil {
		return tempo.Account{}, 0, err
	}
	lane := fastpay.Lane{Asset: Asset, Sender: owner, ChainID: p.network.rules.ChainID()}
	account, err := p.peer.Chain.Account(ctx, head, Asset, owner, lane.NonceKey(p.network.committee))
	return account, head.Number, err
}

// Nonce returns the same nonce as [Peer.Account], without searching the logs for the lane's last transaction.
func (p *Peer) Nonce(ctx context.Context, owner common.Address) (uint64, error) {
	head, err := p.peer.Chain.Header(ctx, tempo.Latest)
	if err != nil {
		return 0, err
	}
	lane := fastpay.Lane{Asset: Asset, Sender: owner, ChainID: p.network.rules.ChainID()}
	return p.peer.Chain.NonceAt(ctx, head.Number, head.Hash, owner, lane.NonceKey(p.network.committee))
}
