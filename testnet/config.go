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
	// MoreAccounts is the number of further accounts of each client, with as much money; see
	// [Config.MoreKeys].
	MoreAccounts int
	Aggregators  int
	BlockTime    time.Duration
	// Manual leaves the embedded chain's blocks to [devchain.Chain.Mine], and BlockTime is
	// what the peers expect.
	Manual bool
	// Wire is what lies between the peers. nil: their connections are what Place makes them.
	Wire *link.Wire
	// Join is the file of a network that runs elsewhere, on the chain of ChainURLs: its
	// validators are not started then, and Validators is 0.
	Join *netfile.File
	// Lane is the kind of the network's lanes. With sub-block lanes the embedded chain
	// is one before T4, which has a node for each validator.
	Lane netfile.Lane
	// VaultVersion is the version of the contract if Lane is a vault; 0 selects the newest.
	VaultVersion vault.Version
	// Fees are required of every payment; see [netfile.DefaultFees]. Sub-block lanes and version 1 vaults have none.
	Fees fastpay.Fees
	// OneHome chooses the keys of all clients so that their sub-block lanes have one
	// home: what they pay each other with settles in one block then (section 4.7).
	OneHome bool
	// ChainURLs are the JSON-RPC of nodes of a running Tempo chain whose development
	// accounts hold money; BlockTime is that chain's. The peers take them in turn, so
	// that with as many as there are validators each of these has a node of its own.
	// Empty: the embedded chain.
	ChainURLs []string
	// Funded says that the accounts hold their money on that chain already. Otherwise
	// they are given it, and the network starts when a finalized block has that.
	Funded bool
	// Finality says which blocks of the chain count as final.
	Finality netfile.Finality
	// TakeBack lets the first payer of a scene try to take its money back between the QCs and the block, where that is in
	// a vault. Its account has asked to leave the vault then, and pays nobody any more: see [Network.RenewPayer].
	TakeBack bool
	// Faucet gives the development account money in the vault, if there is one: see [FaucetHolder].
	Faucet bool
	// Salt goes into the keys of all accounts: on a chain that others use, each network
	// has accounts of its own.
	Salt string
	// Dir holds one folder per peer.
	Dir string
	// Version is the program's, as peers tell it.
	Version string
	// Seed makes the random numbers of this network.
	Seed uint64
	// Now is the clock of every peer and of the chain.
	Now func() time.Time
	// FS returns a peer's file system.
	FS func(name string) vfs.FS
	// Tracer returns what records a peer's spans. nil: nothing is traced.
	Tracer func(name string, role p2p.Role) (*tracing.Tracer, error)
	// Place puts a peer on its host: it sets identity, listen addresses and
	// transport.
	Place func(name string, cfg *p2p.Config)
	// Addresses returns where a validator listens, if that is known before it
	// runs. nil: validators start one after another and tell.
	Addresses func(name string) []string

	// EditFile and those below change what a network is made of before it is used:
	// tests put faults in there. nil: nothing is changed. Fees and the vault's address are
	// written into the file after EditFile, because the address depends on the rest.
	EditFile       func(f *netfile.File)
	EditChain      func(cfg *devchain.Config)
	EditValidator  func(name string, cfg *validator.Config)
	EditClient     func(name string, cfg *client.Config)
	EditAggregator func(name string, cfg *aggregator.Config)
	// DialEmbedded connects a peer to the embedded chain, so that tests can observe or refuse its
	// requests. nil connects the peer directly.
	DialEmbedded func(name string, chain *devchain.Chain, options tempo.Options) *tempo.Chain
}

// Account is a client with what it holds at genesis, in units of the asset.
type Account struct {
	Name    string
	Balance uint64
}

// Dollar is one unit of the asset in token units.
const Dollar = 1_000_000

// Asset is the token that the network pays in.
var Asset = tempo.PathUSD

// FeeToken is what sponsors pay fees in. Of Tempo's own tokens it is the only one on all of its networks.
var FeeToken = tempo.PathUSD

const (
	// BaseFee is what Tempo charged from T1 to T6, in attodollars per gas, and with it the embedded chain
	// that has sub-block lanes.
	BaseFee = 20_000_000_000
	// SponsorBalance pays for over ten million payments.
	SponsorBalance = 1_000_000 * Dollar
)

// DefaultConfig is the scene of the demo on loopback: Alice has $15, Bob and
// Carol $5, Dave and Edgar validate, and a block comes every 5 s.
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

// SceneAccounts are the clients of a chain of hops payments of $10: the first
// holds $15, the others $5.
func SceneAccounts(hops int) []Account {
	accounts := make([]Account, hops+1)
	for i := range accounts {
		accounts[i] = Account{nameOf(clientNames, "client", i), 5 * Dollar}
	}
	accounts[0].Balance = 15 * Dollar
	return accounts
}

// PlaceOnLoopback lets a peer listen on free loopback ports, TCP first, and a validator
// or an aggregator listen for browsers too.
func PlaceOnLoopback(name string, cfg *p2p.Config) {
	cfg.Identity = p2p.IdentityFromSeed("testnet/" + name)
	cfg.Listen = []string{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"}
	cfg.Browser = cfg.Role != p2p.RoleClient
}

// Validate reports the first thing that a network cannot be made with.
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

// CheckBlockTime reports why a network cannot have blocks of a time; nil if it can. Network files
// count whole seconds, and say 1 where more than one block comes in a second.
func CheckBlockTime(t time.Duration) error { return netfile.CheckBlockTime(t) }

// NewCommittee returns the first committee of a new network, still without time and members.
func NewCommittee(lane netfile.Lane) netfile.Committee {
	return netfile.Chain{ID: devchain.DefaultConfig().ChainID, Lane: lane}.FirstCommittee()
}

// NewFile returns the network file of a testnet with lanes of a kind and blocks of a
// time that [CheckBlockTime] allows, still without a committee.
func NewFile(lane netfile.Lane, blockTime time.Duration) *netfile.File {
	f := netfile.New(netfile.Params{Name: "testnet", ChainID: devchain.DefaultConfig().ChainID, Lane: lane, BlockTime: blockTime})
	f.Assets[0].Address, f.Fees.FeeToken = netfile.Address(Asset), netfile.Address(FeeToken)
	if lane == netfile.SubBlockLane {
		f.Fees.MaxFeePerGas[0] = netfile.Amount(*uint256.NewInt(2 * BaseFee))
	}
	return f
}

// SetMaxLife lets payments live for a time at most, and others of a network's times follow: another committee can
// take over that long after it was chosen. It is in whole seconds; 0 changes nothing.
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
		copy(member.Key[:], voteKey(name).Public().(ed25519.PublicKey))
		member.NodeKey = c.kind().NodeKey(nodeKey(name), vaultMember(name))
		committee.Members = append(committee.Members, member)
	}
	f.Committees = []netfile.Committee{committee}
	if c.EditFile != nil {
		c.EditFile(f)
	}
	return f
}

// jitter returns the random numbers of one peer.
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
