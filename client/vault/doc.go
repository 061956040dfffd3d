// Package vault moves money into and out of a network's vault, and settles certified payments without the validators.
//
// A [Client] acts for one account and needs only a chain node. It supports both versions of the contract. The account pays
// the chain's fees from its balance outside the vault; an account without such a balance prepares a [Request] that another
// account sends with [Client.Sponsor]. A call that sends a transaction returns when its block is final.
//
// [Withdraw] is the exception: a withdrawal is a payment that the validators certify, so it requires a running wallet.
package vault
