package fastpay

import (
	"crypto/ed25519"
	"encoding/binary"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// Batch is a verified CertBatch: one member's signature over the Merkle root of
// tx ids, a vote for each of them (section 1, Votes). Immutable; safe for
// concurrent use.
type Batch struct {
	committee *Committee
	signer    int
	ids       []ID
	signature [ed25519.SignatureSize]byte
	tree      weakCache[tree] // what certificates are made from: it takes twice the room of the ids
}

// BatchDigest is what a member signs for a batch of count tx ids with a Merkle
// root.
func BatchDigest(committeeID common.Hash, key ed25519.PublicKey, count int, root common.Hash) common.Hash {
	var n [4]byte
	binary.BigEndian.PutUint32(n[:], uint32(count))
	return H(tagBatch, committeeID[:], key, n[:], root[:])
}

// BatchRoot sorts ids in place and returns the root of a batch over them, where money is in ordinary accounts; see
// [Committee.BatchRoot]. It fails if there are none, too many, or doubles.
func BatchRoot(ids []ID) (common.Hash, error) { return accountTraits.merkle.batchRoot(ids) }

// BatchRoot sorts ids in place and returns the root of a batch of the committee's over them. It fails if there are none,
// too many, or doubles.
func (c *Committee) BatchRoot(ids []ID) (common.Hash, error) { return c.traits.merkle.batchRoot(ids) }

func (h *merkleHasher) batchRoot(ids []ID) (common.Hash, error) {
	slices.SortFunc(ids, ID.Cmp)
	if err := checkBatchIDs(ids); err != nil {
		return common.Hash{}, err
	}
	return h.tree(ids).root(), nil
}

// NewBatch builds a CertBatch from sorted ids and the member's signature over
// [BatchDigest], and verifies it.
func NewBatch(c *Committee, signer int, ids []ID, signature []byte) (*Batch, error) {
	if len(signature) != ed25519.SignatureSize {
		return nil, invalid("batch signature has %d bytes: must have %d", len(signature), ed25519.SignatureSize)
	}
	return verifyBatch(c, uint64(signer), append([]ID(nil), ids...), [ed25519.SignatureSize]byte(signature), nil)
}

// SignBatch signs a member's votes for payments with its key.
func SignBatch(c *Committee, signer int, ids []ID, key ed25519.PrivateKey) (*Batch, error) {
	if _, err := c.signer(uint64(signer)); err != nil {
		return nil, err
	}
	if !c.Key(signer).Equal(key.Public()) {
		return nil, invalid("batch: the key does not belong to validator %d", signer)
	}
	ids = append([]ID(nil), ids...)
	root, err := c.BatchRoot(ids)
	if err != nil {
		return nil, err
	}
	signature, err := c.SignRoot(key, len(ids), root)
	if err != nil {
		return nil, err
	}
	return &Batch{committee: c, signer: signer, ids: ids, signature: signature}, nil
}

// SignRoot signs the root of a batch of so many votes with a member's key.
func (c *Committee) SignRoot(key ed25519.PrivateKey, count int, root common.Hash) ([ed25519.SignatureSize]byte, error) {
	return c.scheme.signVote(key, c.scheme.voteDigest(c, key.Public().(ed25519.PublicKey), count, root))
}

// ParseBatch decodes and verifies a CertBatch.
func (r *Rules) ParseBatch(raw []byte) (*Batch, error) { return r.parseBatch(raw, nil) }

func (r *Rules) parseBatch(raw []byte, sigs *sigCache) (*Batch, error) {
	if len(raw) > MaxMessageSize {
		return nil, invalid("batch has %d bytes: must be at most %d", len(raw), MaxMessageSize)
	}
	l := readList(raw)
	var committee common.Hash
	l.fixed(committee[:])
	signer, ids := l.uint(), l.hashes()
	var signature [ed25519.SignatureSize]byte
	l.fixed(signature[:])
	if err := l.end(); err != nil {
		return nil, invalid("batch is not canonical rlp: %v", err)
	}
	c, err := r.committee(committee)
	if err != nil {
		return nil, err
	}
	return verifyBatch(c, signer, ids, signature, sigs)
}

func verifyBatch(c *Committee, index uint64, ids []ID, signature [ed25519.SignatureSize]byte, sigs *sigCache) (*Batch, error) {
	signer, err := c.signer(index)
	if err != nil {
		return nil, err
	}
	if err := checkBatchIDs(ids); err != nil {
		return nil, err
	}
	if sigs != skipVerify && !sigs.verify(c, signer, len(ids), c.traits.merkle.tree(ids).root(), &signature) {
		return nil, invalid("batch of %d votes: signature of validator %d does not verify", len(ids), signer)
	}
	return &Batch{committee: c, signer: signer, ids: ids, signature: signature}, nil
}

func checkBatchIDs(ids []ID) error {
	if len(ids) == 0 || len(ids) > MaxBatch {
		return invalid("batch of %d votes: must have between 1 and %d", len(ids), MaxBatch)
	}
	for i := 1; i < len(ids); i++ {
		if ids[i-1].Cmp(ids[i]) >= 0 {
			return invalid("batch: tx ids are not strictly ascending at index %d", i)
		}
	}
	return nil
}

// CommitteeID names the committee whose member voted.
func (b *Batch) CommitteeID() common.Hash { return b.committee.ID() }

// Signer is the member's index.
func (b *Batch) Signer() int { return b.signer }

// IDs are the tx ids voted for, strictly ascending. Do not modify.
func (b *Batch) IDs() []ID { return b.ids }

// Encode returns the canonical bytes.
func (b *Batch) Encode() []byte {
	size := 33 + int(rlp.ListSize(33*uint64(len(b.ids)))) + 66 + rlp.IntSize(uint64(b.signer))
	out := appendList(make([]byte, 0, size+4), size)
	out = rlp.AppendUint64(appendString(out, b.committee.id[:]), uint64(b.signer))
	return appendString(appendHashes(out, b.ids), b.signature[:])
}

// merkle returns the batch's tree.
func (b *Batch) merkle() tree {
	return *b.tree.get(func() *tree {
		t := b.committee.traits.merkle.tree(b.ids)
		return &t
	})
}

// Certificate returns the portable vote for the i-th tx id.
func (b *Batch) Certificate(i int) *Certificate {
	return &Certificate{b.committee, b.ids[i], certificateBody{
		Signer: uint64(b.signer), Index: uint64(i), Count: uint64(len(b.ids)), Path: b.merkle().path(i), Signature: b.signature,
	}}
}

// indexOf returns the place of id in the batch.
func (b *Batch) indexOf(id ID) (int, bool) { return slices.BinarySearchFunc(b.ids, id, ID.Cmp) }
