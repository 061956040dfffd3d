package fastpay

import (
	"encoding/binary"
	"sync"

	"github.com/ethereum/go-ethereum/common"
)

// merkleCache is a merkleHasher that remembers recent results. All validators' batches have the same leaves and often the
// same nodes, and the certificates from one batch share most of their paths. It takes about 440 KiB, and a collision replaces
// the entry. Safe for concurrent use.
type merkleCache struct {
	merkleHasher
	plain   *merkleHasher
	entries []merkleEntry
}

type merkleEntry struct {
	mu     sync.Mutex // guards the fields below
	input  merkleInput
	result common.Hash
}

type merkleInput struct {
	hashes      uint8 // 1 for a leaf, 2 for a node, and 0 in an unused entry
	left, right common.Hash
}

const merkleEntries = 4_096

func newMerkleCache(plain *merkleHasher) *merkleCache {
	c := &merkleCache{plain: plain, entries: make([]merkleEntry, merkleEntries)}
	c.leaf = func(id ID) common.Hash { return c.hash(merkleInput{hashes: 1, left: id}) }
	c.node = func(left, right common.Hash) common.Hash { return c.hash(merkleInput{2, left, right}) }
	return c
}

func (c *merkleCache) hash(in merkleInput) common.Hash {
	e := &c.entries[(binary.BigEndian.Uint16(in.left[:])^binary.BigEndian.Uint16(in.right[:]))%merkleEntries]
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case e.input == in:
	case in.hashes == 1:
		e.input, e.result = in, c.plain.leaf(in.left)
	default:
		e.input, e.result = in, c.plain.node(in.left, in.right)
	}
	return e.result
}
