// Package client is a wallet that takes part in an Allegro network as a peer. It needs no server in between.
//
// To pay, it signs a payment, writes it to disk, and only then sends it. It submits the same bytes to the validators
// until a quorum has voted, and assembles and verifies the quorum certificate (QC) itself. It does the same
// verification for incoming payments, and accepts them according to a policy. It also manages payment requests,
// invoices and refunds.
//
// Most programs start with [Open] or [Create], and then call [Client.Pay] and [Client.Wait]. The package does not
// import the validator or the aggregator.
package client
