package vault

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	contract "github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Config configures a [Client].
type Config struct {
	Network *netfile.File
	// Rules are the network's rules, including committee changes that the file lacks. If nil, they are derived from Network.
	Rules *fastpay.Rules
	// Chain must have been dialed with the network's vault in [tempo.Options].
	Chain   *tempo.Chain
	Account common.Address
	// Key returns the account's key. It is called only when there is something to sign, and may prompt for a password.
	Key func() (*ecdsa.PrivateKey, error)
	// Budget limits the chain fees that the account pays. If nil, only its balance does.
	Budget Budget
	// Notify receives warnings and progress messages for the user. It may be nil.
	Notify func(message string)
	// AwaitFinal waits until the block with a number is final for the caller. Deposits, exits and settlements call it
	// before they return, because payments rely only on final blocks. If nil, they poll the chain node.
	AwaitFinal func(ctx context.Context, block uint64) error
	// RecordDeposit is called before a deposit is sent, which it prevents by returning an error. A program that stores the
	// arguments can call [Client.Await] after a crash, instead of depositing twice. It may be nil.
	RecordDeposit func(Deposit, tempo.Pending) error
}

// Client sends the transactions of one account to a vault. It is safe for concurrent use if the functions and the budget
// in its [Config] are.
type Client struct {
	cfg      Config
	address  common.Address // of the vault
	version  contract.Version
	feeToken common.Address
}

// New returns a client. It does not contact the chain.
func New(cfg Config) (_ *Client, err error) {
	if cfg.Network == nil || cfg.Chain == nil || cfg.Key == nil {
		return nil, errors.New("vault: Network, Chain and Key are required")
	}
	if cfg.Network.Chain.Lane != netfile.VaultLane {
		return nil, errorf(ErrInvalid, "network %s has no vault: its money is in ordinary accounts", cfg.Network.Name)
	}
	if cfg.Rules == nil {
		if cfg.Rules, err = cfg.Network.Rules(); err != nil {
			return nil, err
		}
	}
	if cfg.Notify == nil {
		cfg.Notify = func(string) {}
	}
	if cfg.AwaitFinal == nil {
		cfg.AwaitFinal = pollFinal(cfg.Chain, cfg.Network.Chain.Finality)
	}
	if cfg.RecordDeposit == nil {
		cfg.RecordDeposit = func(Deposit, tempo.Pending) error { return nil }
	}
	first := cfg.Rules.Committees()[0]
	return &Client{cfg: cfg, address: first.Vault(), version: vaultlist.VersionOf(first), feeToken: common.Address(cfg.Network.Fees.FeeToken)}, nil
}

// Address returns the address of the vault.
func (c *Client) Address() common.Address { return c.address }

// Account is an owner's state in the vault, for one asset.
type Account struct {
	Balance  uint256.Int // in token units
	Next     uint64      // seq of the next payment
	ExitTime uint64      // chain time from which a requested exit can be completed; 0 if none is pending
}

// Account reads an owner's state in the vault at the latest block.
func (c *Client) Account(ctx context.Context, asset, owner common.Address) (Account, error) {
	head, err := c.cfg.Chain.Header(ctx, tempo.Latest)
	if err != nil {
		return Account{}, err
	}
	return c.accountAt(ctx, head, asset, owner)
}

func (c *Client) accountAt(ctx context.Context, block tempo.Header, asset, owner common.Address) (Account, error) {
	answer, err := c.cfg.Chain.ViewAt(ctx, block, c.address, contract.EncodeAccount(asset, owner))
	if err != nil {
		return Account{}, err
	}
	a, err := contract.DecodeAccount(answer)
	if err != nil {
		return Account{}, err
	}
	return Account{Balance: *uint256.MustFromBig(a.Balance), Next: a.Next, ExitTime: a.Exit}, nil
}

// Outside reads an owner's balance of a token outside the vault at the latest block.
func (c *Client) Outside(ctx context.Context, token, owner common.Address) (uint256.Int, error) {
	head, err := c.cfg.Chain.Header(ctx, tempo.Latest)
	if err != nil {
		return uint256.Int{}, err
	}
	return c.cfg.Chain.BalanceAt(ctx, head.Number, head.Hash, token, owner)
}

func (c *Client) notify(format string, args ...any) { c.cfg.Notify(fmt.Sprintf(format, args...)) }

// formatFee formats units of the fee token.
func formatFee(units *uint256.Int) string { return netfile.FormatAmount(*units, tempo.Decimals) }
