package fastpay

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// LaneKind determines how a lane's nonce key is derived and how its payments settle (section 1).
type LaneKind uint64

const (
	// PaymentLane uses an ordinary user nonce key. It requires Tempo T4 or later.
	PaymentLane LaneKind = 0
	// SubBlockLane uses a nonce key with the sub-block prefix, for Tempo before T4. Its payments settle only through
	// the node of the lane's home validator.
	SubBlockLane LaneKind = 1
	// VaultLane is an account in a vault, a contract that holds the money (section 11).
	VaultLane LaneKind = 2
)

// Member is one validator of a committee.
type Member struct {
	Key     [ed25519.PublicKeySize]byte // Ed25519 vote key
	Weight  uint64                      // 1 to 2^32
	NodeKey [32]byte                    // Tempo consensus key in a SubBlockLane, [VaultVoter] in a VaultLane, zero in a PaymentLane
}

// Committee is the set of validators of one epoch. It votes from chain time Start until End, both in seconds. The
// quorum is always computed from the members. Immutable; safe for concurrent use.
type Committee struct {
	id     common.Hash
	body   committeeBody
	scheme scheme
	traits traits
	domain common.Hash // EIP-712 domain separator, in a vault
	total  uint64
	quorum uint64
	index  map[[ed25519.PublicKeySize]byte]int
}

// Gas holds the gas settings of a committee's payments, other than each payment's max_fee. Payers sign them. The field
// order is the RLP order.
type Gas struct {
	Tip   uint256.Int // priority fee in attodollars per gas; below 2^128
	Limit uint64
}

var defaultGas = Gas{Limit: PaymentGas}

// committeeBody is the RLP form of a committee.
type committeeBody struct {
	ChainID  uint64
	Epoch    uint64
	Start    uint64
	End      uint64
	LaneKind LaneKind
	Members  []Member
	Terms    *terms `rlp:"optional"` // nil for the default terms
}

// NewCommittee validates and builds a committee. Members must be sorted by key, without duplicates. For a [VaultLane],
// use [NewVaultCommittee].
func NewCommittee(chainID, epoch, start, end uint64, kind LaneKind, members []Member) (*Committee, error) {
	s, ok := map[LaneKind]scheme{PaymentLane: accountScheme{}, SubBlockLane: subBlockScheme{}}[kind]
	if !ok {
		return nil, fmt.Errorf("committee: lane kind %d is unknown: use 0 (payment lane) or 1 (sub-block lane)", kind)
	}
	c, err := newCommittee(s, committeeBody{chainID, epoch, start, end, kind, members, nil})
	if err != nil {
		return nil, err
	}
	for i, m := range members {
		if (m.NodeKey != [32]byte{}) != (kind == SubBlockLane) {
			return nil, fmt.Errorf("committee: member %d: a node key is required in a sub-block lane and not allowed in a payment lane", i)
		}
	}
	return c.withTerms(defaultTerms)
}

// newCommittee applies the checks that all schemes share. The result has no id until withTerms is called.
func newCommittee(s scheme, body committeeBody) (*Committee, error) {
	members := slices.Clone(body.Members)
	body.Members = members
	if body.ChainID == 0 {
		return nil, fmt.Errorf("committee: chain id is 0")
	}
	if body.Start >= body.End {
		return nil, fmt.Errorf("committee: start %d is not before end %d", body.Start, body.End)
	}
	if len(members) == 0 || len(members) > MaxMembers {
		return nil, fmt.Errorf("committee: %d members: must have between 1 and %d", len(members), MaxMembers)
	}
	c := &Committee{body: body, scheme: s, traits: s.traits(), index: make(map[[ed25519.PublicKeySize]byte]int, len(members))}
	for i, m := range members {
		if m.Weight == 0 || m.Weight > MaxWeight {
			return nil, fmt.Errorf("committee: member %d has weight %d: must be between 1 and 2^32", i, m.Weight)
		}
		if i > 0 && bytes.Compare(members[i-1].Key[:], m.Key[:]) >= 0 {
			return nil, fmt.Errorf("committee: member %d is out of order: sort the members by key and remove duplicates", i)
		}
		c.total += m.Weight
		c.index[m.Key] = i
	}
	c.quorum = QuorumOf(c.total)
	return c, nil
}

// ParseCommittee decodes and validates the result of [Committee.Encode]. That does not make it a committee of any network.
func ParseCommittee(raw []byte) (*Committee, error) {
	var body committeeBody
	if err := decode("committee", raw, &body); err != nil {
		return nil, err
	}
	return body.committee()
}

// Encode returns the canonical bytes.
func (c *Committee) Encode() []byte { return encode(&c.body) }

// QuorumOf returns the smallest weight that is more than two thirds of total: floor(2·total/3)+1.
func QuorumOf(total uint64) uint64 { return 2*total/3 + 1 }

// ID returns the committee's id: H("allegro/v1/committee", rlp) or, in a vault, the hash that the contract computes.
func (c *Committee) ID() common.Hash { return c.id }

// ChainID returns the id of the chain that payments settle on.
func (c *Committee) ChainID() uint64 { return c.body.ChainID }

// Epoch returns the committee's number within its network.
func (c *Committee) Epoch() uint64 { return c.body.Epoch }

// Start returns the chain time, in seconds, from which the committee votes.
func (c *Committee) Start() uint64 { return c.body.Start }

// End returns the chain time, in seconds, that no payment of the committee outlives.
func (c *Committee) End() uint64 { return c.body.End }

// LaneKind returns the kind of the committee's lanes.
func (c *Committee) LaneKind() LaneKind { return c.body.LaneKind }

// Len returns the number of members.
func (c *Committee) Len() int { return len(c.body.Members) }

// Member returns the member at a signer index.
func (c *Committee) Member(i int) Member { return c.body.Members[i] }

// Key returns the vote key of the member at a signer index.
func (c *Committee) Key(i int) ed25519.PublicKey { return c.body.Members[i].Key[:] }

// Weight returns the weight of the member at a signer index.
func (c *Committee) Weight(i int) uint64 { return c.body.Members[i].Weight }

// Total returns the total weight of all members.
func (c *Committee) Total() uint64 { return c.total }

// Quorum returns the weight that a QC requires.
func (c *Committee) Quorum() uint64 { return c.quorum }

// IncludesHonest reports whether members of a total weight are more than can be dishonest.
func (c *Committee) IncludesHonest(weight uint64) bool { return weight > c.total-c.quorum }

// Index returns the signer index of a vote key.
func (c *Committee) Index(key ed25519.PublicKey) (int, bool) {
	if len(key) != ed25519.PublicKeySize {
		return 0, false
	}
	i, ok := c.index[[ed25519.PublicKeySize]byte(key)]
	return i, ok
}

// signer validates an untrusted signer index.
func (c *Committee) signer(i uint64) (int, error) {
	if i >= uint64(c.Len()) {
		return 0, invalid("signer %d is not in committee %s of %d members", i, short(c.id), c.Len())
	}
	return int(i), nil
}

// short abbreviates a hash for error messages.
func short(h common.Hash) string { return fmt.Sprintf("0x%x…", h[:4]) }
