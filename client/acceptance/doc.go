// Package acceptance decides when a payee treats a payment as received: for example, a coffee at CERTIFIED and a car at
// FINALIZED. A [Policy] is a list of rules, and each [Decision] names the rule that produced it.
//
// The package is pure: it has no network access, clock or state. Package orders calls it.
package acceptance
