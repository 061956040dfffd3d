// Package onchain holds the tests of networks that settle on a chain which others
// wrote, with sockets, disks and clocks as they are: on Foundry's anvil, and on Tempo's own
// node. One plays the scene; each of the others is an attack or a fault, after which every
// peer must show the payments in the stage that the protocol names, with its evidence.
//
// The same subjects are tested in virtual time in package testnet, on the embedded
// chain. The tests here need the build tag e2e and anvil: see package anvil. Those that do not stop its
// making of blocks run on Tempo's own node too, where there is one: see package devnode.
package onchain
