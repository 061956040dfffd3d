// Package validator implements the validator role, which runs next to a Tempo node. It receives payments by gossip and
// direct submission, and checks them with the rules of package fastpay. It syncs each vote to disk before it signs and
// publishes it, and it puts certified payments on the chain.
//
// Each stage of a payment has its own goroutine:
//
//	Submit, gossip ─► engine ─► committer ─► signer ─► gossip, responses
//	                    │ ▲        one sync per batch
//	                    ▼ │
//	                  readers (chain state at the pinned block)
//
// The engine owns the ledgers and a snapshot of the pinned block, the finalized block on which votes are based. The
// settler, in internal/settle, watches the Board concurrently. This package must not import clients or aggregators.
package validator
