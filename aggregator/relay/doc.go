// Package relay plans payments and submits signed ones to the validators, on behalf of clients that do not run a peer.
// It has no key and needs no trust: a wallet recomputes the tx id before it signs a plan, and validators check every
// payment themselves.
package relay
