package devchain

import (
	"fmt"
	"slices"
)

// Fork is a hardfork of Tempo, named as in anvil's --hardfork flag.
type Fork string

// The hardforks that a development chain supports.
const (
	T3 Fork = "t3" // the last hardfork with sub-block lanes; no Tempo network still runs it
	T4 Fork = "t4" // the first hardfork without sub-block lanes
	// T6 is the first hardfork with receive policies, with which a payee can refuse transfers (TIP-1028).
	T6 Fork = "t6"
	// T12 is the current hardfork. It includes the load-dependent base fee of T7, and runs contracts. At T12 the pool
	// also behaves like that of a real node: it orders the transactions of each nonce key, evicts the lowest-priced
	// ones when it is full, and fills blocks by highest tip first.
	T12 Fork = "t12"
)

// Forks returns the supported hardforks in order.
func Forks() []Fork { return []Fork{T3, T4, T6, T12} }

// reached returns the names of the hardforks that are active at f, in order, as tempo_forkSchedule spells them.
func (f Fork) reached() []string {
	last := map[Fork]int{T3: 3, T4: 4, T6: 6, T12: 12}[f]
	names := make([]string, last+1)
	for i := range names {
		names[i] = fmt.Sprintf("T%d", i)
	}
	return names
}

// since reports whether f is other or a later hardfork.
func (f Fork) since(other Fork) bool {
	return slices.Index(Forks(), f) >= slices.Index(Forks(), other)
}

// sharedGasLimit returns the part of a block's gas that is reserved for sub-blocks: a tenth before T4, and none since.
func (f Fork) sharedGasLimit() uint64 {
	if f == T3 {
		return blockGasLimit / 10
	}
	return 0
}
