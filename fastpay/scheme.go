package fastpay

import (
	"crypto/ed25519"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// scheme covers everything that differs between the kinds of network. A committee's constructor selects it:
// accountScheme, subBlockScheme or vaultScheme.
//
// Envelopes and signatures are passed by value, because a pointer passed through an interface escapes to the heap.
type scheme interface {
	traits() traits
	// setID sets the committee's id, and anything else that is derived from its terms.
	setID(c *Committee)
	nonceKey(c *Committee, l Lane) uint256.Int

	// txID returns a payment's id. encoded is the envelope's RLP, or nil if the caller does not have it.
	txID(c *Committee, e Envelope, encoded []byte) ID
	// signHash returns the hash that the payer signs.
	signHash(c *Committee, e Envelope, id ID) common.Hash
	// checkEnvelope applies the format rules that are specific to the scheme.
	checkEnvelope(c *Committee, e Envelope) error

	// voteDigest returns the digest that the validator with the given vote key signs for a batch of count votes.
	voteDigest(c *Committee, key ed25519.PublicKey, count int, root common.Hash) common.Hash
	signVote(key ed25519.PrivateKey, digest common.Hash) ([64]byte, error)
	verifyVote(c *Committee, signer int, digest common.Hash, signature [64]byte) bool
	// verifyAppointment checks the bytes that follow the Ed25519 signature in a succession vote.
	verifyAppointment(c, next *Committee, signer int, signature []byte) bool
}

// traits are the fixed properties of a scheme.
type traits struct {
	merkle             merkleHasher
	successionVoteSize int    // in bytes
	guarantee, risk    string // if set, they replace the "conditional" guarantee and its explanation

	signsMaxFee      bool // the payer chooses the gas price; otherwise max_fee is 0 and the settling account chooses it
	feeIsTransfer    bool // the fee is a second token transfer to a sponsor; otherwise the outcome reports it
	laneCreatesState bool // a lane's first payment creates a nonce on the chain, so it pays the surcharge
	slotsReserved    bool // only certified payments can use a lane's slots
	needsOwnQC       bool // settling a payment without the validators requires its own QC, not just a descendant's
	balanceReliable  bool // outcomes show every debit, so a payee can check that balances cover a closure
	policyFirst      bool // a policy refusal can void a payment's credits too, so it is reported before a shortfall
}

// accountScheme keeps the money in ordinary accounts. Each payment settles as a chain transaction of its own.
type accountScheme struct{}

var accountTraits = traits{
	merkle: merkleHasher{
		leaf: func(id ID) common.Hash { return H(tagLeaf, id[:]) },
		node: func(left, right common.Hash) common.Hash { return H(tagNode, left[:], right[:]) },
	},
	successionVoteSize: ed25519.SignatureSize,
	signsMaxFee:        true, feeIsTransfer: true, laneCreatesState: true,
}

func (accountScheme) traits() traits { return accountTraits }

func (accountScheme) setID(c *Committee) {
	if c.Gas() == defaultGas {
		c.body.Terms = nil // the default terms are not encoded
	}
	c.id = H(tagCommittee, encode(&c.body))
}

func (accountScheme) nonceKey(_ *Committee, l Lane) uint256.Int { return l.nonceKey([]byte{0x41}) }

func (accountScheme) txID(_ *Committee, e Envelope, encoded []byte) ID {
	if encoded == nil {
		return e.ID()
	}
	return H(tagTx, encoded)
}

func (accountScheme) signHash(c *Committee, e Envelope, id ID) common.Hash {
	return e.transactionHash(id, c)
}

func (accountScheme) checkEnvelope(_ *Committee, e Envelope) error {
	if e.Payout {
		return invalid("a payout requires a network with a vault")
	}
	return nil
}

func (accountScheme) voteDigest(c *Committee, key ed25519.PublicKey, count int, root common.Hash) common.Hash {
	return BatchDigest(c.id, key, count, root)
}

func (accountScheme) signVote(key ed25519.PrivateKey, digest common.Hash) ([64]byte, error) {
	return [64]byte(sign(key, digest)), nil
}

func (accountScheme) verifyVote(c *Committee, signer int, digest common.Hash, signature [64]byte) bool {
	return c.verify(signer, digest, signature[:])
}

func (accountScheme) verifyAppointment(_, _ *Committee, _ int, _ []byte) bool { return true }

// subBlockScheme is accountScheme with nonce keys that route each lane through its home validator's node.
type subBlockScheme struct{ accountScheme }

func (subBlockScheme) nonceKey(c *Committee, l Lane) uint256.Int {
	return l.subBlockKey(c.Member(l.Home(c, 0)))
}
