// Package search tests the protocol's decision code by exhaustive search. It has only tests, which require the build tag
// e2e.
//
// A universe is a small set of signed payments, with bounds on what the chain may do. The search visits every state that
// a universe can reach, and checks the invariants of docs/spec.md, section 7, in each. Honest validators vote in any
// order, read different blocks, and know any part of the evidence, which also covers crashes. A dishonest validator votes
// for everything. Payers equivocate, and anybody submits payments to the chain.
//
// The product's code votes, plans, accepts, cosigns and orders settlements. The invariants use only this package's
// reference ledger, which also stands in for the vault contract.
//
// The search omits several assets, token policies, surcharges, deposits, reorganizations, eviction, time below a tick of
// 100 seconds, and all code that performs I/O.
package search
