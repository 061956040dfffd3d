package client

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
)

// Config configures a client. Rules, Key, Node, Store, Chain, Follower, Now and Jitter are required.
type Config struct {
	Rules *fastpay.Rules
	// Key is the key of the first account.
	Key *ecdsa.PrivateKey
	// Accounts holds the keys of further accounts, for example one per customer. [Order.From] selects the payer, and
	// [Client.AddAccounts] adds more.
	Accounts []*ecdsa.PrivateKey
	// Node configures the network node: identity, addresses, validators and network digest. The client sets the role,
	// the sink and the responder.
	Node  p2p.Config
	Store *replica.Store
	// Board limits the payments in memory. The zero value selects [fastpay.DefaultBoardLimits].
	Board fastpay.BoardLimits

	Chain    Chain
	Follower Follower
	// Transfers finds ordinary Tempo transfers to the accounts. If it is nil, they do not become orders.
	Transfers Transfers

	// Policy decides when an incoming payment is accepted. If it is empty, a payment is accepted when it is INCLUDED
	// or, in a vault, as soon as this client could settle it alone.
	Policy acceptance.Policy
	// SelfSettlement configures how the client settles accepted payments if the validators do not.
	SelfSettlement SelfSettlement
	// Deliverer receives the messages about accepted payments. It may be nil.
	Deliverer orders.Deliverer
	// DeliveryConcurrency is the number of concurrent calls of the Deliverer; see [orders.Config.Concurrency].
	DeliveryConcurrency int
	// PaidInFull enables messages of [orders.KindPaidInFull], which the Deliverer must then handle.
	PaidInFull bool
	// Shop is the name and return URL that [KeptRequest.Link] gives the checkout page.
	Shop request.Shop
	// DailyLimit limits [Client.Allowance], fees included, in units by token. Tokens that are not listed cannot be paid
	// through it.
	DailyLimit map[common.Address]uint256.Int
	// MaxFee is the highest fee that the wallet signs for one payment, in token units. nil selects [DefaultMaxFee].
	MaxFee *uint256.Int

	// Now is the clock. It measures durations, and is compared with the expiry of payment requests and of payments that
	// are accepted before their inclusion.
	Now        func() time.Time
	Jitter     func() float64
	Boot       [8]byte // distinguishes this run from earlier ones
	Registerer prometheus.Registerer
	Tracer     *tracing.Tracer  // nil disables tracing
	Health     *health.Registry // receives the client's conditions; nil creates a private registry
}

// ConfigOn returns the configuration of a client that runs on a peer. The caller must set Key.
func ConfigOn(p *peer.Peer) Config {
	return Config{
		Rules: p.Rules, Node: p.Node, Store: p.Store, Chain: p.Chain, Follower: p.Follower, Transfers: p.Chain,
		Now: p.Now, Jitter: p.Jitter("client"), Boot: p.Boot, Registerer: p.Registerer, Tracer: p.Tracer, Health: p.Health,
		SelfSettlement: SelfSettlement{Network: p.File, Chain: p.Chain, MaxFeePerHour: *uint256.NewInt(DefaultSelfSettleFee)},
	}
}

// Chain is the part of a chain node that a client reads.
type Chain interface {
	planner.Chain
	replica.LaneReader
}

// Transfers reads ordinary transfers from a chain node. [*tempo.Chain] implements it.
type Transfers interface {
	Received(ctx context.Context, f tempo.ReceivedFilter) ([]tempo.Received, error)
	KeepsLogs(ctx context.Context, first, last uint64) (bool, error)
	HeaderByNumber(ctx context.Context, number uint64) (tempo.Header, error)
}

// Follower reports chain updates until ctx ends or handle fails.
type Follower interface {
	Run(ctx context.Context, handle func(tempo.Update) error) error
}

var _ Chain = (*tempo.Chain)(nil)
var _ Follower = (*tempo.Follower)(nil)

// Validate returns an error for the first missing or invalid field.
func (c *Config) Validate() error {
	switch {
	case c.Rules == nil:
		return errors.New("client: Config.Rules is required: load the network file")
	case c.Key == nil:
		return errors.New("client: Config.Key is required")
	case c.Store == nil:
		return errors.New("client: Config.Store is required: payments must be durable before they are sent")
	case c.Chain == nil || c.Follower == nil:
		return errors.New("client: Config.Chain and Config.Follower are required")
	case c.Now == nil || c.Jitter == nil:
		return errors.New("client: Config.Now and Config.Jitter are required")
	case len(c.Accounts) >= MaxAccounts:
		return fmt.Errorf("client: %w", ErrTooManyAccounts)
	}
	if err := c.Shop.Validate(); err != nil {
		return fmt.Errorf("client: Config.Shop: %w", err)
	}
	return nil
}
