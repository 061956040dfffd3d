package client

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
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

// Config is what a client needs.
type Config struct {
	Rules *fastpay.Rules
	// Key is the account that pays and is paid.
	Key *ecdsa.PrivateKey
	// Accounts are further ones that pay and are paid, as a company has one for each customer: [Order.From]
	// names the payer, and [Client.AddAccounts] adds to them.
	Accounts []*ecdsa.PrivateKey
	// Node says how the peer takes part in the network: identity, addresses,
	// members, digest. Role, sink and responder are filled in.
	Node  p2p.Config
	Store *replica.Store

	Chain    Chain
	Follower Follower
	// Transfers finds the ordinary Tempo transfers to the accounts. nil: they become no orders.
	Transfers Transfers

	// Policy says when a payment to one of the accounts is accepted. Empty: when it is INCLUDED, or in a
	// vault as soon as this client could settle it alone.
	Policy acceptance.Policy
	// SelfSettlement says how the client settles accepted payments if the validators do not.
	SelfSettlement SelfSettlement
	// Deliverer is told of accepted payments, and to which account each is. nil: nobody is.
	Deliverer orders.Deliverer
	// PaidInFull adds messages of [orders.KindPaidInFull], which the Deliverer has to know.
	PaidInFull bool
	// DailyLimit bounds [Client.Allowance], fees included, in units by token. It pays nothing of other tokens.
	DailyLimit map[common.Address]uint256.Int
	// MaxFee is the highest fee that the wallet signs for one payment, in token units. nil: [DefaultMaxFee].
	MaxFee *uint256.Int

	// Now is the clock. Its differences matter, and its value is compared with the expiry
	// of payment requests, and of payments that are accepted before a block has them.
	Now        func() time.Time
	Jitter     func() float64
	Boot       [8]byte // tells this run from earlier ones
	Registerer prometheus.Registerer
	Tracer     *tracing.Tracer  // nil: nothing is traced
	Health     *health.Registry // gets the client's conditions; nil: it has one of its own
}

// ConfigOn is the config of a client that is made of a peer. The account's key is to be added.
func ConfigOn(p *peer.Peer) Config {
	return Config{
		Rules: p.Rules, Node: p.Node, Store: p.Store, Chain: p.Chain, Follower: p.Follower, Transfers: p.Chain,
		Now: p.Now, Jitter: p.Jitter("client"), Boot: p.Boot, Registerer: p.Registerer, Tracer: p.Tracer, Health: p.Health,
		SelfSettlement: SelfSettlement{Network: p.File, Chain: p.Chain, MaxFeePerHour: *uint256.NewInt(DefaultSelfSettleFee)},
	}
}

// Chain is what a client asks of its own node.
type Chain interface {
	planner.Chain
	replica.LaneReader
}

// Transfers is what a client asks its node about ordinary transfers. A [*tempo.Chain] answers it.
type Transfers interface {
	Received(ctx context.Context, f tempo.ReceivedFilter) ([]tempo.Received, error)
	KeepsLogs(ctx context.Context, first, last uint64) (bool, error)
	HeaderByNumber(ctx context.Context, number uint64) (tempo.Header, error)
}

// Follower reports the chain step by step until ctx ends or handle fails.
type Follower interface {
	Run(ctx context.Context, handle func(tempo.Update) error) error
}

var _ Chain = (*tempo.Chain)(nil)
var _ Follower = (*tempo.Follower)(nil)

// Validate reports the first thing in c that a client cannot run with.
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
	return nil
}
