package fastpay

import (
	"crypto/ed25519"
	"encoding/binary"
	"sort"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// Excerpt is a part of a validator's batch: the votes for some of its payments, with a Merkle proof and the signature.
// It lets a wallet receive the votes for its own payments without the whole batch. Immutable; safe for concurrent use.
type Excerpt struct {
	committee *Committee
	signer    int
	count     int      // votes in the whole batch
	indexes   []uint16 // in the batch, ascending
	ids       []ID     // at those indexes
	proof     []common.Hash
	signature [ed25519.SignatureSize]byte
	tree      weakCache[partialTree] // for building certificates
}

// Excerpt returns the votes at the given indexes of the batch, which must be strictly ascending.
func (b *Batch) Excerpt(indexes []int) *Excerpt {
	x := &Excerpt{committee: b.committee, signer: b.signer, count: len(b.ids), signature: b.signature}
	x.indexes, x.ids = make([]uint16, 0, len(indexes)), make([]ID, 0, len(indexes))
	for _, i := range indexes {
		x.indexes = append(x.indexes, uint16(i))
		x.ids = append(x.ids, b.ids[i])
	}
	x.proof = b.merkle().proof(indexes)
	return x
}

// Encode returns the RLP list [committee_id32, signer_index, count, indexes, ids, proof, signature64]. Each index takes
// two bytes, and each id or proof hash 32.
func (x *Excerpt) Encode() []byte { return x.appendTo(make([]byte, 0, listSize(x.contentSize()))) }

func (x *Excerpt) contentSize() int {
	// A string of an even length has a header of the same length as a list's.
	return 33 + rlp.IntSize(uint64(x.signer)) + rlp.IntSize(uint64(x.count)) + listSize(2*len(x.indexes)) +
		listSize(32*len(x.ids)) + listSize(32*len(x.proof)) + 66
}

func (x *Excerpt) appendTo(dst []byte) []byte {
	b := appendString(appendList(dst, x.contentSize()), x.committee.id[:])
	b = rlp.AppendUint64(rlp.AppendUint64(b, uint64(x.signer)), uint64(x.count))
	b = appendStringHeader(b, 2*len(x.indexes))
	for _, i := range x.indexes {
		b = binary.BigEndian.AppendUint16(b, i)
	}
	return appendString(appendHashString(appendHashString(b, x.ids), x.proof), x.signature[:])
}

// ParseExcerpt decodes and verifies an excerpt.
func (r *Rules) ParseExcerpt(raw []byte) (*Excerpt, error) { return r.parseExcerpt(raw, nil) }

func (r *Rules) parseExcerpt(raw []byte, sigs *sigCache) (*Excerpt, error) {
	if len(raw) > MaxMessageSize {
		return nil, invalid("excerpt has %d bytes: must be at most %d", len(raw), MaxMessageSize)
	}
	l := readList(raw)
	var committee common.Hash
	l.fixed(committee[:])
	signer, count := l.uint(), l.uint()
	indexes, ids, proof := l.bytes(), l.bytes(), l.bytes()
	x := &Excerpt{}
	l.fixed(x.signature[:])
	if err := l.end(); err != nil {
		return nil, invalid("excerpt is not canonical rlp: %v", err)
	}
	var err error
	if x.committee, err = r.committee(committee); err != nil {
		return nil, err
	}
	if x.signer, err = x.committee.signer(signer); err != nil {
		return nil, err
	}
	if count == 0 || count > MaxBatch {
		return nil, invalid("excerpt of a batch of %d votes: must have between 1 and %d", count, MaxBatch)
	}
	x.count = int(count)
	if len(indexes) == 0 || len(indexes)%2 != 0 || len(ids) != 16*len(indexes) || len(proof)%32 != 0 {
		return nil, invalid("excerpt has invalid lengths: %d bytes of indexes, %d of ids and %d of proof", len(indexes), len(ids), len(proof))
	}
	x.indexes = make([]uint16, 0, len(indexes)/2)
	for i := 0; i < len(indexes); i += 2 {
		p := binary.BigEndian.Uint16(indexes[i:])
		if int(p) >= x.count || i > 0 && p <= x.indexes[len(x.indexes)-1] {
			return nil, invalid("excerpt: indexes must be strictly ascending and below the batch size %d", x.count)
		}
		x.indexes = append(x.indexes, p)
	}
	x.ids, x.proof = splitHashes(ids), splitHashes(proof)
	if sigs == skipVerify {
		return x, nil
	}
	b, ok := x.committee.traits.merkle.partialTree(x.indexes, x.ids, x.count, x.proof)
	if !ok {
		return nil, invalid("excerpt: a proof of %d hashes does not fit %d indexes of %d", len(x.proof), len(x.indexes), x.count)
	}
	if !sigs.verify(x.committee, x.signer, x.count, b.root(), &x.signature) {
		return nil, invalid("excerpt of %d votes: signature of validator %d does not verify", len(x.ids), x.signer)
	}
	x.tree.get(func() *partialTree { return b }) // a payee builds the certificates next
	return x, nil
}

// CommitteeID returns the id of the signer's committee.
func (x *Excerpt) CommitteeID() common.Hash { return x.committee.ID() }

// Signer returns the validator's signer index.
func (x *Excerpt) Signer() int { return x.signer }

// IDs returns the tx ids of the votes. Do not modify.
func (x *Excerpt) IDs() []ID { return x.ids }

// Certificate returns the portable vote for the i-th tx id.
func (x *Excerpt) Certificate(i int) *Certificate {
	b := x.tree.get(func() *partialTree {
		b, _ := x.committee.traits.merkle.partialTree(x.indexes, x.ids, x.count, x.proof) // the proof was verified
		return b
	})
	return &Certificate{x.committee, x.ids[i], certificateBody{
		Signer: uint64(x.signer), Index: uint64(x.indexes[i]), Count: uint64(x.count), Path: b.path(int(x.indexes[i])), Signature: x.signature,
	}}
}

// partialTree holds the nodes of a batch's Merkle tree that follow from some leaves and a proof. The levels run from
// the leaves to the root, and each is sorted by index.
type partialTree [][]treeNode

type treeNode struct {
	index int
	hash  common.Hash
}

// partialTree reports false if the proof has too few or too many hashes.
func (h *merkleHasher) partialTree(indexes []uint16, ids []ID, count int, proof []common.Hash) (*partialTree, bool) {
	level := make([]treeNode, len(ids))
	for i, id := range ids {
		level[i] = treeNode{int(indexes[i]), h.leaf(id)}
	}
	out := make(partialTree, 0, maxLevels)
	for w := count; w > 1; w = (w + 1) / 2 {
		full := make([]treeNode, 0, min(2*len(level), w))
		next := level[:0] // each node is read before it is overwritten
		for i := 0; i < len(level); i++ {
			n := level[i]
			sibling := n.index ^ 1
			if sibling >= w { // an odd last node moves up unchanged
				full, next = append(full, n), append(next, treeNode{n.index / 2, n.hash})
				continue
			}
			var other common.Hash
			if i+1 < len(level) && level[i+1].index == sibling {
				i++
				other = level[i].hash
			} else if len(proof) > 0 {
				other, proof = proof[0], proof[1:]
			} else {
				return nil, false
			}
			left, right := n.hash, other
			if sibling < n.index {
				left, right = right, left
			}
			full = append(full, treeNode{n.index &^ 1, left}, treeNode{n.index | 1, right})
			next = append(next, treeNode{n.index / 2, h.node(left, right)})
		}
		out = append(out, full)
		level = next
	}
	out = append(out, level)
	return &out, len(proof) == 0
}

func (b *partialTree) root() common.Hash { return (*b)[len(*b)-1][0].hash }

// path returns the siblings from one of the tree's leaves up to the root.
func (b *partialTree) path(index int) []common.Hash {
	path := make([]common.Hash, 0, len(*b)-1)
	for _, level := range (*b)[:len(*b)-1] {
		i := sort.Search(len(level), func(i int) bool { return level[i].index >= index^1 })
		if i < len(level) && level[i].index == index^1 {
			path = append(path, level[i].hash)
		}
		index /= 2
	}
	return path
}

// appendHashString appends the RLP string of the concatenated hashes.
func appendHashString(dst []byte, hashes []common.Hash) []byte {
	return appendConcatenated(appendStringHeader(dst, 32*len(hashes)), hashes)
}

func appendConcatenated(dst []byte, hashes []common.Hash) []byte {
	for i := range hashes {
		dst = append(dst, hashes[i][:]...)
	}
	return dst
}

// splitHashes is the inverse of appendConcatenated. The length of s must be a multiple of 32.
func splitHashes(s []byte) []common.Hash {
	out := make([]common.Hash, len(s)/32)
	for i := range out {
		copy(out[i][:], s[32*i:])
	}
	return out
}
