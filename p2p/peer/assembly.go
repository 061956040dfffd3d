package peer

import (
	"context"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/notekeeper"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"golang.org/x/sync/errgroup"
)

// Assembly wires together the replica and the network node that every role has. A role calls [Assemble], builds its own
// components on the replica, calls [Assembly.Connect], and later [Assembly.Run]. Errors start with the name of the role.
type Assembly struct {
	Replica *replica.Replica
	Node    *p2p.Node // nil before Connect

	role p2p.Role
	cfg  replica.Config
}

// Assemble restores a role's replica from its store. Zero Limits mean [fastpay.DefaultBoardLimits].
func Assemble(role p2p.Role, cfg replica.Config) (*Assembly, error) {
	if cfg.Limits == (fastpay.BoardLimits{}) {
		cfg.Limits = fastpay.DefaultBoardLimits()
	}
	r, err := replica.New(cfg)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", role, err)
	}
	return &Assembly{Replica: r, role: role, cfg: cfg}, nil
}

// Connect creates the node, which passes gossip to sink, requests to responder and peer events to the replica. It sets
// the fields of cfg that follow from the role and the replica. Validators and aggregators also store payment notes for
// wallets, so they require a store.
func (a *Assembly) Connect(cfg p2p.Config, sink p2p.Sink, responder p2p.Responder) (err error) {
	cfg.Role, cfg.Rules, cfg.Registerer = a.role, a.cfg.Rules, a.cfg.Registerer
	cfg.Sink, cfg.Responder, cfg.Held = sink, responder, a.Replica
	if a.role != p2p.RoleClient {
		if a.cfg.Store == nil {
			return fmt.Errorf("%s: Store is required", a.role)
		}
		cfg.NoteKeeper = notekeeper.New(cfg.Rules.ChainID(), a.Replica, a.cfg.Store, cfg.Registerer)
	}
	if a.Node, err = p2p.New(cfg); err != nil {
		return fmt.Errorf("%s: %w", a.role, err)
	}
	a.Node.OnPeer(a.Replica.PeerEvent)
	return nil
}

// Run runs the node, the replica and the role's tasks until ctx ends or one of them fails. It returns the first error,
// or nil if ctx was canceled.
func (a *Assembly) Run(ctx context.Context, tasks ...func(context.Context) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return a.Node.Run(ctx) })
	g.Go(func() error { return a.Replica.Run(ctx, a.Node) })
	g.Go(func() error { return a.Replica.Audit(ctx, a.Node.Charge) })
	for _, task := range tasks {
		g.Go(func() error { return task(ctx) })
	}
	if err := g.Wait(); err != nil && !errors.Is(err, context.Canceled) {
		return fmt.Errorf("%s: %w", a.role, err)
	}
	return nil
}
