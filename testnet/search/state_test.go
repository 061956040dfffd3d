//go:build e2e

package search

import "hash/maphash"

const (
	maxHonest = 5
	// window bounds the blocks from the one that the slowest peer reads to the newest one.
	window = 6
)

// state is a state of the whole network. It omits the peers' evidence, which each step chooses again.
type state struct {
	votes  [maxHonest]set // by honest validator
	signed set            // the payments that exist
	chain  [window]uint16 // block ids, the oldest first
	length uint8          // of chain

	reads       [maxHonest]uint8 // the index in chain of the block that each honest validator reads
	walletReads uint8
}

// head returns the id of the newest block.
func (st *state) head() uint16 { return st.chain[st.length-1] }

// block is the chain's state after a block, with the history that the bounds and invariants refer to.
type block struct {
	ledger
	blocks, premature, outflows uint8        // see [universe]
	tainted                     [payers]bool // an outflow, an uncertified payment or a revert has affected the account
	strayed                     bool         // an account has spent money outside the network, by an outflow or an uncertified payment
}

// trim drops the blocks that no peer reads any more.
func (s *search) trim(st state) state {
	oldest := st.length - 1
	for _, index := range st.reads[:len(s.honest)] {
		oldest = min(oldest, index)
	}
	if s.wallet != nil {
		oldest = min(oldest, st.walletReads)
		st.walletReads -= oldest
	}
	if oldest == 0 {
		return st
	}
	for v := range s.honest {
		st.reads[v] -= oldest
	}
	st.length = uint8(copy(st.chain[:], st.chain[oldest:st.length]))
	clear(st.chain[st.length:])
	return st
}

// canonical trims a state and sorts validators of equal weight, which are interchangeable.
func (s *search) canonical(st state) state {
	st = s.trim(st)
	less := func(a, b int) bool {
		return st.votes[a] < st.votes[b] || st.votes[a] == st.votes[b] && st.reads[a] < st.reads[b]
	}
	for i := range s.honest {
		for j := i; j > 0 && s.honest[j] == s.honest[j-1] && less(j, j-1); j-- {
			st.votes[j], st.votes[j-1] = st.votes[j-1], st.votes[j]
			st.reads[j], st.reads[j-1] = st.reads[j-1], st.reads[j]
		}
	}
	return st
}

// stateQueue holds distinct states in the order of their discovery. It takes far less memory than a map and a slice.
type stateQueue struct {
	len    int
	chunks []*[chunkSize]queued
	seed   maphash.Seed
	table  []int32 // open addressing: an index plus 1, or 0 if free
}

const chunkSize = 1 << 12

type queued struct {
	state
	parent int32 // index of the state from which it was discovered; -1 for the first
}

func newStateQueue() *stateQueue {
	return &stateQueue{seed: maphash.MakeSeed(), table: make([]int32, chunkSize)}
}

func (q *stateQueue) at(i int) *queued { return &q.chunks[i/chunkSize][i%chunkSize] }

// push appends a state unless it is known.
func (q *stateQueue) push(st state, parent int) {
	if 2*q.len >= len(q.table) {
		q.table = make([]int32, 2*len(q.table))
		for i := range q.len {
			*q.entry(&q.at(i).state) = int32(i + 1)
		}
	}
	entry := q.entry(&st)
	if *entry != 0 {
		return
	}
	if q.len%chunkSize == 0 {
		q.chunks = append(q.chunks, new([chunkSize]queued))
	}
	*q.at(q.len) = queued{st, int32(parent)}
	q.len++
	*entry = int32(q.len)
}

// entry returns the table entry of a state, or the free one where it belongs.
func (q *stateQueue) entry(st *state) *int32 {
	for h := maphash.Comparable(q.seed, *st); ; h++ {
		if entry := &q.table[h&uint64(len(q.table)-1)]; *entry == 0 || q.at(int(*entry-1)).state == *st {
			return entry
		}
	}
}

// numbering assigns consecutive ids to values.
type numbering[T comparable] struct {
	values []T
	ids    map[T]uint16
}

// id returns the id of a value, and reports whether the value is new.
func (n *numbering[T]) id(value T) (id uint16, added bool) {
	if id, ok := n.ids[value]; ok {
		return id, false
	}
	if n.ids == nil {
		n.ids = make(map[T]uint16)
	}
	if id = uint16(len(n.values)); int(id) != len(n.values) {
		panic("the universe has too many blocks")
	}
	n.values, n.ids[value] = append(n.values, value), id
	return id, true
}
