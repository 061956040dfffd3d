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

// newPath returns an empty path with room for the siblings of any of count leaves.
func newPath(count int) []common.Hash {
	levels := 0
	for 1<<levels < count {
		levels++
	}
	return make([]common.Hash, 0, levels)
}

// appendPath appends the siblings from leaf i up to the root.
func (t tree) appendPath(path []common.Hash, i int) []common.Hash {
	for _, level := range t[:len(t)-1] {
		if sibling := i ^ 1; sibling < len(level) {
			path = append(path, level[sibling])
		}
		i /= 2
	}
	return path
}

// appendProof appends the hashes that lead from the leaves at the given ascending indexes to the root: for each level, the
// siblings that cannot be computed from those leaves.
func (t tree) appendProof(proof []common.Hash, indexes []int) []common.Hash {
	at := append(make([]int, 0, usualExcerpt), indexes...)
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

// usualExcerpt is the number of leaves up to which the work on a proof stays on the stack.
const usualExcerpt = 64

// partialTree holds the paths from some leaves of a tree to its root.
type partialTree struct {
	root  common.Hash
	nodes []pathNode    // the leaves first, and the root last
	proof []common.Hash // the siblings that do not follow from the leaves
	inner []common.Hash // the other siblings
}

// pathNode is a node on such a path.
type pathNode struct {
	sibling uint16 // an index into proof, continued by inner
	parent  uint16 // an index into nodes
}

// partialTree computes the paths from the leaves at the given ascending indexes. It reports false if the proof has too few
// or too many hashes.
func (h *merkleHasher) partialTree(indexes []uint16, ids []ID, count int, proof []common.Hash) (*partialTree, bool) {
	if len(proof) >= count {
		return nil, false
	}
	// Each parent either joins two paths or uses one hash of the proof.
	joins, used := len(ids)-1, 0
	t := &partialTree{nodes: make([]pathNode, len(ids), len(ids)+joins+len(proof)), proof: proof, inner: make([]common.Hash, 0, 2*joins)}
	type entry struct {
		hash        common.Hash
		index, node uint16 // in its level, and in t.nodes
	}
	level := make([]entry, 0, usualExcerpt)
	for i, id := range ids {
		level = append(level, entry{h.leaf(id), indexes[i], uint16(i)})
	}
	for width := count; width > 1; width = (width + 1) / 2 {
		above := level[:0] // each entry is read before it is overwritten
		for i := 0; i < len(level); i++ {
			n, parent := level[i], uint16(len(t.nodes))
			var other common.Hash
			switch sibling := n.index ^ 1; {
			case int(sibling) >= width: // an odd last node moves up unchanged
				above = append(above, entry{n.hash, n.index / 2, n.node})
				continue
			case i+1 < len(level) && level[i+1].index == sibling:
				i++
				at := uint16(len(proof) + len(t.inner))
				t.nodes[n.node], t.nodes[level[i].node] = pathNode{at, parent}, pathNode{at + 1, parent}
				other, t.inner = level[i].hash, append(t.inner, level[i].hash, n.hash)
			case used < len(proof):
				other, t.nodes[n.node] = proof[used], pathNode{uint16(used), parent}
				used++
			default:
				return nil, false
			}
			if n.index%2 == 1 {
				n.hash, other = other, n.hash
			}
			t.nodes, above = append(t.nodes, pathNode{}), append(above, entry{h.node(n.hash, other), n.index / 2, parent})
		}
		level = above
	}
	t.root = level[0].hash
	return t, used == len(proof)
}

// appendPath appends the siblings from the i-th of the tree's leaves up to the root.
func (t *partialTree) appendPath(path []common.Hash, i int) []common.Hash {
	for ; i < len(t.nodes)-1; i = int(t.nodes[i].parent) {
		if sibling := int(t.nodes[i].sibling); sibling < len(t.proof) {
			path = append(path, t.proof[sibling])
		} else {
			path = append(path, t.inner[sibling-len(t.proof)])
		}
	}
	return path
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
