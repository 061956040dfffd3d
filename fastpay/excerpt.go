package fastpay

import (
	"crypto/ed25519"
	"encoding/binary"
	"sync"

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
	x := &Excerpt{indexes: make([]uint16, 0, len(indexes)), ids: make([]ID, 0, len(indexes))}
	x.set(b, indexes)
	return x
}

var spareExcerpts = sync.Pool{New: func() any { return new(Excerpt) }}

// AppendExcerpt appends the encoding of [Batch.Excerpt] to dst.
func (b *Batch) AppendExcerpt(dst []byte, indexes []int) []byte {
	x := spareExcerpts.Get().(*Excerpt)
	defer spareExcerpts.Put(x)
	x.set(b, indexes)
	return x.AppendTo(dst)
}

// set makes x an excerpt of a batch, reusing its memory.
func (x *Excerpt) set(b *Batch, indexes []int) {
	x.committee, x.signer, x.count, x.signature = b.committee, b.signer, len(b.ids), b.signature
	x.indexes, x.ids, x.proof = x.indexes[:0], x.ids[:0], b.merkle().appendProof(x.proof[:0], indexes)
	for _, i := range indexes {
		x.indexes, x.ids = append(x.indexes, uint16(i)), append(x.ids, b.ids[i])
	}
}

// Encode returns the RLP list [committee_id32, signer_index, count, indexes, ids, proof, signature64]. Each index takes
// two bytes, and each id or proof hash 32.
func (x *Excerpt) Encode() []byte { return x.AppendTo(make([]byte, 0, listSize(x.contentSize()))) }

func (x *Excerpt) contentSize() int {
	// A string of an even length has a header of the same length as a list's.
	return 33 + rlp.IntSize(uint64(x.signer)) + rlp.IntSize(uint64(x.count)) + listSize(2*len(x.indexes)) +
		listSize(32*len(x.ids)) + listSize(32*len(x.proof)) + 66
}

// AppendTo appends the bytes of [Excerpt.Encode] to dst.
func (x *Excerpt) AppendTo(dst []byte) []byte {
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
	if !sigs.verify(x.committee, x.signer, x.count, b.root, &x.signature) {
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
	return &Certificate{x.committee, x.ids[i], x.body(i, newPath(x.count))}
}

// body returns the certificate of the i-th tx id, with its path appended to path.
func (x *Excerpt) body(i int, path []common.Hash) certificateBody {
	t := x.tree.get(func() *partialTree {
		t, _ := x.committee.traits.merkle.partialTree(x.indexes, x.ids, x.count, x.proof) // the proof was verified
		return t
	})
	return certificateBody{uint64(x.signer), uint64(x.indexes[i]), uint64(x.count), t.appendPath(path, i), x.signature}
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
