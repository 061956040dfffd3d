// Package peer provides the infrastructure that every role needs: the database, the connection to the peer's chain
// node, the network configuration, health conditions, and committee changes. A role is built on a [Peer]:
//
//	p, err := peer.Open(ctx, peer.Config{File: file, Node: node, Dir: "data", Dial: peer.Node("http://127.0.0.1:8545")})
//	cfg := client.ConfigOn(p)
//	cfg.Key = key
//	c, err := client.New(cfg)
//	err = errors.Join(p.Run(ctx, c), p.Close())
//
// Inside a role, an [Assembly] connects the replica to the network node. To use a home directory created by `allegro
// init`, call client.Open instead of this package.
package peer
