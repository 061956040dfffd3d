package validator

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/p2p/succession"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
)

// Config holds a validator's dependencies and settings. Chain and Signer should also have the optional capabilities,
// such as [MemoReader] and [SuccessionSigner].
type Config struct {
	Rules  *fastpay.Rules
	Signer Signer
	// Node configures the network node: identity, addresses, validators and network digest. [New] sets its role, keys,
	// sink and responder.
	Node  p2p.Config
	Store *replica.Store
	// Board limits the payments in memory. The zero value selects [fastpay.DefaultBoardLimits].
	Board fastpay.BoardLimits

	Chain    Chain
	Follower Follower

	// Successions tracks the committees that become active while the validator runs. If it is nil, the validator knows
	// only the committees in Rules.
	Successions *succession.Book

	Settlement Settlement
	Limits     Limits
	// Now is the clock. Only differences between its readings matter.
	Now        func() time.Time
	Jitter     func() float64
	Boot       [8]byte // distinguishes this run from earlier ones
	Registerer prometheus.Registerer
	Tracer     *tracing.Tracer  // nil disables tracing
	Health     *health.Registry // receives the validator's conditions; if nil, New creates a registry
}

// ConfigOn returns a validator's configuration for a peer, with the default limits. The caller must add the signer and
// the sponsor's key.
func ConfigOn(p *peer.Peer) Config {
	f := p.File
	return Config{
		Rules: p.Rules, Node: p.Node, Store: p.Store, Chain: p.Chain, Follower: p.Follower, Successions: p.Successions,
		Settlement: Settlement{
			FeeToken: common.Address(f.Fees.FeeToken), InOrder: f.Chain.FIFO,
			BlockTime: time.Duration(f.Chain.BlockTimeSeconds) * time.Second, PerPayer: int(f.Limits.SponsoredPerPayerPerHour),
			Budget: DefaultBudget(f.Chain),
		},
		Limits: DefaultLimits(),
		Now:    p.Now, Jitter: p.Jitter("validator"), Boot: p.Boot, Registerer: p.Registerer, Tracer: p.Tracer, Health: p.Health,
	}
}

// Limits bound a validator's queues. Requests beyond a limit are counted and refused with TEMPORARY_UNAVAILABLE.
type Limits struct {
	// Intake is the number of payments that may wait for the engine: by default 0.1 s of 10,000 a second.
	Intake int
	// Pool is the number of refused payments that are kept because they may become valid. Each takes about 1 KB.
	Pool int
	// Readers is the number of concurrent reads of chain state. With a [tempo.Chain], as many searches of its logs run
	// in addition.
	Readers int
	// Waiting is the number of requests that may wait for a read or a signature. They accumulate while the node or the
	// disk hangs, because wallets resubmit. Each takes about 300 bytes, and the default holds one or two seconds of
	// load.
	Waiting int
}

// DefaultLimits returns limits for a validator on a small machine.
func DefaultLimits() Limits {
	return Limits{Intake: 1024, Pool: 4096, Readers: 4, Waiting: 16 * fastpay.MaxBatch}
}

// Chain is the validator's own chain node.
type Chain interface {
	// HeaderByNumber returns the header of a canonical block.
	HeaderByNumber(ctx context.Context, number uint64) (tempo.Header, error)
	// Account reads a lane at a block.
	Account(ctx context.Context, block tempo.Header, token, owner common.Address, nonceKey uint256.Int) (tempo.Account, error)
	// CanTransfer returns tempo.ErrPolicy if the token forbids a transfer.
	CanTransfer(ctx context.Context, block tempo.Header, token, from, to common.Address, memo common.Hash) error
	// BalanceAt returns an account's balance of a token at a block.
	BalanceAt(ctx context.Context, number uint64, hash common.Hash, token, owner common.Address) (uint256.Int, error)
	// Send submits a signed transaction.
	Send(ctx context.Context, raw []byte) (common.Hash, error)

	replica.LaneReader
	forker
}

// Follower reports each change of the chain until ctx ends or handle fails.
type Follower interface {
	Run(ctx context.Context, handle func(tempo.Update) error) error
}

var _ interface {
	Chain
	BatchSender
	TokenFinder
	TransferReader
	MemoReader
	VaultChain
	BlockInspector
} = (*tempo.Chain)(nil)
var _ Follower = (*tempo.Follower)(nil)

// Signer holds a validator's vote key, possibly in another process or in hardware. It receives the content to sign
// instead of a digest, so that it can refuse other kinds of message. Implementations must be safe for concurrent use.
type Signer interface {
	// Key returns the Ed25519 public key.
	Key() [32]byte
	// SignBatch signs a Merkle root over count tx ids for a committee.
	SignBatch(ctx context.Context, committee common.Hash, count int, root common.Hash) ([]byte, error)
	// SignHead signs the view of the validator's chain node.
	SignHead(ctx context.Context, committee *fastpay.Committee, signer int, view fastpay.HeadView) ([]byte, error)
	// SignHello signs the proof to a peer that this validator holds the key; see [fastpay.HelloDigest].
	SignHello(ctx context.Context, committee common.Hash, requester, responder []byte, nonce [32]byte) ([]byte, error)
}

// Validate returns an error for the first invalid or missing field.
func (c *Config) Validate() error {
	switch {
	case c.Rules == nil:
		return errors.New("validator: Config.Rules is required: load the network file")
	case c.Signer == nil:
		return errors.New("validator: Config.Signer is required")
	case c.Store == nil:
		return errors.New("validator: Config.Store is required, because votes must be durable")
	case c.Chain == nil || c.Follower == nil:
		return errors.New("validator: Config.Chain and Config.Follower are required")
	case c.Now == nil || c.Jitter == nil:
		return errors.New("validator: Config.Now and Config.Jitter are required")
	case c.Settlement.Sponsor == nil:
		return errors.New("validator: Settlement.Sponsor is required to settle certified payments")
	case c.Settlement.BlockTime <= 0 || c.Settlement.PerPayer <= 0:
		return errors.New("validator: Settlement.BlockTime and Settlement.PerPayer must be positive")
	case c.Limits.Intake <= 0 || c.Limits.Pool <= 0 || c.Limits.Readers <= 0 || c.Limits.Waiting <= 0:
		return errors.New("validator: all Limits must be positive: start from DefaultLimits")
	}
	if _, err := resolveCapabilities(c); err != nil {
		return err
	}
	if len(c.seats()) == 0 && c.Successions == nil {
		return fmt.Errorf("validator: key 0x%x is not in any committee of the network file", c.Signer.Key())
	}
	return nil
}

// seat is this validator's position in one committee.
type seat struct {
	committee *fastpay.Committee
	index     int
}

// seats returns the signer's seats, ordered by epoch.
func (c *Config) seats() []seat {
	key := c.Signer.Key()
	var out []seat
	for _, committee := range c.Rules.Committees() {
		if i, ok := committee.Index(key[:]); ok {
			out = append(out, seat{committee, i})
		}
	}
	return out
}

// accountOf converts a lane's chain state to the form that fastpay uses.
func accountOf(l fastpay.Lane, a tempo.Account) (fastpay.Account, error) {
	account, err := fastpay.NewAccount(l, a.Balance, a.Nonce, a.Last)
	account.Exiting = a.Exiting
	return account, err
}
