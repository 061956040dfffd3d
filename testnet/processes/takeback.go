package processes

import (
	"context"
	"errors"
	"os"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/testnet"
)

// prepareTakeBack prepares the first payer's attempts, and returns a function that releases their resources. No command
// signs a second payment for a slot, so a temporary peer in this process submits it to the validators.
func (d *driver) prepareTakeBack(ctx context.Context, file *netfile.File, payer string) (_ *testnet.TakeBack, end func() error, err error) {
	key, err := d.accountKey(payer)
	if err != nil {
		return nil, nil, err
	}
	dir, err := os.MkdirTemp("", "allegro-take-back-")
	if err != nil {
		return nil, nil, err
	}
	own, err := client.Create(ctx, dir, d.NetworkPath(), d.ChainURL())
	if err != nil {
		return nil, nil, errors.Join(err, os.RemoveAll(dir))
	}
	end = func() error { return errors.Join(own.Close(), os.RemoveAll(dir)) }
	ctx, cancel := context.WithTimeout(ctx, sceneWait)
	defer cancel()
	if _, err := own.Node().WaitReady(ctx, d.rules.Committees()[0].ID()); err != nil {
		return nil, nil, errors.Join(err, end())
	}
	return &testnet.TakeBack{File: file, Key: key, Node: own.Node(), Dial: peer.Node(d.ChainURL())}, end, nil
}
