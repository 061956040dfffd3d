// Package replica keeps one peer's Board, its store of verified payments and votes, in sync with the network. Every
// role has a replica. It receives verified gossip, serves and sends sync requests, persists the Board, and notifies the
// role of changes.
//
// The [Replica] owns the Board. A role accesses it only inside [Replica.Read] and [Replica.Update]. The package does
// not depend on the chain client or the roles: a role reports new blocks with [Replica.Advance] and provides a
// [LaneReader].
//
// In this package, "evidence" means verified payments, votes and QCs, as well as proofs of equivocation. A "promise" is
// a payment that this peer has signed or voted for.
package replica
