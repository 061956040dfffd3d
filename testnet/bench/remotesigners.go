package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/allegro-p2p/allegro/validator/signer"
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sync/errgroup"
)

// remoteSigners runs the signers of [Config.Signers].
type remoteSigners struct {
	serving errgroup.Group
	cancel  context.CancelFunc
	stores  []*replica.Store
}

// start starts a signer for each validator, and configures the validators to use them.
func (s *remoteSigners) start(ctx context.Context, cfg *testnet.Config) (err error) {
	ctx, s.cancel = context.WithCancel(context.WithoutCancel(ctx))
	clients := make(map[string]*signer.Client)
	for i := range cfg.Validators {
		name := testnet.ValidatorName(i)
		if clients[name], err = s.add(ctx, name, filepath.Join(cfg.Dir, name, "signer")); err != nil {
			return fmt.Errorf("signer of %s: %w", name, err)
		}
	}
	cfg.EditValidator = func(name string, c *validator.Config) { c.Signer = clients[name] }
	return nil
}

func (s *remoteSigners) add(ctx context.Context, name, dir string) (*signer.Client, error) {
	key, client := testnet.VoteKey(name), p2p.IdentityFromSeed(name)
	server, err := p2p.IdentityOf(key)
	if err != nil {
		return nil, err
	}
	store, err := replica.OpenStore(dir, vfs.Default)
	if err != nil {
		return nil, err
	}
	s.stores = append(s.stores, store)
	if err := signer.Init(key, store); err != nil {
		return nil, err
	}
	guard, err := signer.NewGuard(key, store, time.Now)
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	s.serving.Go(func() error { return signer.Serve(ctx, listener, guard, client.PeerID()) })
	return signer.NewClient(fmt.Sprintf("/ip4/127.0.0.1/tcp/%d/p2p/%s", listener.Addr().(*net.TCPAddr).Port, server.PeerID()), client)
}

func (s *remoteSigners) stop() error {
	if s.cancel != nil {
		s.cancel()
	}
	err := s.serving.Wait()
	for _, store := range s.stores {
		err = errors.Join(err, store.Close())
	}
	return err
}
