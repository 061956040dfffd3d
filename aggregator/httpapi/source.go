package httpapi

import (
	"context"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/relay"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
)

// Archive is the aggregator's store of payments. Everything that it returns is on disk and survives a restart. Its
// methods are called concurrently. They return errors only for store failures, not for unknown payments.
type Archive interface {
	// Resolve returns the tx id for a hash, which is either a tx id or the hash of the chain transaction that used a
	// payment's slot.
	Resolve(hash common.Hash) (fastpay.ID, bool, error)
	// Payment describes a payment, even if it is no longer in memory.
	Payment(id fastpay.ID) (document.Payment, bool, error)
	// Payments returns a page of payments, newest first.
	Payments(f Filter) (Page, error)
	// Certificates returns the votes for a payment, sorted by signer index.
	Certificates(id fastpay.ID) ([]*fastpay.Certificate, error)
	// QC returns the QC of a payment, or nil.
	QC(id fastpay.ID) (*fastpay.QC, error)

	// Version returns the number of the latest change in this run. Any change to a payment's document increases it,
	// including its lead. The validators' heads are the exception, because they have their own events.
	Version() uint64
	// Since returns up to limit payments that changed after a version, earliest change first, and the version up to
	// which the result is complete.
	Since(version uint64, limit int) (payments []document.Payment, upTo uint64, err error)
	// Changed returns a channel that is closed at the next change. Call it before reading, so that no change is missed.
	Changed() <-chan struct{}
	// Failed returns the error that stopped the archive, or nil.
	Failed() error
}

// Filter selects payments.
type Filter struct {
	Stage   fastpay.Stage   // empty for all
	Address *common.Address // payer or payee; nil for all
	// Since (inclusive) and Until (exclusive) bound the time at which a payment was first seen. Zero means no bound.
	Since, Until time.Time
	Limit        int // at least 1
	// Before is the [Page.Next] of the previous page, or 0 to start with the newest payment.
	Before uint64
	// Hash, if not nil, must be the hash of a payment's note, of the chain transaction that used its slot, or of that
	// transaction's block.
	Hash *common.Hash
	// Block, if not 0, must be the height of that block.
	Block uint64
}

// Page is one page of payments. They are sorted by the order in which the aggregator first saw them. That order never
// changes, so paging neither skips nor repeats a payment.
type Page struct {
	Payments []document.Payment
	// Next is the position at which the next page continues, or 0 at the end of the list.
	Next uint64
}

// Chain provides the chain state reported by the aggregator's own node and by the validators' heads. [replica.Replica]
// implements it.
type Chain interface {
	Read(f func(*fastpay.Board))
	// BlocksAfter returns the remembered blocks above a height in ascending order, with the time at which each was
	// first seen.
	BlocksAfter(height uint64) []replica.BlockSeen
	// Changed returns a channel that is closed at the next block, validator head or payment.
	Changed() <-chan struct{}
}

// Node is the aggregator's network node. [p2p.Node] implements it.
type Node interface {
	ID() p2p.PeerID
	Addrs() []string
	Peers() []p2p.PeerInfo
	// Changed returns a channel that is closed at the next change of the peers or of readiness.
	Changed() <-chan struct{}
}

// Relay plans payments and submits them to the validators for HTTP clients. [relay.Relay] implements it.
type Relay interface {
	// Funds returns an account's confirmed and spendable balance of an asset.
	Funds(ctx context.Context, owner, asset common.Address) (planner.Funds, error)
	// Plan returns the envelope of an account's next payment, for its wallet to sign, and the account's funds.
	Plan(ctx context.Context, from common.Address, o planner.Order) (fastpay.Envelope, fastpay.Funds, error)
	// Submit publishes a payment and returns the validators' answers.
	Submit(ctx context.Context, tx *fastpay.Tx) ([]relay.Answer, error)
}

// Rememberer is an optional capability of a [Relay] that supports idempotency keys. Without it, requests with an
// Idempotency-Key header are refused. [relay.Relay] implements it.
type Rememberer interface {
	// PlanOnce returns the payment that belongs to a payer's key, and plans one if there is none.
	PlanOnce(ctx context.Context, key string, from common.Address, o planner.Order) (relay.Planned, error)
}
