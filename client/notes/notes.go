// Package notes takes the text of a payment's note from the payer to the payee, since the payment carries only its
// hash. The text is sealed for a key that the payee's account has signed. Validators and aggregators, the keepers,
// hold keys and sealed texts for whoever is away. No payment waits for any of this.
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

// Config is what a [Post] needs.
type Config struct {
	ChainID uint64
	Store   Store
	// Key returns the key of one of the wallet's accounts, nil for any other.
	Key func(common.Address) *ecdsa.PrivateKey
	// Connected blocks until the wallet has met most validators. Notes of an earlier run wait for that, since the
	// first peer alone must not decide that a payee has no key.
	Connected  func(context.Context) error
	Registerer prometheus.Registerer // may be nil
}

// Network reaches the keepers. A *p2p.Node is one.
type Network interface {
	AskNotes(ctx context.Context, peer p2p.PeerID, req *p2p.NotesRequest) (p2p.NotesResponse, error)
}

// Post sends and receives the notes of a wallet. Make it with [Open] and run it once. Safe for concurrent use.
type Post struct {
	cfg     Config
	dropped *prometheus.CounterVec
	keepers keepers
	offers  offers
	out     outbox
	in      inbox
}

// Open returns a post that goes on with what an earlier run had yet to send and to fetch.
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

// Run talks to the keepers until ctx ends or the store fails. Each has goroutines of its own, so a dead one holds
// up no other.
func (p *Post) Run(ctx context.Context, network Network) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return p.resume(ctx) })
	g.Go(func() error { return p.resolveOutgoing(ctx) })
	for wake.Wait(ctx, p.keepers.joined, never) == nil {
		p.keepers.start(ctx, network, func(ctx context.Context, k *keeper) {
			g.Go(func() error { return p.offerTo(ctx, k) })
			g.Go(func() error { return p.fetchFrom(ctx, k) })
			g.Go(func() error { p.sendTo(ctx, k); return nil })
		})
	}
	if err := g.Wait(); err != nil {
		return fmt.Errorf("notes: %w", err)
	}
	return ctx.Err()
}
