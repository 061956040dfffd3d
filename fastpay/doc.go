// Package fastpay implements the Allegro protocol as pure values and functions. It defines payments, votes,
// certificates and quorum certificates (QCs), when they are valid, when a validator may vote, and which stage of a
// payment the evidence proves. Section numbers in comments refer to docs/spec.md.
//
// An account pays in one lane per token: a sequence of payments, each at a slot (its nonce). A validator votes for at
// most one payment per slot, and the votes of more than two thirds of the committee's weight form a QC. A payment may
// cite certified incoming payments, called parents or credits, to spend their money before the chain executes them.
//
// The files form three groups:
//
//   - board*.go: [Board] stores one peer's verified evidence and derives stages, closures and deadlines from it.
//   - ledger*.go: [Ledger] decides whether to sign a payment or vote for it, and plans the next payment.
//   - vault*.go: the formats of a network that keeps its money in a vault contract. See also scheme.go.
//
// The package reads no clock, disk or network, starts no goroutines and does not log: time is an argument, and the
// chain is a [Snapshot]. The verified types [Tx], [Batch], [Certificate], [QC], [Head] and [Evidence] have unexported
// fields and only verifying constructors create them, so unverified bytes cannot reach a decision.
package fastpay
