package settle

import (
	"context"
	"crypto/ecdsa"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	log "github.com/ipfs/go-log/v2"
	"github.com/prometheus/client_golang/prometheus"
)

// The logger is the validator's, so that one log level applies to both packages.
var logger = log.Logger("allegro/validator")

// Config holds the dependencies of a [Settler]. Package validator documents the settings and the chain's interfaces.
type Config struct {
	Rules   *fastpay.Rules
	Replica *replica.Replica
	Now     func() time.Time

	Sponsor   *ecdsa.PrivateKey
	FeeToken  common.Address
	InOrder   bool
	BlockTime time.Duration
	PerPayer  int
	Budget    uint64

	Chain interface {
		BalanceAt(ctx context.Context, number uint64, hash common.Hash, token, owner common.Address) (uint256.Int, error)
		Send(ctx context.Context, raw []byte) (common.Hash, error)
	}
	// Vault is required for vault lanes.
	Vault vaultChain
	// Balances, Sender, Tokens, Transfers and Blocks are nil if the chain lacks these capabilities.
	Balances replica.BalancesReader
	Sender   interface {
		SendAll(ctx context.Context, raws [][]byte) ([]common.Hash, []error)
	}
	Tokens interface {
		HasToken(ctx context.Context, token common.Address) (bool, error)
	}
	Transfers interface {
		GasPaid(ctx context.Context, token, payer common.Address, from, to uint64) (uint256.Int, error)
		Income(ctx context.Context, tokens []common.Address, account common.Address, from, to uint64, counts func(common.Hash) bool) (uint256.Int, error)
	}
	Blocks interface {
		Receipts(ctx context.Context, txs []common.Hash) ([]tempo.TxResult, error)
		BlockGas(ctx context.Context, hash common.Hash) (used, limit uint64, err error)
	}

	// Seat returns this validator's seat in a committee, or false if it is not a member.
	Seat func(committee common.Hash) (Seat, bool)
	// Members returns the connection state of a committee's validators.
	Members func(committee common.Hash) []p2p.MemberInfo
	// Cosign collects a quorum's signatures of a vault batch.
	Cosign func(ctx context.Context, own Seat, list []fastpay.ID) (vaultlist.Signatures, error)
	// GetRecord and SetRecord read and write a single record in the validator's store.
	GetRecord func(prefix byte, into any) (found bool, err error)
	SetRecord func(prefix byte, record any, sync bool) error

	// CountRead counts a read of chain state in the validator's metrics.
	CountRead  func(what string, err error)
	Registerer prometheus.Registerer
	Tracer     *tracing.Tracer
}

type vaultChain interface {
	Accounts(ctx context.Context, block tempo.Header, token common.Address, lanes []tx76.Lane) ([]tempo.Account, []error)
	View(ctx context.Context, contract common.Address, input []byte) ([]byte, error)
}

// Seat is a validator's position in one committee.
type Seat struct {
	Committee *fastpay.Committee
	Index     int
}
