package fastpay

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"encoding/binary"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// EIP-712 type hashes and domain tags, as the contract defines them.
var (
	vaultDomain  = keccak256([]byte("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)"))
	vaultName    = keccak256([]byte("Allegro"))
	vaultPayment = keccak256([]byte(
		"Payment(bytes32 committee,address asset,address from,uint64 seq,address to,uint128 amount,bool payout,uint64 validBefore,Context context)" +
			vaultContextType))
	vaultPaymentV2 = keccak256([]byte(
		"Payment(bytes32 committee,address asset,address from,uint64 seq,address to,uint128 amount,uint128 fee,bool payout,uint64 validBefore,Context context)" +
			vaultContextType))
	vaultContext = keccak256([]byte(vaultContextType))
	noParents    = keccak256()

	vaultCommittee = keccak256([]byte("allegro/v1/vault/committee"))
	vaultVotes     = keccak256([]byte("allegro/v1/vault/votes"))
	vaultSuccessor = keccak256([]byte("allegro/v1/vault/successor"))
)

const vaultContextType = "Context(bytes32 prev,uint64 restart,bytes32[] parents,bytes32 note)"

// maxVaultMembers is the size of the largest committee that the contract supports.
const maxVaultMembers = 256

// NewVaultCommittee validates and builds a committee for a version 1 vault. Each member's NodeKey is the [VaultVoter]
// of its [VaultKey].
func NewVaultCommittee(chainID, epoch, start, end uint64, vault common.Address, members []Member) (*Committee, error) {
	return newVaultCommittee(chainID, epoch, start, end, terms{vault: vault, version: 1}, members)
}

// NewVaultCommitteeV2 is like [NewVaultCommittee] for a version 2 vault, whose payments can carry a fee.
func NewVaultCommitteeV2(chainID, epoch, start, end uint64, vault common.Address, members []Member) (*Committee, error) {
	return newVaultCommittee(chainID, epoch, start, end, terms{vault: vault, version: 2}, members)
}

func newVaultCommittee(chainID, epoch, start, end uint64, t terms, members []Member) (*Committee, error) {
	c, err := newCommittee(vaultScheme{}, committeeBody{chainID, epoch, start, end, VaultLane, members, nil})
	if err != nil {
		return nil, err
	}
	if t.vault == (common.Address{}) {
		return nil, fmt.Errorf("committee: the vault address is missing")
	}
	if len(members) > maxVaultMembers {
		return nil, fmt.Errorf("committee: %d members: a vault supports at most %d", len(members), maxVaultMembers)
	}
	seen := make(map[[32]byte]bool, len(members))
	for i, m := range members {
		switch {
		case addressWord(common.Address(m.NodeKey[12:])) != common.Hash(m.NodeKey) || m.NodeKey == [32]byte{}:
			return nil, fmt.Errorf("committee: member %d: the node key must be its voting address", i)
		case seen[m.NodeKey]:
			return nil, fmt.Errorf("committee: member %d has the same voting address as another member", i)
		case m.Weight >= 1<<32:
			return nil, fmt.Errorf("committee: member %d has weight %d: must be below 2^32 in a vault", i, m.Weight)
		}
		seen[m.NodeKey] = true
	}
	t.gas = defaultGas
	return c.withTerms(t)
}

// Vault returns the address of the contract that holds the network's money, or the zero address in ordinary accounts.
func (c *Committee) Vault() common.Address { return c.terms().vault }

// VaultVersion returns the version of the vault contract, 1 or 2. It returns 0 in ordinary accounts.
func (c *Committee) VaultVersion() int { return c.terms().version }

// VaultKey derives from a vote key the secp256k1 key with which the validator votes in a vault.
func VaultKey(key ed25519.PrivateKey) (*ecdsa.PrivateKey, error) {
	return crypto.ToECDSA(vaultSecret(key).Bytes()) // fails with a probability of 2^-128
}

func vaultSecret(key ed25519.PrivateKey) common.Hash { return H(tagVaultKey, key.Seed()) }

// VaultVoter returns the NodeKey for a [VaultKey]: its address, left-padded with zeros.
func VaultVoter(key *ecdsa.PrivateKey) [32]byte {
	return addressWord(crypto.PubkeyToAddress(key.PublicKey))
}

// abiWords concatenates 32-byte words like Solidity's abi.encode.
func abiWords(all ...common.Hash) []byte { return appendConcatenated(nil, all) }

func addressWord(a common.Address) common.Hash { return common.BytesToHash(a[:]) }

func wordOf(x uint64) (h common.Hash) {
	binary.BigEndian.PutUint64(h[24:], x)
	return h
}

// VaultBody returns the hash of the whole committee, which commits the contract to the fields that it does not
// interpret. In version 2 it leaves out the vault's address, which is derived from the first committee's hash.
func (c *Committee) VaultBody() common.Hash {
	body := c.body
	if c.VaultVersion() == 2 {
		t := *body.Terms
		t.vault = common.Address{}
		body.Terms = &t
	}
	return H(tagCommittee, encode(&body))
}

func domainOf(chainID uint64, t *terms) common.Hash {
	version := keccak256([]byte(fmt.Sprint(t.version)))
	return hashWords(vaultDomain, vaultName, version, wordOf(chainID), addressWord(t.vault))
}

// VaultContext returns the hash of the payment's fields that the contract does not interpret.
func (e *Envelope) VaultContext() common.Hash {
	parents := noParents
	if len(e.Parents) > 0 {
		parents = hashWords(e.Parents...)
	}
	return hashWords(vaultContext, e.Prev, wordOf(e.Restart), parents, e.Note)
}

// VaultSuccessorDigest returns the digest that validators sign to register the next committee with the contract.
func VaultSuccessorDigest(old, next common.Hash) common.Hash {
	return hashWords(vaultSuccessor, old, next)
}

// SignForVault signs a digest in the compact form of EIP-2098, which the contract requires: r, then s with the parity
// of y in its highest bit.
func SignForVault(digest common.Hash, key *ecdsa.PrivateKey) (signature [64]byte, err error) {
	long, err := crypto.Sign(digest[:], key)
	if err != nil {
		return signature, fmt.Errorf("signing for the vault: %w", err)
	}
	copy(signature[:], long)
	signature[32] |= long[64] << 7
	return signature, nil
}
