// Package testnet runs whole networks: validators, clients, aggregators and a chain. The demo, the tests and the
// benchmarks use the same [Network], either over loopback sockets with the real clock or over a simulated network in
// virtual time. [Scene] is the reference scenario that the demo plays.
package testnet
