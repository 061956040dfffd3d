package p2p

import (
	"context"

	"github.com/allegro-p2p/allegro/fastpay"
	"go.uber.org/zap"
)

// Sink receives verified gossip. Pubsub's validation workers call it concurrently before they forward a message, so its
// methods must not block: a slow Sink delays all downstream peers.
//
// A nil error means that the value is new, and the message is forwarded. [fastpay.ErrKnown], [fastpay.ErrBusy] and
// every other error that [fastpay.Classify] does not map to a rejection drop the message without a penalty for the
// sender. A message with several payments is forwarded if any of them is new.
//
// from is the peer that sent the message, which need not be its author. The Sink does not receive this node's own
// messages.
type Sink interface {
	GossipPayment(from PeerID, p fastpay.Payment) error
	GossipBatch(from PeerID, b *fastpay.Batch) error
	GossipHead(from PeerID, h *fastpay.Head) error
	GossipEvidence(from PeerID, e *fastpay.Evidence) error
}

// PaymentsSink is a [Sink] that handles all payments of a message together, which is faster. The node calls
// GossipPayments instead of GossipPayment. It returns one error per payment, in order.
type PaymentsSink interface {
	Sink
	GossipPayments(from PeerID, payments []fastpay.Payment) []error
}

// sinks is Config.Sink with its optional capabilities.
type sinks struct {
	Sink
	news     NewsSink     // nil unless the node is a wallet
	payments PaymentsSink // nil: payments are passed one by one
}

// resolveSinks finds the capabilities of cfg.Sink, and logs a missing one that the node would use.
func resolveSinks(cfg *Config, log *zap.SugaredLogger) sinks {
	s := sinks{Sink: cfg.Sink}
	var ok bool
	if cfg.Role == RoleClient {
		if s.news, ok = cfg.Sink.(NewsSink); ok {
			return s // a wallet takes no payments from gossip
		}
		log.Warnw("Config.Sink is not a NewsSink: this client receives all gossip, and Follow has no effect", "missing", "News")
	}
	if s.payments, ok = cfg.Sink.(PaymentsSink); !ok {
		log.Infow("Config.Sink is not a PaymentsSink: passing gossiped payments one by one", "missing", "GossipPayments")
	}
	return s
}

// Responder serves other peers' submit and sync requests. Its methods are called concurrently. ctx ends at the
// request's deadline or when the node stops.
type Responder interface {
	// Submit votes for or rejects verified payments, and returns one result per item, in order. It is called only on
	// validators.
	Submit(ctx context.Context, from PeerID, items []fastpay.Payment) []SubmitResult
	// Sync returns verified payments and votes for a validated request. The response must stay within MaxSyncItems and
	// MaxSyncBytes; see [FitSync]. An error resets the stream and is not sent to the requester.
	Sync(ctx context.Context, from PeerID, req SyncRequest) (SyncResponse, error)
}
