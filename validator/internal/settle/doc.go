// Package settle puts certified payments on the chain, and decides whether a validator can afford to vote for more
// (section 4.7).
//
// Before a vote, [Settler.Admit] reserves the payment's cost against the sponsor's balance and the hourly budget
// (admission.go, books.go). A certified payment waits on a timer until it is this validator's turn (turns.go), and then
// in a queue (queue.go). A strategy, chosen once for the network's kind of lane, takes it from the queue to the chain:
//
//   - direct.go sends each payment as its own sponsored transaction.
//   - subblock.go does the same through the sub-block of the lane's home validator.
//   - vault.go sends batches of payments to the vault contract, and batches.go follows them.
package settle
