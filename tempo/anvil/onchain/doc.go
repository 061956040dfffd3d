// Package onchain tests networks that settle on an independently implemented chain, Foundry's anvil or Tempo's own
// node, with real sockets, disks and clocks. One test plays the demo scene. Each of the others injects an attack or a
// fault, after which every peer must show the payments in the stage that the protocol specifies, with its evidence.
//
// Package testnet tests the same subjects in virtual time on the embedded chain. The tests here require the build tag
// e2e and anvil: see package anvil. Those that do not pause block production also run on Tempo's own node if it is
// installed: see package devnode.
package onchain
