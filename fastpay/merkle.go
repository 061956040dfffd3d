package fastpay

import (
	"github.com/ethereum/go-ethereum/common"
)

// tree is the Merkle tree over a batch of tx ids (section 1, Votes). The first level holds the leaves and the last the
// root. An odd last node moves up unchanged.
type tree [][]common.Hash

// maxLevels is the number of levels in the tree of a full batch.
const maxLevels = 11

// merkleHasher holds the hash functions of a scheme's Merkle trees.
type merkleHasher struct {
	leaf func(ID) common.Hash
	node func(left, right common.Hash) common.Hash
}

// tree builds the tree over 1 to MaxBatch ids.
func (h *merkleHasher) tree(ids []ID) tree {
	level := make([]common.Hash, len(ids), 2*len(ids)+10) // with room for all higher levels
	for i, id := range ids {
		level[i] = h.leaf(id)
	}
	t := append(make(tree, 0, maxLevels), level)
	for len(level) > 1 {
		next := level[len(level):len(level):cap(level)]
		for i := 0; i+1 < len(level); i += 2 {
			next = append(next, h.node(level[i], level[i+1]))
		}
		if len(level)%2 == 1 {
			next = append(next, level[len(level)-1])
		}
		t = append(t, next)
		level = next
	}
	return t
}

// root returns the root of the tree over 1 to MaxBatch ids, without building the tree.
func (h *merkleHasher) root(ids []ID) common.Hash {
	if len(ids) == 1 {
		return h.leaf(ids[0])
	}
	left := 1
	for 2*left < len(ids) {
		left *= 2
	}
	return h.node(h.root(ids[:left]), h.root(ids[left:]))
}

func (t tree) root() common.Hash { return t[len(t)-1][0] }

// path returns the siblings from leaf i up to the root.
func (t tree) path(i int) []common.Hash {
	path := make([]common.Hash, 0, len(t)-1)
	for _, level := range t[:len(t)-1] {
		if sibling := i ^ 1; sibling < len(level) {
			path = append(path, level[sibling])
		}
		i /= 2
	}
	return path
}

// proof returns the hashes that lead from the leaves at the given ascending indexes to the root: for each level, the
// siblings that cannot be computed from those leaves.
func (t tree) proof(indexes []int) []common.Hash {
	var proof []common.Hash
	at := append([]int(nil), indexes...)
	for _, level := range t[:len(t)-1] {
		above := at[:0]
		for i := 0; i < len(at); i++ {
			index := at[i]
			switch sibling := index ^ 1; {
			case i+1 < len(at) && at[i+1] == sibling:
				i++
			case sibling < len(level):
				proof = append(proof, level[sibling])
			}
			above = append(above, index/2)
		}
		at = above
	}
	return proof
}

// fold computes the root from leaf i of count and its path. It reports false if
// the path has too few or too many elements.
func (h *merkleHasher) fold(id ID, i, count uint64, path []common.Hash) (common.Hash, bool) {
	node := h.leaf(id)
	for w := count; w > 1; w = (w + 1) / 2 {
		if i%2 == 1 || i != w-1 {
			if len(path) == 0 {
				return common.Hash{}, false
			}
			if i%2 == 1 {
				node = h.node(path[0], node)
			} else {
				node = h.node(node, path[0])
			}
			path = path[1:]
		}
		i /= 2
	}
	return node, len(path) == 0
}
