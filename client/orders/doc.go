// Package orders turns accepted incoming payments into messages for the payee's application, and delivers them reliably
// across crashes.
//
// A [Book] applies a policy (package acceptance) to every payment to the payee's accounts. An accepted payment becomes
// an order, and each change of an order produces a message: accepted, reversed if the payment later fails or expires,
// and final once a finalized block includes it.
//
// A message is on disk before it is sent, and stays queued until a [Deliverer] acknowledges it. Delivery is therefore
// at least once; a receiver that deduplicates by tx id and kind acts exactly once. Each payer's messages are delivered
// in order, and payers do not block each other.
//
// An ordinary Tempo transfer also becomes an order, which is accepted and final at once: see [Book.Receive].
//
// The package contains no transport and no network code.
package orders
