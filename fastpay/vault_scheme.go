package fastpay

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"encoding/binary"
	"math/big"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// vaultScheme keeps the money in a vault: a contract that executes only certified payments (section 11). Payers and
// validators therefore sign in formats that the contract can verify.
type vaultScheme struct{}

var vaultTraits = traits{
	// The contract builds this tree. It needs no domain tags, because the contract computes each leaf from a payment,
	// and a leaf's preimage cannot be mistaken for a node's.
	merkle: merkleHasher{
		leaf: func(id ID) common.Hash { return id },
		node: func(left, right common.Hash) common.Hash { return keccak256(left[:], right[:]) },
	},
	successionVoteSize: 2 * ed25519.SignatureSize,
	guarantee:          "secured", risk: securedRisk,
	slotsReserved: true, needsOwnQC: true, balanceReliable: true, policyFirst: true,
}

func (vaultScheme) traits() traits { return vaultTraits }

// setID computes the id exactly as the contract does.
func (vaultScheme) setID(c *Committee) {
	const membersOffset = 7 * 32
	list := abiWords(vaultCommittee, wordOf(c.body.ChainID), addressWord(c.Vault()), c.VaultBody(), wordOf(c.body.Start), wordOf(c.body.End),
		wordOf(membersOffset), wordOf(uint64(c.Len())))
	for _, m := range c.body.Members {
		member := common.Hash(m.NodeKey)
		binary.BigEndian.PutUint64(member[4:12], m.Weight) // packed above the address
		list = append(list, member[:]...)
	}
	c.id, c.domain = keccak256(list), domainOf(c.ChainID(), c.terms())
}

// nonceKey returns a key that the chain never sees. Package tempo labels the outcomes of an account's slots with it.
func (vaultScheme) nonceKey(_ *Committee, l Lane) uint256.Int {
	key := addressWord(l.Asset)
	key[0] = 0x56
	return *new(uint256.Int).SetBytes32(key[:])
}

// txID returns the payment's EIP-712 digest.
func (vaultScheme) txID(c *Committee, e Envelope, _ []byte) ID {
	domain := c.domain
	if e.ChainID != c.body.ChainID {
		domain = domainOf(e.ChainID, c.terms())
	}
	payout := uint64(0)
	if e.Payout {
		payout = 1
	}
	var buf [11]common.Hash
	fields := append(buf[:0], vaultPayment, e.CommitteeID, addressWord(e.Asset), addressWord(e.Sender), wordOf(e.Seq), addressWord(e.Recipient), e.Amount.Bytes32())
	if c.VaultVersion() == 2 {
		fields[0] = vaultPaymentV2
		fields = append(fields, e.Fee.Bytes32())
	}
	body := hashWords(append(fields, wordOf(payout), wordOf(e.ValidBefore), e.VaultContext())...)
	return keccak256([]byte{0x19, 0x01}, domain[:], body[:])
}

func (vaultScheme) signHash(_ *Committee, _ Envelope, id ID) common.Hash { return id }

func (vaultScheme) checkEnvelope(c *Committee, e Envelope) error {
	switch {
	case !e.MaxFee.IsZero():
		return invalid("max_fee is %s: must be 0 in a vault, where the settling account chooses the gas price", e.MaxFee.Dec())
	case e.Recipient == c.Vault():
		return invalid("recipient %s is the vault", e.Recipient)
	}
	return nil
}

// voteDigest is the same for all validators, so that the contract computes it only once.
func (vaultScheme) voteDigest(c *Committee, _ ed25519.PublicKey, count int, root common.Hash) common.Hash {
	return hashWords(vaultVotes, c.id, wordOf(uint64(count)), root)
}

// signVote signs with the [VaultKey]. It omits the public key, which takes longer to compute than the signature.
func (vaultScheme) signVote(key ed25519.PrivateKey, digest common.Hash) ([64]byte, error) {
	//lint:ignore SA1019 The replacements for D do not support secp256k1, and go-ethereum signs with D alone.
	voter := &ecdsa.PrivateKey{PublicKey: ecdsa.PublicKey{Curve: crypto.S256()}, D: vaultSecret(key).Big()}
	return SignForVault(digest, voter)
}

func (vaultScheme) verifyVote(c *Committee, signer int, digest common.Hash, signature [64]byte) bool {
	var long [65]byte
	copy(long[:], signature[:])
	long[64] = long[32] >> 7
	long[32] &= 0x7f
	// Require a low s, as for payers, so that a vote has only one signature. The contract would accept both.
	if !crypto.ValidateSignatureValues(long[64], new(big.Int).SetBytes(long[:32]), new(big.Int).SetBytes(long[32:64]), true) {
		return false
	}
	key, err := crypto.Ecrecover(digest[:], long[:])
	return err == nil && addressWord(common.Address(crypto.Keccak256(key[1:])[12:])) == common.Hash(c.Member(signer).NodeKey)
}

func (s vaultScheme) verifyAppointment(c, next *Committee, signer int, signature []byte) bool {
	return s.verifyVote(c, signer, VaultSuccessorDigest(c.id, next.id), [64]byte(signature))
}
