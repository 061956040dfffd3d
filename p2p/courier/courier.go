package courier

import (
	"context"
	"crypto/ed25519"
	"encoding/hex"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	log "github.com/ipfs/go-log/v2"
	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/attribute"
)

var logger = log.Logger("allegro/courier")

// Config configures a Courier.
type Config struct {
	Replica *replica.Replica // holds the payments and stores the responses
	// Now is the peer's clock; only differences matter.
	Now        func() time.Time
	Registerer prometheus.Registerer // may be nil
	Tracer     *tracing.Tracer       // may be nil
}

// Node is the part of a [p2p.Node] that a Courier uses.
type Node interface {
	replica.Network
	// Submit sends payments to a validator and returns the verified results.
	Submit(ctx context.Context, peer p2p.PeerID, items []fastpay.Payment) ([]p2p.SubmitResult, error)
}

// Courier submits payments to validators. It is safe for concurrent use.
type Courier struct {
	cfg     Config
	metrics *metrics
	wake    wake.Signal // makes Run schedule the workers

	mu      sync.Mutex // guards the fields below and the marked fields of each worker
	open    []Sent     // oldest first
	workers map[[ed25519.PublicKeySize]byte]*worker
	front   front
}

// New returns a Courier without pending payments.
func New(cfg Config) *Courier {
	return &Courier{
		cfg: cfg, metrics: newMetrics(cfg.Registerer), wake: wake.NewSignal(),
		workers: make(map[[ed25519.PublicKeySize]byte]*worker),
	}
}

// awaits reports whether a payment still needs a validator's response: the validator is in the payment's committee, and
// has neither voted for it nor rejected it permanently.
func awaits(b *fastpay.Board, tx *fastpay.Tx, validator ed25519.PublicKey) bool {
	committee, known := b.Rules().Committee(tx.CommitteeID())
	if !known {
		return false
	}
	signer, member := committee.Index(validator)
	if !member || b.Voted(tx.ID(), signer) {
		return false
	}
	reject, refused := b.Rejects(tx.ID())[signer]
	return !refused || reject.Retryable
}

// submit sends payments to a validator and stores its responses.
func (c *Courier) submit(ctx context.Context, node Node, peer p2p.PeerID, validator ed25519.PublicKey, payments []fastpay.Payment) {
	begun := c.cfg.Now()
	results, err := node.Submit(ctx, peer, payments)
	if err != nil {
		c.metrics.submits.WithLabelValues("error").Inc()
		logger.Debugw("submitting", "payments", len(payments), "peer", peer, "error", err)
		return
	}
	c.metrics.submits.WithLabelValues("ok").Inc()
	for _, res := range results {
		c.metrics.answers.WithLabelValues(answerOf(res)).Inc()
		c.trace(res, validator, begun)
	}
	err = c.cfg.Replica.Update(func(b *fastpay.Board) {
		for i, res := range results {
			replica.NoteAnswer(b, validator, payments[i].Tx, res)
		}
	})
	if err != nil {
		logger.Errorw("evidence was not stored", "error", err)
	}
}

// trace records a validator's response and how long it took.
func (c *Courier) trace(res p2p.SubmitResult, validator ed25519.PublicKey, begun time.Time) {
	if !c.cfg.Tracer.On() {
		return
	}
	answer := "certificate"
	if res.Reject != nil {
		answer = string(res.Reject.Code)
	}
	c.cfg.Tracer.Record(res.ID, tracing.Span{
		Name: "client.submit", Start: begun, End: c.cfg.Now(),
		Attributes: []attribute.KeyValue{attribute.String("allegro.validator", hex.EncodeToString(validator)), attribute.String("allegro.answer", answer)},
	})
}
