// Package notes delivers the text of a payment's note from the payer to the payee; the payment itself carries only the
// hash. The text is encrypted ("sealed") for a key that the payee's account has signed. Validators and aggregators act
// as keepers: they store keys and sealed texts for wallets that are offline. Payments never wait for their notes.
package notes

import (
	"context"
	"crypto/ecdsa"
	"fmt"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	log "github.com/ipfs/go-log/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"golang.org/x/sync/errgroup"
)

var logger = log.Logger("allegro/client")

// Config configures a [Post].
type Config struct {
	ChainID uint64
	Store   Store
	// Key returns the key of one of the wallet's accounts, or nil for any other address.
	Key func(common.Address) *ecdsa.PrivateKey
	// Connected blocks until the wallet is connected to most validators. Notes from an earlier run wait for it, so that
	// the first peer alone cannot decide that a payee has no key.
	Connected  func(context.Context) error
	Registerer prometheus.Registerer // may be nil
}

// Network sends requests to keepers. *p2p.Node implements it.
type Network interface {
	AskNotes(ctx context.Context, peer p2p.PeerID, req *p2p.NotesRequest) (p2p.NotesResponse, error)
}

// Post sends and receives a wallet's notes. Create it with [Open] and run it once. It is safe for concurrent use.
type Post struct {
	cfg     Config
	dropped *prometheus.CounterVec
	keepers keepers
	offers  offers
	out     outbox
	in      inbox
}

// Open returns a post that resumes the sends and fetches of the previous run.
func Open(cfg Config) (*Post, error) {
	p := &Post{
		cfg:     cfg,
		offers:  offers{keys: make(map[common.Address]p2p.NoteKey)},
		keepers: keepers{byID: make(map[p2p.PeerID]*keeper), joined: wake.NewSignal()},
		dropped: promauto.With(cfg.Registerer).NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_client_notes_dropped_total", Help: "Note texts that were not sent or not read, and note keys that were rejected, by reason.",
		}, []string{"reason"}),
	}
	if err := p.openOutbox(); err != nil {
		return nil, fmt.Errorf("notes: %w", err)
	}
	if err := p.openInbox(); err != nil {
		return nil, fmt.Errorf("notes: %w", err)
	}
	return p, nil
}

// Run exchanges notes with the keepers until ctx ends or the store fails. Each keeper has its own goroutines, so an
// unresponsive one blocks no other.
func (p *Post) Run(ctx context.Context, network Network) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return p.resume(ctx) })
	g.Go(func() error { return p.resolveOutgoing(ctx) })
	for wake.Wait(ctx, p.keepers.joined, never) == nil {
		p.keepers.start(ctx, network, func(ctx context.Context, k *keeper) {
			g.Go(func() error { return p.offerTo(ctx, k) })
			g.Go(func() error { return p.fetchFrom(ctx, k) })
			g.Go(func() error { return p.sendTo(ctx, k) })
		})
	}
	if err := g.Wait(); err != nil {
		return fmt.Errorf("notes: %w", err)
	}
	return ctx.Err()
}
