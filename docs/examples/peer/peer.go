// Package peer builds a client from a key file and a data directory, without a home directory.
//
// Deprecated: Use client.Open or client.Create.
package peer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/ethereum/go-ethereum/crypto"
)

// Peer is a client together with the peer that it runs on.
type Peer struct {
	*client.Client
	Network *netfile.File
	own     *peer.Peer
}

// Open creates a peer from a network file, a chain node, a private key file and a data directory, which is created if
// necessary. edit, if not nil, can change the client's configuration. The caller must call Close.
func Open(ctx context.Context, networkPath, nodeURL, keyPath, dir string, edit func(*client.Config)) (*Peer, error) {
	network, err := netfile.Load(networkPath)
	if err != nil {
		return nil, err
	}
	key, err := crypto.LoadECDSA(keyPath)
	if err != nil {
		return nil, fmt.Errorf("account key %s: %w", keyPath, err)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	node := p2p.DefaultConfig(p2p.RoleClient)
	node.Version = "example"
	if node.Identity, err = identityIn(dir); err != nil {
		return nil, err
	}
	own, err := peer.Open(ctx, peer.Config{File: network, Node: node, Dir: filepath.Join(dir, "data"), Dial: peer.Node(nodeURL)})
	if err != nil {
		return nil, err
	}
	cfg := client.ConfigOn(own)
	cfg.Key = key
	if edit != nil {
		edit(&cfg)
	}
	c, err := client.New(cfg)
	if err != nil {
		return nil, errors.Join(err, own.Close())
	}
	return &Peer{c, network, own}, nil
}

// Run participates in the network until ctx ends or the peer fails.
func (p *Peer) Run(ctx context.Context) error { return p.own.Run(ctx, p.Client) }

// Close releases the peer's resources.
func (p *Peer) Close() error { return errors.Join(p.Client.Close(), p.own.Close()) }

// identityIn loads the transport key in a directory, or generates it on the first start.
func identityIn(dir string) (p2p.Identity, error) {
	path := filepath.Join(dir, "p2p.key")
	identity, err := p2p.LoadIdentity(path)
	if !errors.Is(err, fs.ErrNotExist) {
		return identity, err
	}
	if identity, err = p2p.NewIdentity(); err != nil {
		return identity, err
	}
	return identity, identity.Save(path)
}
