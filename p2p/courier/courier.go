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

// Config is what a Courier needs.
type Config struct {
	Replica *replica.Replica // has the payments, and takes the answers
	// Now is the peer's clock. Only differences matter.
	Now        func() time.Time
	Registerer prometheus.Registerer // nil: nobody looks at metrics
	Tracer     *tracing.Tracer       // nil: nothing is traced
}

// Node is the peer in its network. [p2p.Node] is one.
type Node interface {
	replica.Network
	// Submit hands payments to a validator; what comes back is verified.
	Submit(ctx context.Context, peer p2p.PeerID, items []fastpay.Payment) ([]p2p.SubmitResult, error)
}

// Courier is safe for concurrent use.
type Courier struct {
	cfg     Config
	metrics *metrics
	wake    wake.Signal // holds one: members are to be looked at

	mu      sync.Mutex // guards what is below, and what members say of it
	open    []Sent     // the oldest first
	workers map[[ed25519.PublicKeySize]byte]*worker
}

// New returns a Courier that has nothing to hand out.
func New(cfg Config) *Courier {
	return &Courier{
		cfg: cfg, metrics: newMetrics(cfg.Registerer), wake: wake.NewSignal(),
		workers: make(map[[ed25519.PublicKeySize]byte]*worker),
	}
}

// awaits reports whether a payment still waits for a validator: it is a member of the payment's
// committee, and has neither voted nor refused for good.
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

// hand submits payments to the peer of a validator and takes what it answers.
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

// trace records how long a validator took to answer, and what.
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
