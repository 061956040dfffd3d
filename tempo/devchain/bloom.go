package devchain

import (
	"encoding/binary"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
)

// maxBlooms bounds the words whose bits are remembered: some 5 MB.
const maxBlooms = 1 << 16

// bloomer makes the bloom filters of receipts. It remembers the bits of what logs name again
// and again: events, tokens, accounts and keys. It is not safe for concurrent use.
type bloomCache map[bloomWord][3]uint16

// bloomWord is what a filter can be asked for: a topic, or the address of an emitter, which
// is hashed without the zeros before it.
type bloomWord struct {
	word    common.Hash
	emitter bool
}

// memoTopic is the place of a memo among the topics. It is another one each time.
const memoTopic = 3

// bloomOf returns the filter for logs.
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

// add puts a word into a filter.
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

// bitsOf returns which of the 2,048 bits stand for data: three that its hash names.
func bitsOf(data []byte) (bits [3]uint16) {
	hash := crypto.Keccak256(data)
	for i := range bits {
		bits[i] = binary.BigEndian.Uint16(hash[2*i:]) % types.BloomBitLength
	}
	return bits
}

// setBits sets bits of a filter, which counts them from its end.
func setBits(bloom *types.Bloom, bits [3]uint16) {
	for _, bit := range bits {
		bloom[types.BloomByteLength-1-bit/8] |= 1 << (bit % 8)
	}
}
