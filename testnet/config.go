package testnet

import (
	"crypto/ed25519"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/aggregator"
	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/link"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet/internal/lanes"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/holiman/uint256"
)

// Config describes a network. Start from [DefaultConfig].
type Config struct {
	Validators int
	Clients    []Account
	// MoreAccounts is the number of additional accounts per client, with equal balances; see [Config.MoreKeys].
	MoreAccounts int
	Aggregators  int
	BlockTime    time.Duration
	// Manual makes the embedded chain produce blocks only through [devchain.Chain.Mine]. BlockTime is then only the
	// block time that the peers expect.
	Manual bool
	// Wire delays and counts the traffic between peers. If it is nil, Place alone configures their connections.
	Wire *link.Wire
	// Join is the file of a network that runs elsewhere, on the chain of ChainURLs. No validators are started, and
	// Validators must be 0.
	Join *netfile.File
	// Lane is the network's kind of lane. With sub-block lanes the embedded chain runs a hardfork before T4, and has a
	// node for each validator.
	Lane netfile.Lane
	// VaultVersion is the version of the contract if Lane is a vault; 0 selects the newest.
	VaultVersion vault.Version
	// Fees are required of every payment; see [netfile.DefaultFees]. Sub-block lanes and version 1 vaults have none.
	Fees fastpay.Fees
	// OneHome chooses the clients' keys so that all their sub-block lanes have the same home validator. Payments
	// between them then settle in one block (section 4.7).
	OneHome bool
	// ChainURLs are the JSON-RPC endpoints of a running Tempo chain whose development accounts are funded. BlockTime
	// must be that chain's. Peers are assigned to the URLs round-robin, so each validator has its own node if there are
	// enough. If it is empty, the embedded chain is used.
	ChainURLs []string
	// Funded means that the accounts are already funded on that chain. Otherwise they are funded first, and the network
	// starts once that is final.
	Funded bool
	// Finality selects the blocks that count as final.
	Finality netfile.Finality
	// TakeBack makes the first payer of a scene try to take its money back between the QCs and the block. It requires a
	// vault. The payer's account then has a pending exit and cannot pay; see [Network.RenewPayer].
	TakeBack bool
	// Faucet deposits money of the development account into the vault, if there is one; see [FaucetHolder].
	Faucet bool
	// Salt is mixed into all account keys, so that networks on a shared chain have different accounts.
	Salt string
	// Dir holds one directory per peer.
	Dir string
	// Version is the program version that peers announce.
	Version string
	// Seed seeds the network's random numbers.
	Seed uint64
	// Now is the clock of every peer and of the chain.
	Now func() time.Time
	// FS returns a peer's file system.
	FS func(name string) vfs.FS
	// Tracer returns a peer's tracer. If it is nil, nothing is traced.
	Tracer func(name string, role p2p.Role) (*tracing.Tracer, error)
	// Place sets a peer's identity, listen addresses and transport.
	Place func(name string, cfg *p2p.Config)
	// Addresses returns a validator's addresses, if they are known in advance. If it is nil, validators start one after
	// another, and each receives the addresses of the earlier ones.
	Addresses func(name string) []string

	// EditFile and the following functions, if not nil, modify a configuration before it is used. Tests inject faults
	// with them. Fees and the vault's address are written into the file after EditFile, because the address depends on
	// the rest of the file.
	EditFile       func(f *netfile.File)
	EditChain      func(cfg *devchain.Config)
	EditPeer       func(name string, cfg *peer.Config)
	EditValidator  func(name string, cfg *validator.Config)
	EditClient     func(name string, cfg *client.Config)
	EditAggregator func(name string, cfg *aggregator.Config)
	// DialEmbedded connects a peer to the embedded chain, so that tests can observe or refuse its
	// requests. nil connects the peer directly.
	DialEmbedded func(name string, chain *devchain.Chain, options tempo.Options) *tempo.Chain
}

// Account is a client with its initial balance, in token units.
type Account struct {
	Name    string
	Balance uint64
}

// Dollar is one dollar of the asset, in token units.
const Dollar = 1_000_000

// Asset is the token that the network pays in.
var Asset = tempo.PathUSD

// FeeToken pays for the sponsors' gas. It is the only one of Tempo's own tokens that exists on all its networks.
var FeeToken = tempo.PathUSD

const (
	// BaseFee is Tempo's base fee from T1 to T6, in attodollars per gas. The embedded chain uses it with sub-block
	// lanes.
	BaseFee = 20_000_000_000
	// SponsorBalance pays for over ten million payments.
	SponsorBalance = 1_000_000 * Dollar
)

// DefaultConfig returns the demo's network on loopback: Alice has $15, Bob and Carol have $5 each, Dave and Edgar are
// the validators, and the block time is 5 s.
func DefaultConfig() Config {
	return Config{
		Validators:  2,
		Clients:     SceneAccounts(2),
		Aggregators: 1,
		BlockTime:   5 * time.Second,
		Lane:        netfile.PaymentLane,
		Finality:    netfile.Finalized,
		Version:     "dev",
		Seed:        1,
		Now:         time.Now,
		FS:          func(string) vfs.FS { return vfs.Default },
		Place:       PlaceOnLoopback,
	}
}

// SceneAccounts returns the clients for a scene of hops payments of $10. The first holds $15, and the others $5.
func SceneAccounts(hops int) []Account {
	accounts := make([]Account, hops+1)
	for i := range accounts {
		accounts[i] = Account{nameOf(clientNames, "client", i), 5 * Dollar}
	}
	accounts[0].Balance = 15 * Dollar
	return accounts
}

// PlaceOnLoopback makes a peer listen on free loopback ports, TCP first. All but clients also listen for browsers.
func PlaceOnLoopback(name string, cfg *p2p.Config) {
	cfg.Identity = p2p.IdentityFromSeed("testnet/" + name)
	cfg.Listen = []string{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"}
	cfg.Browser = cfg.Role != p2p.RoleClient
}

// Validate returns an error for the first invalid or missing field.
func (c *Config) Validate() error {
	laneErr := lanes.Check(c.Lane, c.VaultVersion, !c.Fees.IsZero())
	switch {
	case c.Join != nil && (c.Validators != 0 || len(c.ChainURLs) == 0 || !c.Funded):
		return errors.New("testnet: Join requires ChainURLs and Funded, and Validators must be 0")
	case c.Join == nil && c.Validators < 1 || c.Validators > 100:
		return fmt.Errorf("testnet: %d validators: must be between 1 and 100", c.Validators)
	case len(c.Clients) < 1 || len(c.Clients) > 100:
		return fmt.Errorf("testnet: %d clients: must be between 1 and 100", len(c.Clients))
	case CheckBlockTime(c.BlockTime) != nil:
		return fmt.Errorf("testnet: %w", CheckBlockTime(c.BlockTime))
	case c.Manual && len(c.ChainURLs) > 0:
		return errors.New("testnet: Manual requires the embedded chain: remove ChainURLs")
	case laneErr != nil:
		return fmt.Errorf("testnet: %w", laneErr)
	case c.OneHome && c.Lane != netfile.SubBlockLane:
		return fmt.Errorf("testnet: a common home validator requires lane %q", netfile.SubBlockLane)
	case c.TakeBack && !c.kind().TakeBack:
		return fmt.Errorf("testnet: outside a vault, a payer can take its money back: use lane %q", netfile.VaultLane)
	case c.Dir == "":
		return errors.New("testnet: Dir is required")
	case c.Now == nil || c.FS == nil || c.Place == nil:
		return errors.New("testnet: Now, FS and Place are required: start from DefaultConfig")
	}
	return nil
}

// CheckBlockTime calls [netfile.CheckBlockTime].
func CheckBlockTime(t time.Duration) error { return netfile.CheckBlockTime(t) }

// NewCommittee returns the first committee of a new testnet, without times and members.
func NewCommittee(lane netfile.Lane) netfile.Committee {
	return netfile.Chain{ID: devchain.DefaultConfig().ChainID, Lane: lane}.FirstCommittee()
}

// NewFile returns a testnet's network file without a committee. The block time must pass [CheckBlockTime].
func NewFile(lane netfile.Lane, blockTime time.Duration) *netfile.File {
	f := netfile.New(netfile.Params{Name: "testnet", ChainID: devchain.DefaultConfig().ChainID, Lane: lane, BlockTime: blockTime})
	f.Assets[0].Address, f.Fees.FeeToken = netfile.Address(Asset), netfile.Address(FeeToken)
	if lane == netfile.SubBlockLane {
		f.Fees.MaxFeePerGas[0] = netfile.Amount(*uint256.NewInt(2 * BaseFee))
	}
	return f
}

// SetMaxLife sets the maximum lifetime of payments, in whole seconds, and lowers the limits that depend on it. It is
// also the minimum delay of a committee change. 0 changes nothing.
func SetMaxLife(f *netfile.File, life time.Duration) {
	if life != 0 {
		f.SetMaxLife(life)
	}
}

// file returns the network file for a chain, without addresses and without the terms that setTerms adds.
func (c *Config) file(chainID uint64) *netfile.File {
	f := NewFile(c.Lane, c.BlockTime)
	ForChain(f, chainID, c.Finality)
	committee := NewCommittee(c.Lane)
	committee.End = 1 << 40
	for i := range c.Validators {
		name := ValidatorName(i)
		member := netfile.Member{Name: name, Weight: 1, Sponsor: netfile.Address(addressOf(c.accountKey("sponsor", name)))}
		copy(member.Key[:], VoteKey(name).Public().(ed25519.PublicKey))
		member.NodeKey = c.kind().NodeKey(nodeKey(name), vaultMember(name))
		committee.Members = append(committee.Members, member)
	}
	f.Committees = []netfile.Committee{committee}
	if c.EditFile != nil {
		c.EditFile(f)
	}
	return f
}

// jitter returns one peer's source of random numbers.
func (c *Config) jitter(name string) func() float64 {
	seed := keySeed("jitter", name)
	var mu sync.Mutex // guards source
	source := rand.New(rand.NewPCG(c.Seed, binary.BigEndian.Uint64(seed[:])))
	return func() float64 {
		mu.Lock()
		defer mu.Unlock()
		return source.Float64()
	}
}
