package validator

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// The interfaces in this file are capabilities: methods that a [Chain] or a [Signer] has in addition to the required
// ones. [tempo.Chain] and [KeySigner] have all that they need, and so does a wrapper that embeds one of these types. A
// wrapper that embeds only the interface Chain or Signer hides them.
//
// [New] fails if the network requires a missing capability, reports the health condition "capabilities" if a missing
// one disables a feature, and logs the others.

// AccountsReader is a [Chain] that reads many lanes in one request. Without it, lanes are read one by one.
type AccountsReader interface {
	// Accounts returns an account and an error for each lane.
	Accounts(ctx context.Context, block tempo.Header, token common.Address, lanes []tx76.Lane) ([]tempo.Account, []error)
}

// BatchSender is a [Chain] that sends many transactions in one request. Without it, they are sent one by one.
type BatchSender interface {
	// SendAll submits transactions in order, and returns a hash and an error for each.
	SendAll(ctx context.Context, raws [][]byte) ([]common.Hash, []error)
}

// TokenFinder is a [Chain] that reports whether a token exists. Without it, a missing fee token is not diagnosed.
type TokenFinder interface {
	HasToken(ctx context.Context, token common.Address) (bool, error)
}

// TransferReader is a [Chain] that sums an account's transfers. Without it, [Settlement.Budget] is not enforced.
type TransferReader interface {
	// GasPaid returns the amount that an account paid for gas in a range of blocks.
	GasPaid(ctx context.Context, token, payer common.Address, from, to uint64) (uint256.Int, error)
	// Income returns the amount that an account received from selected transactions in a range of blocks.
	Income(ctx context.Context, tokens []common.Address, account common.Address, from, to uint64, counts func(common.Hash) bool) (uint256.Int, error)
}

// MemoReader is a [Chain] that reads transfers with memos, which carry the operators' approvals of a new committee.
// Without it, the validator takes no part in committee changes.
type MemoReader interface {
	// Memos returns the transfers with a memo that an account received in a range of blocks.
	Memos(ctx context.Context, token, account common.Address, from, to uint64) ([]tempo.Memo, error)
}

// VaultChain is a [Chain] that can query a vault contract. A network with a vault requires it.
type VaultChain interface {
	AccountsReader
	// View returns the result of a contract call at the newest block.
	View(ctx context.Context, contract common.Address, input []byte) ([]byte, error)
	// ViewAt returns the result of a contract call at the given block.
	ViewAt(ctx context.Context, block tempo.Header, contract common.Address, input []byte) ([]byte, error)
}

// BlockInspector is a [Chain] that shows the outcome of a vault's settlement batches. Without it, every batch that does
// not settle its payments counts as displaced by other transactions, which raises the tip.
type BlockInspector interface {
	// Receipts returns a receipt for each transaction.
	Receipts(ctx context.Context, txs []common.Hash) ([]tempo.TxResult, error)
	// BlockGas returns the gas that a block used, and its gas limit.
	BlockGas(ctx context.Context, hash common.Hash) (used, limit uint64, err error)
}

// VaultSigner is a [Signer] that also signs with the kind of key that a vault contract verifies (section 11). A network
// with a vault requires it, and never calls SignBatch.
type VaultSigner interface {
	// SignVaultVotes signs a Merkle root over count tx ids; see [fastpay.Committee.SignRoot].
	SignVaultVotes(ctx context.Context, committee *fastpay.Committee, count int, root common.Hash) ([]byte, error)
	// SignList signs payments that are settled together; see [fastpay.Committee.SignList].
	SignList(ctx context.Context, committee *fastpay.Committee, list []fastpay.ID) ([64]byte, error)
}

// PaymentSigner is a [Signer] that checks the payments for which it signs, as package signer does. It replaces SignBatch
// and [VaultSigner]. An error of SignPayments stops the validator's signing, so it should retry temporary failures.
type PaymentSigner interface {
	// SignPayments signs the Merkle root of the payments' ids; see [fastpay.Committee.SignRoot].
	SignPayments(ctx context.Context, committee *fastpay.Committee, payments []fastpay.Envelope) ([]byte, error)
	// SignSettlement signs payments that a vault settles together; see [fastpay.Committee.SignList].
	SignSettlement(ctx context.Context, committee *fastpay.Committee, batch SettlementBatch) ([64]byte, error)
}

// SettlementBatch is the content of a settlement batch, with the [fastpay.Board.Certification] of each payment for which
// the validator has not voted.
type SettlementBatch struct {
	Payments []fastpay.Envelope
	QCs      []*fastpay.QC
	Between  []fastpay.Envelope
}

// SuccessionSigner is a [Signer] that signs committee changes. Without it, the validator cannot propose a committee,
// and the other validators must sign the succession.
type SuccessionSigner interface {
	// SignSuccession signs [fastpay.SuccessionDigest].
	SignSuccession(ctx context.Context, committee, proposal common.Hash) ([]byte, error)
	// SignProposal signs [fastpay.ProposalDigest].
	SignProposal(ctx context.Context, content []byte) ([]byte, error)
}

// VaultSuccessionSigner is a [SuccessionSigner] that also signs the part of a succession vote that a vault contract
// verifies. Without it, the validator signs no succession in a network with a vault.
type VaultSuccessionSigner interface {
	SuccessionSigner
	// SignVaultSuccessor signs [fastpay.VaultSuccessorDigest].
	SignVaultSuccessor(ctx context.Context, committee, successor common.Hash) ([]byte, error)
}

// capabilities holds the capabilities of the configured chain and signer. A field is nil if its capability is missing or
// the network does not use it.
type capabilities struct {
	accounts   AccountsReader
	tempoChain *tempo.Chain // checks many transfers at once, and reads lanes without a search
	balances   replica.BalancesReader
	sender     BatchSender
	tokens     TokenFinder
	transfers  TransferReader
	memos      memoPager
	vault      VaultChain
	blocks     BlockInspector

	localKey       *KeySigner // its signatures need no verification
	payments       PaymentSigner
	vaultSigner    VaultSigner
	successions    SuccessionSigner
	signVotes      func(ctx context.Context, c *fastpay.Committee, count int, root common.Hash) ([]byte, error)
	signSuccession func(ctx context.Context, p *fastpay.Proposal) ([]byte, error)

	missing []string // descriptions of missing capabilities that disable a feature
	slower  []string // descriptions of missing capabilities that have an equivalent fallback
}

// resolve returns value as the capability T. If value is not a T, resolve returns nil and describes that in missing.
func resolve[T any](value any, missing *[]string, methods, effect string) T {
	capability, ok := value.(T)
	if !ok {
		*missing = append(*missing, fmt.Sprintf("%T is not a %v (%s), so %s", value, reflect.TypeFor[T](), methods, effect))
	}
	return capability
}

// resolveCapabilities finds the capabilities of a configuration. It returns an error if a required one is missing.
func resolveCapabilities(cfg *Config) (c capabilities, err error) {
	c.accounts = resolve[AccountsReader](cfg.Chain, &c.slower, "Accounts", "lanes are read one by one")
	if chain, ok := cfg.Chain.(*tempo.Chain); ok { // a wrapper may override Accounts, CanTransfer or BalanceAt, which these would bypass
		c.tempoChain, c.balances = chain, chain
	}
	c.sender = resolve[BatchSender](cfg.Chain, &c.slower, "SendAll", "transactions are sent one by one")
	c.tokens = resolve[TokenFinder](cfg.Chain, &c.missing, "HasToken", "a missing fee token is not diagnosed")
	c.transfers = resolve[TransferReader](cfg.Chain, &c.missing, "GasPaid, Income", "the hourly budget is not enforced")
	if cfg.Successions != nil {
		c.memos = pagerOf(resolve[MemoReader](cfg.Chain, &c.missing, "Memos", "this validator takes no part in committee changes"))
		c.successions = resolve[SuccessionSigner](cfg.Signer, &c.missing, "SignSuccession, SignProposal", "this validator cannot propose or sign committee changes")
	}
	c.payments, _ = cfg.Signer.(PaymentSigner)
	c.localKey, _ = cfg.Signer.(*KeySigner)
	if cfg.Rules.LaneKind() == fastpay.VaultLane {
		err = c.resolveVault(cfg)
		return c, err
	}
	c.signVotes = func(ctx context.Context, committee *fastpay.Committee, count int, root common.Hash) ([]byte, error) {
		return cfg.Signer.SignBatch(ctx, committee.ID(), count, root)
	}
	if signer := c.successions; signer != nil {
		c.signSuccession = func(ctx context.Context, p *fastpay.Proposal) ([]byte, error) {
			return signer.SignSuccession(ctx, p.Predecessor(), p.Hash())
		}
	}
	return c, nil
}

func (c *capabilities) resolveVault(cfg *Config) error {
	var ok bool
	if c.vaultSigner, ok = cfg.Signer.(VaultSigner); ok {
		c.signVotes = c.vaultSigner.SignVaultVotes
	} else if c.payments == nil {
		return errors.New("validator: a network with a vault requires Config.Signer to be a validator.VaultSigner (SignVaultVotes, SignList)")
	}
	if c.vault, ok = cfg.Chain.(VaultChain); !ok {
		return errors.New("validator: a network with a vault requires Config.Chain to be a validator.VaultChain (Accounts, View, ViewAt)")
	}
	c.blocks = resolve[BlockInspector](cfg.Chain, &c.missing, "Receipts, BlockGas", "a reverted settlement batch raises the tip and is not split")
	if c.successions == nil {
		return nil
	}
	if signer := resolve[VaultSuccessionSigner](cfg.Signer, &c.missing, "SignVaultSuccessor", "this validator cannot sign committee changes"); signer != nil {
		c.signSuccession = func(ctx context.Context, p *fastpay.Proposal) ([]byte, error) {
			forPeers, err := signer.SignSuccession(ctx, p.Predecessor(), p.Hash())
			if err != nil {
				return nil, err
			}
			forVault, err := signer.SignVaultSuccessor(ctx, p.Predecessor(), p.Committee().ID())
			return slices.Concat(forPeers, forVault), err
		}
	}
	return nil
}

// report logs the missing capabilities, and registers a failing health condition if they disable a feature.
func (c *capabilities) report(r *health.Registry) {
	for _, text := range c.slower {
		logger.Infow("an optional capability is missing", "detail", text)
	}
	if len(c.missing) == 0 {
		return
	}
	text := strings.Join(c.missing, "; ")
	logger.Warnw("missing capabilities disable features of this validator", "detail", text)
	r.Register("capabilities", func(health.Severity) health.Finding {
		return health.Bad(health.Degraded, "add the methods to Config.Chain or Config.Signer, for example by embedding *tempo.Chain or *validator.KeySigner", "%s", text)
	})
}
