package fastpay

import (
	"crypto/ed25519"
	"encoding/binary"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// Batch is a verified CertBatch: one validator's signature over the Merkle root of several tx ids, which is a vote for
// each of them (section 1, Votes). Immutable; safe for concurrent use.
type Batch struct {
	committee *Committee
	signer    int
	ids       []ID
	signature [ed25519.SignatureSize]byte
	tree      weakCache[tree] // for building certificates; twice the size of ids
}

// BatchDigest returns the digest that a validator signs for a batch of count tx ids with the given Merkle root, in
// ordinary accounts.
func BatchDigest(committeeID common.Hash, key ed25519.PublicKey, count int, root common.Hash) common.Hash {
	var n [4]byte
	binary.BigEndian.PutUint32(n[:], uint32(count))
	return H(tagBatch, committeeID[:], key, n[:], root[:])
}

// BatchRoot is [Committee.BatchRoot] for a network with ordinary accounts.
func BatchRoot(ids []ID) (common.Hash, error) { return accountTraits.merkle.batchRoot(ids) }

// BatchRoot sorts ids in place and returns their Merkle root. It fails if ids is empty, too long or has duplicates.
func (c *Committee) BatchRoot(ids []ID) (common.Hash, error) { return c.traits.merkle.batchRoot(ids) }

func (h *merkleHasher) batchRoot(ids []ID) (common.Hash, error) {
	slices.SortFunc(ids, ID.Cmp)
	if err := checkBatchIDs(ids); err != nil {
		return common.Hash{}, err
	}
	return h.root(ids), nil
}

// NewBatch builds and verifies a CertBatch from sorted ids and the validator's signature of [BatchDigest].
func NewBatch(c *Committee, signer int, ids []ID, signature []byte) (*Batch, error) {
	if len(signature) != ed25519.SignatureSize {
		return nil, invalid("batch signature has %d bytes: must have %d", len(signature), ed25519.SignatureSize)
	}
	return verifyBatch(c, uint64(signer), append([]ID(nil), ids...), [ed25519.SignatureSize]byte(signature), nil)
}

// SignBatch signs a validator's votes for the given payments.
func SignBatch(c *Committee, signer int, ids []ID, key ed25519.PrivateKey) (*Batch, error) {
	if _, err := c.signer(uint64(signer)); err != nil {
		return nil, err
	}
	if !c.Key(signer).Equal(key.Public()) {
		return nil, invalid("batch: the key does not belong to validator %d", signer)
	}
	b := &Batch{committee: c, signer: signer, ids: slices.Clone(ids)}
	slices.SortFunc(b.ids, ID.Cmp)
	err := checkBatchIDs(b.ids)
	if err == nil {
		b.signature, err = c.SignRoot(key, len(ids), b.merkle().root()) // the excerpts reuse the tree
	}
	if err != nil {
		return nil, err
	}
	return b, nil
}

// SignRoot signs the Merkle root of a batch of count votes with a validator's vote key.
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
	b := &Batch{committee: c, signer: signer, ids: ids, signature: signature}
	if sigs != skipVerify && !sigs.verify(c, signer, len(ids), c.traits.merkle.root(ids), &signature) {
		return nil, invalid("batch of %d votes: signature of validator %d does not verify", len(ids), signer)
	}
	return b, nil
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

// CommitteeID returns the id of the signer's committee.
func (b *Batch) CommitteeID() common.Hash { return b.committee.ID() }

// Signer returns the validator's signer index.
func (b *Batch) Signer() int { return b.signer }

// IDs returns the tx ids of the votes, strictly ascending. Do not modify.
func (b *Batch) IDs() []ID { return b.ids }

// Encode returns the canonical bytes.
func (b *Batch) Encode() []byte { return b.appendTo(make([]byte, 0, listSize(b.contentSize()))) }

func (b *Batch) contentSize() int {
	return 33 + rlp.IntSize(uint64(b.signer)) + listSize(33*len(b.ids)) + 66
}

func (b *Batch) appendTo(dst []byte) []byte {
	out := appendList(dst, b.contentSize())
	out = rlp.AppendUint64(appendString(out, b.committee.id[:]), uint64(b.signer))
	return appendString(appendHashes(out, b.ids), b.signature[:])
}

func (b *Batch) merkle() tree {
	return *b.tree.get(func() *tree {
		t := b.committee.traits.merkle.tree(b.ids)
		return &t
	})
}

// Certificate returns the portable vote for the i-th tx id.
func (b *Batch) Certificate(i int) *Certificate {
	return &Certificate{b.committee, b.ids[i], b.body(i, newPath(len(b.ids)))}
}

// body returns the certificate of the i-th tx id, with its path appended to path.
func (b *Batch) body(i int, path []common.Hash) certificateBody {
	return certificateBody{uint64(b.signer), uint64(i), uint64(len(b.ids)), b.merkle().appendPath(path, i), b.signature}
}

func (b *Batch) indexOf(id ID) (int, bool) { return slices.BinarySearchFunc(b.ids, id, ID.Cmp) }
