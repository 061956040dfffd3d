package processes

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/testnet"
)

// prepareTakeBack gives the first payer what it needs for its attempts, until end is called. No command signs a second
// payment for one slot, so the payer gets a peer in this process that hands one to the validators.
func (s *scene) prepareTakeBack(ctx context.Context, file *netfile.File) (end func() error, err error) {
	key, err := s.accountKey(s.clients[0])
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "allegro-take-back-")
	if err != nil {
		return nil, err
	}
	own, err := client.Create(ctx, dir, s.NetworkPath(), s.ChainURL())
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	end = func() error { return errors.Join(own.Close(), os.RemoveAll(dir)) }
	ctx, cancel := context.WithTimeout(ctx, sceneWait)
	defer cancel()
	if _, err := own.Node().WaitReady(ctx, s.rules.Committees()[0].ID()); err != nil {
		return nil, errors.Join(err, end())
	}
	s.takeBack = &testnet.TakeBack{File: file, Key: key, Node: own.Node(), Dial: peer.Node(s.ChainURL())}
	return end, nil
}

// settleAgainstPayer lets the first payer try to take its money back, and waits for the chain.
func (s *scene) settleAgainstPayer(ctx context.Context) error {
	if err := s.takeBack.Try(ctx, s.result.Hops, s.checked); err != nil {
		return err
	}
	s.report(testnet.Event{Kind: testnet.EventTakeBack, At: time.Now(), Hop: s.result.Hops[0], Height: s.result.Edge})
	if err := s.settle(ctx); err != nil {
		return err
	}
	return s.takeBack.End(ctx, s.result)
}
