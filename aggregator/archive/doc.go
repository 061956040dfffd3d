// Package archive stores the payments that an aggregator has verified, each with its votes, QC, outcome and timeline.
// It keeps them longer than the Board does, and across restarts. It serves only data that is on disk, so a crash never
// undoes a response.
//
// An [Archive] follows a [replica.Replica]. It writes changes in batches, with one sync per batch, and then publishes
// them. At startup it restores the previous run's chain state to the Board.
//
// Retention by age and size drops payments whose outcome is final, oldest first. The only other payments that are
// dropped are uncertified ones that the Board has evicted, because anyone can create those for free.
package archive
