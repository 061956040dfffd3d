// Package simulator tests whole networks of real validators, wallets and an aggregator in virtual time. A seed chooses
// the network, the workload, the faults and the dishonest participants. Checkers compare the peers' behaviour with a
// reference ledger that is built from the chain's logs and from signed messages alone.
//
// The package contains only tests. docs/development.md explains how to run, replay and extend them.
package simulator
