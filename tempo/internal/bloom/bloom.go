// Package bloom sets and tests the bits of Ethereum's bloom filters. Unlike go-ethereum, it does not hash a recurring value
// for each use.
package bloom

import (
	"encoding/binary"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
)

// Bits are the three of a filter's 2,048 bits that represent a value. They are numbered from the filter's end.
type Bits [3]uint16

// Of returns the bits of a value.
func Of(value []byte) (bits Bits) {
	hash := crypto.Keccak256(value)
	for i := range bits {
		bits[i] = binary.BigEndian.Uint16(hash[2*i:]) % types.BloomBitLength
	}
	return bits
}

// AddTo sets the bits in a filter.
func (b Bits) AddTo(filter *types.Bloom) {
	for _, bit := range b {
		filter[types.BloomByteLength-1-bit/8] |= 1 << (bit % 8)
	}
}

// In reports whether all of the bits are set in a filter.
func (b Bits) In(filter *types.Bloom) bool {
	for _, bit := range b {
		if filter[types.BloomByteLength-1-bit/8]&(1<<(bit%8)) == 0 {
			return false
		}
	}
	return true
}

// maxCached bounds the entries of a Cache, to about 5 MB.
const maxCached = 1 << 16

// Cache holds the bits of recurring values. Its zero value is ready to use. It is not safe for concurrent use.
type Cache struct{ bits map[key]Bits }

// key is a value with leading padding.
type key struct {
	word    common.Hash
	padding uint8
}

// Topic returns the bits of a log's topic.
func (c *Cache) Topic(topic common.Hash) Bits { return c.get(key{word: topic}) }

// Emitter returns the bits of a log's address.
func (c *Cache) Emitter(address common.Address) Bits {
	return c.get(key{common.BytesToHash(address[:]), common.HashLength - common.AddressLength})
}

func (c *Cache) get(k key) Bits {
	bits, known := c.bits[k]
	if !known {
		if c.bits == nil || len(c.bits) >= maxCached {
			c.bits = make(map[key]Bits)
		}
		word := k.word // hashing moves its input to the heap, which a hit must avoid
		bits = Of(word[k.padding:])
		c.bits[k] = bits
	}
	return bits
}
