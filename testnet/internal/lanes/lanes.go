// Package lanes holds the properties in which testnets differ by their kind of lane.
package lanes

import (
	"crypto/ecdsa"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/crypto"
)

// Kind holds the properties of one kind of lane.
type Kind struct {
	// Fork is the hardfork of a development chain that supports the lanes.
	Fork devchain.Fork
	// OwnNodes means that each validator requires its own chain node.
	OwnNodes bool
	// TakeBack means that a payer cannot take certified money back, so a scene can show it trying.
	TakeBack bool
	// NodeKey selects a committee member's node key: the key of its chain node, its voter in the vault, or none.
	NodeKey func(chainNode, vaultVoter netfile.Key) netfile.Key
	// Complete writes the address of the network's contract, if any, into an otherwise complete network file.
	Complete func(f *netfile.File, c Contract) error
}

// Contract describes the vault of a new network.
type Contract struct {
	Version vault.Version // 0 selects the newest
	// Creator returns the account that will deploy the contract. It is called once, and only if there is a contract.
	Creator func() (*ecdsa.PrivateKey, error)
	// Salt is added to the end of the first epoch, on which the address of a version 2 vault depends.
	Salt uint32
}

var kinds = map[netfile.Lane]Kind{
	netfile.PaymentLane: {
		Fork: devchain.T12, Complete: noContract,
		NodeKey: func(_, _ netfile.Key) netfile.Key { return netfile.Key{} },
	},
	netfile.SubBlockLane: {
		Fork: devchain.T3, OwnNodes: true, Complete: noContract,
		NodeKey: func(chainNode, _ netfile.Key) netfile.Key { return chainNode },
	},
	netfile.VaultLane: {
		Fork: devchain.T12, TakeBack: true, Complete: addVault,
		NodeKey: func(_, vaultVoter netfile.Key) netfile.Key { return vaultVoter },
	},
}

// Of returns the properties of a kind of lane that [Check] accepts.
func Of(lane netfile.Lane) Kind { return kinds[lane] }

// Check returns an error if no testnet can have this combination of lane, vault version and fees.
func Check(lane netfile.Lane, version vault.Version, fees bool) error {
	switch _, known := kinds[lane]; {
	case !known:
		return fmt.Errorf("lane %q is unknown: use %q, %q or %q", lane, netfile.PaymentLane, netfile.VaultLane, netfile.SubBlockLane)
	case version > vault.V2:
		return fmt.Errorf("vault version %d is unknown: use %d or %d", version, vault.V1, vault.V2)
	case fees && (lane == netfile.SubBlockLane || version == vault.V1):
		return errors.New("fees require a payment lane or a version 2 vault")
	}
	return nil
}

func noContract(*netfile.File, Contract) error { return nil }

func addVault(f *netfile.File, c Contract) error {
	creator, err := c.Creator()
	if err != nil {
		return err
	}
	if c.Version == vault.V1 {
		f.Chain.Vault = VaultV1(creator)
		return nil
	}
	f.Committees[0].End += uint64(c.Salt)
	return SetVaultV2(f)
}

// VaultV1 returns the address of the contract that an account deploys with its first transaction.
func VaultV1(creator *ecdsa.PrivateKey) netfile.Address {
	return netfile.Address(crypto.CreateAddress(crypto.PubkeyToAddress(creator.PublicKey), 0))
}

// SetVaultV2 sets a file's vault to the version 2 contract that its first committee and its max_life determine.
func SetVaultV2(f *netfile.File) error {
	f.Chain.VaultVersion, f.Chain.Vault = uint64(vault.V2), netfile.Address(vault.Factory) // any address gives the same result
	rules, err := f.Rules()
	if err != nil {
		return err
	}
	f.Chain.Vault = netfile.Address(vaultlist.Address(rules.Committees()[0], rules.MaxLife()))
	return nil
}
