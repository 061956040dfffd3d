package fastpay

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"encoding/binary"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// Hashes of the contract's types and of what its members sign.
var (
	vaultDomain  = crypto.Keccak256Hash([]byte("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)"))
	vaultName    = crypto.Keccak256Hash([]byte("Allegro"))
	vaultPayment = crypto.Keccak256Hash([]byte(
		"Payment(bytes32 committee,address asset,address from,uint64 seq,address to,uint128 amount,bool payout,uint64 validBefore,Context context)" +
			vaultContextType))
	vaultPaymentV2 = crypto.Keccak256Hash([]byte(
		"Payment(bytes32 committee,address asset,address from,uint64 seq,address to,uint128 amount,uint128 fee,bool payout,uint64 validBefore,Context context)" +
			vaultContextType))
	vaultContext = crypto.Keccak256Hash([]byte(vaultContextType))
	noParents    = crypto.Keccak256Hash()

	vaultCommittee = crypto.Keccak256Hash([]byte("allegro/v1/vault/committee"))
	vaultVotes     = crypto.Keccak256Hash([]byte("allegro/v1/vault/votes"))
	vaultSuccessor = crypto.Keccak256Hash([]byte("allegro/v1/vault/successor"))
)

const vaultContextType = "Context(bytes32 prev,uint64 restart,bytes32[] parents,bytes32 note)"

// maxVaultMembers is how many members the contract counts.
const maxVaultMembers = 256

// NewVaultCommittee checks and builds a committee whose payments are in a version 1 vault. The NodeKey of each member is
// [VaultVoter] of its vote key.
func NewVaultCommittee(chainID, epoch, start, end uint64, vault common.Address, members []Member) (*Committee, error) {
	return newVaultCommittee(chainID, epoch, start, end, terms{vault: vault, version: 1}, members)
}

// NewVaultCommitteeV2 is [NewVaultCommittee] for a version 2 vault, whose payments can carry a fee.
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

// Vault is the contract that has the money of the committee's payments; the zero address if they are in ordinary
// accounts.
func (c *Committee) Vault() common.Address { return c.terms().vault }

// VaultVersion returns the version of the vault contract, 1 or 2. It returns 0 in ordinary accounts.
func (c *Committee) VaultVersion() int { return c.terms().version }

// VaultKey is the key by which a member votes where a contract reads that, made of its vote key.
func VaultKey(key ed25519.PrivateKey) (*ecdsa.PrivateKey, error) {
	secret := H(tagVaultKey, key.Seed())
	return crypto.ToECDSA(secret[:]) // one of 2^128 is none
}

// VaultVoter is what a committee says of such a key: its address, with zeros before.
func VaultVoter(key *ecdsa.PrivateKey) [32]byte {
	return addressWord(crypto.PubkeyToAddress(key.PublicKey))
}

// words joins what Solidity's abi.encode puts one after the other.
func abiWords(all ...common.Hash) []byte { return concatHashes(all) }

func addressWord(a common.Address) common.Hash { return common.BytesToHash(a[:]) }

func wordOf(x uint64) (h common.Hash) {
	binary.BigEndian.PutUint64(h[24:], x)
	return h
}

// VaultBody is the hash by which the contract knows all of a committee that it does not look at. In version 2 it
// leaves out the vault's address, which is derived from the first committee's hash.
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
	version := crypto.Keccak256Hash([]byte(fmt.Sprint(t.version)))
	return crypto.Keccak256Hash(abiWords(vaultDomain, vaultName, version, wordOf(chainID), addressWord(t.vault)))
}

// VaultContext is the hash of what the contract does not look at of a payment.
func (e *Envelope) VaultContext() common.Hash {
	parents := noParents
	if len(e.Parents) > 0 {
		parents = crypto.Keccak256Hash(concatHashes(e.Parents))
	}
	return crypto.Keccak256Hash(abiWords(vaultContext, e.Prev, wordOf(e.Restart), parents, e.Note))
}

// VaultSuccessorDigest is what members sign so that the contract knows who follows them.
func VaultSuccessorDigest(old, next common.Hash) common.Hash {
	return crypto.Keccak256Hash(abiWords(vaultSuccessor, old, next))
}

// SignForVault signs a digest in the short form of EIP-2098, which the contract takes: r, then s with the parity of y
// in its highest bit.
func SignForVault(digest common.Hash, key *ecdsa.PrivateKey) (signature [64]byte, err error) {
	long, err := crypto.Sign(digest[:], key)
	if err != nil {
		return signature, fmt.Errorf("signing for the vault: %w", err)
	}
	copy(signature[:], long)
	signature[32] |= long[64] << 7
	return signature, nil
}
