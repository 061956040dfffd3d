package testnet

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/sync/errgroup"
)

// Network is a network that runs in one process. Only [Network.Replay], [Network.Rewind], [Network.RenewPayer] and the
// methods of its peers are safe for concurrent use.
type Network struct {
	Chain *devchain.Chain // nil with an external chain; see Config.ChainURLs
	Peers []*Peer         // validators, then clients, then aggregators

	cfg       Config
	file      *netfile.File
	rules     *fastpay.Rules
	committee *fastpay.Committee
	digest    common.Hash
	accounts  map[string]*ecdsa.PrivateKey // of the clients, by name
	listened  map[string][]string          // listen addresses of peers that ran, by name

	mu    sync.Mutex        // guards nodes and boots
	nodes map[string]string // URL of each peer's node, by name; empty with the embedded chain
	boots uint64

	playing chan struct{} // held during a scene
	played  chan struct{} // closed after the first scene

	takeBacks takeBacks
	gate      batchGate     // used with Config.TakeBack
	renewing  chan struct{} // held during [Network.RenewPayer]
	rewinding chan struct{} // held during [Network.Rewind]

	stopChain context.CancelFunc
	chainDone chan error
}

// Start creates and runs a network. The peers connect in the background; see [Network.WaitReady].
func Start(ctx context.Context, cfg Config) (_ *Network, err error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	n := &Network{
		cfg: cfg, listened: make(map[string][]string), nodes: make(map[string]string),
		playing: make(chan struct{}, 1), played: make(chan struct{}), chainDone: make(chan error, 1),
		renewing: make(chan struct{}, 1), rewinding: make(chan struct{}, 1),
	}
	if err := n.startChain(ctx); err != nil {
		return nil, fmt.Errorf("testnet: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.Close())
		}
	}()
	if cfg.Addresses != nil {
		for i := range cfg.Validators {
			n.setAddresses(ValidatorName(i), cfg.Addresses(ValidatorName(i)))
		}
	}
	// Validators start first, because the other peers dial them.
	for i := range cfg.Validators {
		if err := n.Add(ctx, ValidatorName(i), p2p.RoleValidator); err != nil {
			return nil, err
		}
	}
	for _, a := range cfg.Clients {
		if err := n.Add(ctx, a.Name, p2p.RoleClient); err != nil {
			return nil, err
		}
	}
	for i := range cfg.Aggregators {
		if err := n.Add(ctx, AggregatorName(i), p2p.RoleAggregator); err != nil {
			return nil, err
		}
	}
	return n, nil
}

// Add starts an additional peer.
func (n *Network) Add(ctx context.Context, name string, role p2p.Role) error {
	p, err := n.start(ctx, name, role, n.cfg.FS(name))
	if err != nil {
		return fmt.Errorf("testnet: %w", err)
	}
	n.Peers = append(n.Peers, p)
	n.recordAddresses(p)
	return nil
}

// recordAddresses saves a peer's addresses for its restart and for the network file.
func (n *Network) recordAddresses(p *Peer) {
	addresses := p2p.ForPeers(p.Node.Addrs())
	var listen []string
	for _, a := range addresses {
		if addr, err := p2p.ParsePeer(a); err == nil {
			listen = append(listen, addr.Addr)
		}
	}
	n.listened[p.Name] = listen
	if p.Role == p2p.RoleValidator {
		n.setAddresses(p.Name, addresses)
	}
}

// setAddresses writes a validator's addresses into the network file.
func (n *Network) setAddresses(name string, addresses []string) {
	for i := range n.file.Committees[0].Members {
		if m := &n.file.Committees[0].Members[i]; m.Name == name {
			m.Addresses = slices.Clone(addresses)
		}
	}
}

// Restart starts a stopped peer from a file system, with its previous identity and addresses.
func (n *Network) Restart(ctx context.Context, name string, fs vfs.FS) (*Peer, error) {
	for i, old := range n.Peers {
		if old.Name != name {
			continue
		}
		p, err := n.start(ctx, name, old.Role, fs)
		if err != nil {
			return nil, fmt.Errorf("testnet: %w", err)
		}
		n.Peers[i] = p
		return p, nil
	}
	return nil, fmt.Errorf("testnet: there is no peer named %s", name)
}

// RestartAll stops peers and starts them again, all at once, as after a power cut. Their old Peer values become
// invalid; get the new ones from [Network.Peer].
func (n *Network) RestartAll(ctx context.Context, names ...string) error {
	var stopping, starting errgroup.Group
	for _, name := range names {
		p := n.Peer(name)
		if p == nil {
			return fmt.Errorf("testnet: there is no peer named %s", name)
		}
		stopping.Go(p.Stop)
	}
	if err := stopping.Wait(); err != nil {
		return fmt.Errorf("testnet: %w", err)
	}
	for i, old := range n.Peers {
		if slices.Contains(names, old.Name) {
			starting.Go(func() error {
				p, err := n.start(ctx, old.Name, old.Role, n.cfg.FS(old.Name))
				if err == nil {
					n.Peers[i] = p
				}
				return err
			})
		}
	}
	if err := starting.Wait(); err != nil {
		return fmt.Errorf("testnet: %w", err)
	}
	return nil
}

// Remove stops a peer and removes it from the network.
func (n *Network) Remove(name string) error {
	p := n.Peer(name)
	if p == nil {
		return fmt.Errorf("testnet: there is no peer named %s", name)
	}
	n.Peers = slices.DeleteFunc(n.Peers, func(other *Peer) bool { return other == p })
	return p.Stop()
}

// WaitReady blocks until every running peer is connected to every running validator, every client has seen the chain,
// and every validator either signs or has permanently stopped.
func (n *Network) WaitReady(ctx context.Context) error {
	for _, p := range n.Peers {
		select {
		case <-p.Done():
			continue
		default:
		}
		if _, err := p.Node.WaitReady(ctx, n.committee.ID()); err != nil {
			return fmt.Errorf("%s: %w", p.Name, err)
		}
		if p.Client != nil {
			if err := p.Client.WaitReady(ctx); err != nil {
				return fmt.Errorf("%s: %w", p.Name, err)
			}
		}
		if p.Validator != nil {
			// A validator that will never sign is not waited for.
			if err := p.Validator.AwaitSigning(ctx, n.committee.ID()); err != nil && ctx.Err() != nil {
				return fmt.Errorf("%s: %w", p.Name, err)
			}
		}
	}
	return nil
}

// Peer returns the named peer, or nil.
func (n *Network) Peer(name string) *Peer {
	for _, p := range n.Peers {
		if p.Name == name {
			return p
		}
	}
	return nil
}

// Clients returns the clients, in order.
func (n *Network) Clients() []*Peer {
	var out []*Peer
	for _, p := range n.Peers {
		if p.Client != nil {
			out = append(out, p)
		}
	}
	return out
}

// Committee returns the network's committee.
func (n *Network) Committee() *fastpay.Committee { return n.committee }

// File returns the network file with the addresses known so far.
func (n *Network) File() *netfile.File { return n.file }

// Close stops all peers, then the chain.
func (n *Network) Close() error {
	var errs []error
	for _, p := range slices.Backward(n.Peers) {
		if err := p.Stop(); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", p.Name, err))
		}
	}
	if n.Chain != nil {
		n.stopChain()
		errs = append(errs, <-n.chainDone, n.Chain.Close())
	}
	return errors.Join(errs...)
}
