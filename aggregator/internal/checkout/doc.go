// Package checkout computes the state of a payment request from public data: the payments in the aggregator's archive
// and the transfers on the chain. It collects the totals, and package invoice derives the state, as it does for the
// payee's wallet.
//
// Public data does not show that the payee has removed a request or assigned an order to it, or that a payer is another
// account of the payee.
package checkout
