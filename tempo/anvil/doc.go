// Package anvil finds and starts anvil, Foundry's development node, in Tempo mode. It provides an independently
// implemented chain for tests and demonstrations of settlement.
//
// Anvil is not part of this module. Its version is pinned in the directory testnet/anvil, where npm installs it; see
// [Find]. It has no consensus and no sub-blocks, supports the hardforks T0 to T4, and funds ten accounts whose keys are
// public.
package anvil
