package home

import (
	"cmp"
	"context"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Peer returns the configuration for the home's peer. version is the program's version, and fs holds the database.
func (h *Home) Peer(in *Inputs, version string, fs vfs.FS) peer.Config {
	cfg := h.config.P2P
	node := p2p.DefaultConfig(h.config.Node.Role)
	node.Identity, node.Version = in.Identity, version
	node.Listen, node.Announce, node.Browser = cfg.Listen, cfg.Announce, cfg.Browser
	node.Peers, node.Public = cfg.Peers, cfg.Public
	if cfg.Certificate != "" {
		node.Certificate, node.CertificateKey = h.resolve(cfg.Certificate), h.resolve(cmp.Or(cfg.CertificateKey, cfg.Certificate))
	}
	if cfg.Connections > 0 {
		node.Limits.SetConnections(cfg.Connections)
	}
	return peer.Config{
		File: in.File, Node: node, Dir: h.DataDir(), FS: h.DataFS(fs),
		Dial: func(ctx context.Context, options tempo.Options) (*tempo.Chain, error) {
			chain := &h.config.Chain
			options.Backups, options.Heads = chain.Backups, chain.Heads
			return tempo.Dial(ctx, chain.RPC, options)
		},
	}
}

// DataFS wraps fs so that new database files are assigned to the home's owner.
func (h *Home) DataFS(fs vfs.FS) vfs.FS { return ownedFS{fs, h.Own} }
