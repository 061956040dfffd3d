package devchain

import (
	"encoding/binary"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
)

// maxBlooms bounds the entries of a bloomCache, to about 5 MB.
const maxBlooms = 1 << 16

// bloomCache computes the bloom filters of receipts. It caches the bits of values that recur in logs: events, tokens,
// accounts and nonce keys. It is not safe for concurrent use.
type bloomCache map[bloomWord][3]uint16

// bloomWord is an item of a bloom filter: a topic, or an emitter's address, which is hashed without its padding.
type bloomWord struct {
	word    common.Hash
	emitter bool
}

// memoTopic is the position of the memo among the topics. Memos are unique, so they are not cached.
const memoTopic = 3

func (b bloomCache) bloomOf(logs []*types.Log) (bloom types.Bloom) {
	for _, l := range logs {
		b.add(&bloom, bloomWord{common.BytesToHash(l.Address[:]), true})
		for i, topic := range l.Topics {
			if i < memoTopic {
				b.add(&bloom, bloomWord{word: topic})
			} else {
				setBits(&bloom, bitsOf(topic[:]))
			}
		}
	}
	return bloom
}

func (b bloomCache) add(bloom *types.Bloom, w bloomWord) {
	bits, known := b[w]
	if !known {
		if len(b) >= maxBlooms {
			clear(b)
		}
		if w.emitter {
			bits = bitsOf(w.word[12:])
		} else {
			bits = bitsOf(w.word[:])
		}
		b[w] = bits
	}
	setBits(bloom, bits)
}

// bitsOf returns the three of the 2,048 bits that represent data.
func bitsOf(data []byte) (bits [3]uint16) {
	hash := crypto.Keccak256(data)
	for i := range bits {
		bits[i] = binary.BigEndian.Uint16(hash[2*i:]) % types.BloomBitLength
	}
	return bits
}

// setBits sets bits in a filter. Bits are numbered from the filter's end.
func setBits(bloom *types.Bloom, bits [3]uint16) {
	for _, bit := range bits {
		bloom[types.BloomByteLength-1-bit/8] |= 1 << (bit % 8)
	}
}
