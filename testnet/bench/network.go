package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/link"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/testnet/processes"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"golang.org/x/sync/errgroup"
)

const (
	// settleTime is the block time when payments settle, and during the accounts' first payments.
	settleTime = time.Second
	// quietTime is the block time that validators assume when no blocks come. It is long enough that none of them
	// resubmits a payment during a run.
	quietTime = time.Minute
	// quietVault is the upper limit of quietTime with a vault.
	quietVault = 12 * time.Second
	// balance is each account's initial balance, which is enough for any run.
	balance = 1_000_000_000 * testnet.Dollar
	// readyTimeout bounds the time until the peers are connected.
	readyTimeout = time.Minute
	// firstAtOnce is the number of first payments in flight, which fills one block.
	firstAtOnce = 1024
)

// Network is a running network in which every account has already paid once, so that one-time costs are not measured.
// Its methods are not safe for concurrent use.
type Network struct {
	cfg       Config
	net       *testnet.Network
	wire      link.Wire
	payers    []*payer
	listeners map[string]*listener // of the clients, by name

	processes *processes.Net // validators and chain, if they run as processes
	remotes   []remote       // their metrics

	signers remoteSigners

	stopBlocks context.CancelFunc
	blocks     chan error // receives the result of makeBlocks; nil if the chain produces its own blocks
}

// Start starts a network and makes every account pay once. Unlike [Measure], it stores the peers' data directly in
// [Config.Dir], which must name a new or empty directory, and leaves them there.
func Start(ctx context.Context, cfg Config) (_ *Network, err error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("bench: %w", err)
	}
	n := &Network{cfg: cfg, wire: link.Wire{RoundTrip: cfg.RoundTrip}, listeners: make(map[string]*listener)}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.Close())
		}
	}()
	network := n.config()
	if cfg.Program != "" {
		if err := n.startProcesses(ctx, &network); err != nil {
			return nil, err
		}
		if err := n.findRemotes(ctx); err != nil {
			return nil, err
		}
	}
	if cfg.Signers {
		if err := n.signers.start(ctx, &network); err != nil {
			return nil, err
		}
	}
	if n.net, err = testnet.Start(ctx, network); err != nil {
		return nil, err
	}
	if network.Manual {
		n.makeBlocks(ctx)
	}
	ready, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	if err := n.net.WaitReady(ready); err != nil {
		return nil, fmt.Errorf("the peers did not connect within %s: %w", readyTimeout, err)
	}
	clients := n.net.Clients()
	n.payers = make([]*payer, cfg.Accounts)
	for i, p := range clients {
		// Consecutive accounts belong to different peers, so that the payee's peer has to verify each payment.
		n.payers[i] = &payer{peer: p.Name, wallet: p.Client, address: p.Client.Address()}
		for j, key := range network.MoreKeys(p.Name) {
			n.payers[i+(j+1)*len(clients)] = &payer{peer: p.Name, wallet: p.Client, address: crypto.PubkeyToAddress(key.PublicKey)}
		}
	}
	for i, p := range n.payers {
		p.payee, p.payees = n.payers[(i+1)%len(n.payers)], cfg.Payees
		p.notified = cfg.Tell && p.payee.peer != p.peer // payments within a wallet are not orders
		p.order = client.Order{From: p.address, Asset: testnet.Asset, Amount: *uint256.NewInt(1)}
	}
	if err := n.payFirst(ctx); err != nil {
		return nil, fmt.Errorf("first payments: %w", err)
	}
	if err := n.stopValidators(); err != nil {
		return nil, err
	}
	return n, n.quiet(ctx)
}

// stopValidators stops [Config.Down] validators.
func (n *Network) stopValidators() error {
	for range n.cfg.Down {
		i := slices.IndexFunc(n.net.Peers, func(p *testnet.Peer) bool { return p.Validator != nil })
		if err := n.net.Remove(n.net.Peers[i].Name); err != nil {
			return fmt.Errorf("stopping a validator: %w", err)
		}
	}
	return nil
}

func (n *Network) config() testnet.Config {
	cfg := testnet.DefaultConfig()
	cfg.Validators, cfg.Aggregators, cfg.Wire = n.cfg.Validators, n.cfg.Aggregators, &n.wire
	cfg.Dir, cfg.Version = n.cfg.Dir, n.cfg.Version
	cfg.Clients = nil
	for i := range n.cfg.Clients {
		cfg.Clients = append(cfg.Clients, testnet.Account{Name: fmt.Sprintf("wallet-%d", i+1), Balance: balance})
	}
	cfg.MoreAccounts = n.cfg.Accounts/n.cfg.Clients - 1
	cfg.BlockTime, cfg.Manual = cmp.Or(n.cfg.blocks, settleTime), false
	if !n.cfg.Settle {
		cfg.BlockTime, cfg.Manual = quietTime, true
		// Validators pause while the node's pool is full, so hardly any settlement is measured.
		cfg.EditChain = func(c *devchain.Config) { c.PoolLimit = min(n.cfg.Accounts, firstAtOnce) }
	}
	kind := n.cfg.kind()
	cfg.Lane, cfg.BlockTime = kind.lane, min(cfg.BlockTime, kind.maxBlockTime)
	cfg.EditFile = n.raiseLimits
	cfg.EditClient = n.configureClient
	return cfg
}

func (n *Network) raiseLimits(f *netfile.File) {
	f.Limits.SponsoredPerPayerPerHour = 1 << 30
	if !n.cfg.Settle {
		// With the long block time, validators would refuse the payments of a fast machine because of their backlog.
		f.Limits.DefaultLifeSeconds = f.Limits.MaxLifeSeconds * 2 / 3
	}
}

func (n *Network) configureClient(name string, c *client.Config) {
	// The settled rate is the validators'. A wallet that took over would also pay fees, which [Network.Check] does not expect.
	c.SelfSettlement.MaxFeePerHour.Clear()
	if !n.cfg.Tell {
		return
	}
	if n.listeners[name] == nil { // a restarted peer keeps its listener
		n.listeners[name] = new(listener)
	}
	c.Policy, c.Deliverer = acceptance.Policy{{At: fastpay.StageCertified}}, n.listeners[name]
}

// makeBlocks mines a block each second until stopBlocks is called.
func (n *Network) makeBlocks(ctx context.Context) {
	ctx, n.stopBlocks = context.WithCancel(context.WithoutCancel(ctx))
	n.blocks = make(chan error, 1)
	go func() {
		ticker := time.NewTicker(settleTime)
		defer ticker.Stop()
		for {
			select {
			case <-ticker.C:
			case <-ctx.Done():
				n.blocks <- nil
				return
			}
			if _, err := n.net.Chain.Mine(); err != nil {
				n.blocks <- err
				return
			}
		}
	}()
}

// payFirst makes each account pay once, and waits until all these payments are final.
func (n *Network) payFirst(ctx context.Context) error {
	var done atomic.Int64
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(firstAtOnce)
	for _, p := range n.payers {
		g.Go(func() error {
			id, err := p.pay(ctx, p.payee, client.Parents{Auto: true})
			if err != nil {
				return err
			}
			if stage, err := p.wallet.Wait(ctx, id, fastpay.StageFinalized); err != nil || stage != fastpay.StageFinalized {
				return cmp.Or(err, fmt.Errorf("payment %s is %s", id, stage))
			}
			p.countCertified(p.payee)
			n.cfg.report("first payments", float64(done.Add(1))/float64(len(n.payers)))
			return nil
		})
	}
	return g.Wait()
}

// quiet stops the blocks, unless payments should settle, and waits until every peer has seen the last one.
func (n *Network) quiet(ctx context.Context) error {
	if n.blocks == nil {
		return nil
	}
	if err := n.endBlocks(); err != nil {
		return err
	}
	return n.awaitHeight(ctx, (*fastpay.Board).Latest)
}

// awaitHeight waits until the block that of selects, the latest or the finalized one, has reached the chain's current
// height at every peer.
func (n *Network) awaitHeight(ctx context.Context, of func(*fastpay.Board) fastpay.Block) error {
	last := n.net.Chain.Height()
	for _, p := range n.net.Peers {
		if err := p.Replica.Wait(ctx, func(b *fastpay.Board) bool { return of(b).Number >= last }); err != nil {
			return fmt.Errorf("%s: waiting for block %d: %w", p.Name, last, err)
		}
	}
	return nil
}

// edge waits for the next block if the chain is a process and the run must fit between two blocks.
func (n *Network) edge(ctx context.Context) error {
	if n.cfg.Settle || n.processes == nil {
		return nil
	}
	n.cfg.report("waiting for a block", 0)
	seen, first := n.net.Clients()[0].Replica, uint64(0)
	seen.Read(func(b *fastpay.Board) { first = b.Latest().Number })
	return seen.Wait(ctx, func(b *fastpay.Board) bool { return b.Latest().Number > first })
}

func (n *Network) endBlocks() error {
	if n.blocks == nil {
		return nil
	}
	n.stopBlocks()
	err := <-n.blocks
	n.blocks = nil
	return err
}

// Close stops the network.
func (n *Network) Close() error {
	err := n.endBlocks()
	if n.net != nil {
		err = errors.Join(err, n.net.Close())
	}
	if n.processes != nil {
		// Stop the processes even after an interrupt.
		err = errors.Join(err, n.processes.Down(context.Background()))
	}
	return errors.Join(err, n.signers.stop())
}
